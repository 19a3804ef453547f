// A wave is one pass in which a client's held commands are sent. Wave summarises what the client has in
// flight during that pass, so that Order need not search all requests for each command. It lives on the stack
// of its ClientPipeline.
#pragma once

#include <algorithm>
#include <bitset>
#include <optional>
#include <vector>

#include "cluster/upstream/request.h"

namespace ringhold {

// Numbers the slots and unsharded databases, as unit_of() does. But while one shard owns all slots, they share
// one number.
struct OrderUnits {
  bool has_one_owner = false;

  std::uint32_t of(Slot slot) const {
    const std::uint32_t unit = unit_of(slot);
    return has_one_owner && unit < kSlotCount ? 0 : unit;
  }
  // Returns the number that all keys of the request have, or nullopt if there may be several. Must not be
  // called for a request with several commands.
  std::optional<std::uint32_t> only_of(const UpstreamRequest& request) const {
    if (request.row->routing == Routing::kScatter || request.target.locks_all_keys) return std::nullopt;
    if (request.context.database.is_whole()) return unit_of(request.context.database);
    if (request.target.many_slots && !has_one_owner) return std::nullopt;
    return of(request.target.slot);
  }
};

// A set of slots, stored as a bitmap. An unsharded database counts as one slot.
class SlotMask {
 public:
  explicit SlotMask(OrderUnits units) : units_(units) {}
  void add(SlotSpan slots) {
    has_any_ = true;
    if (slots.empty()) bits_.set();
    for (const Slot slot : slots) bits_[units_.of(slot)] = true;
  }
  bool intersects(const UpstreamRequest& request) const {
    if (!has_any_) return false;
    const SlotSpan slots = request.slots();
    return slots.empty() || std::ranges::any_of(slots, [this](Slot slot) { return bits_[units_.of(slot)]; });
  }

 private:
  OrderUnits units_;
  std::bitset<kUnitCount> bits_;
  bool has_any_ = false;
};

// The set of slots and unsharded databases that some requests use.
class UnitSet {
 public:
  explicit UnitSet(OrderUnits units) : units_(units) {}
  bool empty() const { return has_unit_.empty(); }
  void add(const UpstreamRequest& request) {
    has_unit_.resize(kUnitCount);
    if (const auto unit = units_.only_of(request)) return void(has_unit_[*unit] = true);
    if (request.slots().empty()) has_unit_.assign(kUnitCount, true);
    for (const Slot slot : request.slots()) has_unit_[units_.of(slot)] = true;
  }
  bool intersects(const UpstreamRequest& request) const {
    if (empty()) return false;
    if (const auto unit = units_.only_of(request)) return has_unit_[*unit];
    return request.slots().empty() ||
           std::ranges::any_of(request.slots(), [this](Slot slot) { return has_unit_[units_.of(slot)]; });
  }

 private:
  OrderUnits units_;
  // Indexed by OrderUnits::of(). Empty if the set is empty.
  std::vector<bool> has_unit_;
};

// The unanswered writes that an LPUSH, RPUSH or XADD has to wait for (rule 7 of order.h). Such a push already
// stays in order with the writes to its own slot or unsharded database. So this class records only two
// writes: the oldest write, and the oldest write to a different slot or database.
class AwaitedWrites {
 public:
  explicit AwaitedWrites(OrderUnits units) : units_(units) {}
  void add(const UpstreamRequest& request) {
    if (!request.holds_back_pushes()) return;
    if (!request.is_run()) add(request.origin.order, units_.only_of(request));
    for (const RunCommand& command : request.run.commands()) {
      if (!command.is_answered && command.row->holds_back_pushes())
        add(command.order, units_.of(command.slot));
    }
  }
  // Returns true if a write to a slot other than `slot` has a lower sequence number than `order`.
  bool has_write_elsewhere_before(std::uint64_t order, Slot slot) const {
    return (unit_of_oldest_ == units_.of(slot) ? oldest_order_elsewhere_ : oldest_order_) < order;
  }

 private:
  void add(std::uint64_t order, std::optional<std::uint32_t> unit) {
    if (unit != unit_of_oldest_)
      oldest_order_elsewhere_ = std::min(oldest_order_elsewhere_, std::max(order, oldest_order_));
    if (order >= oldest_order_) return;
    oldest_order_ = order;
    unit_of_oldest_ = unit;
  }

  OrderUnits units_;
  std::uint64_t oldest_order_ = UINT64_MAX;      // The sequence number of the oldest write.
  std::optional<std::uint32_t> unit_of_oldest_;  // The slot or unsharded database of the oldest write.
  // The sequence number of the oldest write to any other slot or unsharded database.
  std::uint64_t oldest_order_elsewhere_ = UINT64_MAX;
};

// A summary of one client's unanswered commands, kept up to date during one pass over its queued commands.
struct Wave {
  explicit Wave(OrderUnits units)
      : awaited_writes(units), held_push_slots(units), unkept_reads(units), chained_slots(units) {}

  std::uint64_t oldest_write_order = UINT64_MAX;  // The sequence number of the oldest unanswered write.
  // The writes that pushes have to wait for. Empty unless `has_push` is true.
  AwaitedWrites awaited_writes;
  // The slots and unsharded databases on which a list or stream push must keep waiting. Later commands on
  // these slots wait too.
  UnitSet held_push_slots;
  // The slots of the unanswered reads whose replies the shards do not store.
  SlotMask unkept_reads;
  // The slots of the chained commands. A shard executes a chained command only if it has stored the reply to
  // the previous command (rule 5 of order.h).
  SlotMask chained_slots;
  // For each shard, the stamp of the last chained command (rule 5 of order.h).
  std::vector<std::pair<const ShardUpstream*, Stamp>> chain_ends;
  std::optional<std::uint64_t> last_chained_order;  // The sequence number of the last chained command.
  // The number of commands that this pass has chained.
  std::size_t chained = 0;
  // The number of reads whose replies the shards are asked to store.
  std::size_t kept_read_count = 0;
  bool has_sent_non_publish = false;  // True if any command other than PUBLISH has been sent in this pass.
  // True if the queued commands include a list or stream push that may have to wait for earlier writes.
  bool has_push = false;
  // True if a PUBLISH has had to stay in the queue.
  bool has_held_message = false;
  // True if a command has had to stay in the queue, and no later command may overtake it.
  bool has_ended = false;

  bool has_chain() const { return !chain_ends.empty(); }
  void add_write(const UpstreamRequest& request) {
    if (request.has_writes()) oldest_write_order = std::min(oldest_write_order, request.origin.order);
    if (has_push) awaited_writes.add(request);
  }
  // Adds the slots of the request's reads to `unkept_reads`, unless the shard stores their replies.
  void add_unkept_reads(const UpstreamRequest& request) {
    if (!request.has_reads() || request.attempt.chain != StampSharing::kNone) return;
    if (!request.is_run()) unkept_reads.add(request.slots());
    for (const RunCommand& command : request.run.commands()) {
      if (!command.is_answered && command.row->is_read_only()) unkept_reads.add({&command.slot, 1});
    }
  }
};

}  // namespace ringhold
