// Wave: a summary of what a client has in flight while its held commands are being sent. It spares Order a
// search for each of them. Lives on the stack of its ClientPipeline.
#pragma once

#include <algorithm>
#include <bitset>
#include <optional>
#include <vector>

#include "cluster/upstream/request.h"

namespace ringhold {

// Slots of different databases may share a bit, which at worst keeps a read or holds a write needlessly.
class SlotMask {
 public:
  void add(SlotSpan slots) {
    has_any_ = true;
    if (slots.empty()) bits_.set();
    for (const Slot slot : slots) bits_[slot.value % kSlotCount] = true;
  }
  bool meets(const UpstreamRequest& request) const {
    if (!has_any_) return false;
    const SlotSpan slots = request.slots();
    return slots.empty() ||
           std::ranges::any_of(slots, [this](Slot slot) { return bits_[slot.value % kSlotCount]; });
  }

 private:
  std::bitset<kSlotCount> bits_;
  bool has_any_ = false;
};

struct Wave {
  std::uint64_t oldest_write = UINT64_MAX;  // the order of the oldest unanswered write
  SlotMask unkept_reads;
  SlotMask chained_slots;
  std::vector<std::pair<const ShardUpstream*, Stamp>>
      chain_ends;                             // the last stamp of the chain at each shard
  std::optional<std::uint64_t> last_chained;  // the order of the chain's last command
  std::size_t chained = 0;
  std::size_t kept_reads = 0;
  bool has_sent_keys = false;  // and not only messages
  bool has_message_aside = false;
  bool has_ended = false;

  bool has_chain() const { return !chain_ends.empty(); }
  void add_write(const UpstreamRequest& request) {
    if (request.has_writes()) oldest_write = std::min(oldest_write, request.origin.order);
  }
  void add_unkept_reads(const UpstreamRequest& request) {
    if (!request.has_reads() || request.attempt.chain != StampSharing::kNone) return;
    if (!request.is_run()) unkept_reads.add(request.slots());
    for (const RunCommand& command : request.run.commands()) {
      if (!command.is_answered && command.row->is_read_only()) unkept_reads.add({&command.slot, 1});
    }
  }
};

}  // namespace ringhold
