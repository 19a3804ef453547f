// When a command may leave. Order looks at one client's unanswered commands, and changes nothing. A new
// command, one that would share a frame with others (a run), and each held command when it is released are
// all judged by Order::judge().
//
// A client's commands on one slot take effect in the order sent. They share one link to each shard, so most
// can leave at once. But any command may come back for a retry (next_step.cpp), and must not have been
// overtaken then. So a command is held in these cases:
//
// 1. The route has changed under commands in flight, or one has come back. The client sends nothing until
//    all in flight have returned. Then retries and held commands leave in its order, by the new route.
// 2. An earlier command is held. Held commands leave together, in a wave, up to the first that must wait.
// 3. It conflicts with an earlier command, and one of the two is a barrier: it uses more than one link.
// 4. It is a PUBLISH, and an earlier write is unanswered: a subscriber must be able to read that write. The
//    message is set aside, and later commands on keys pass it. But a script or transaction that may publish
//    waits until the message is answered, since its own messages take another way to the channel.
// 5. It is a write, some shard is durable, and an earlier read of its slot is unanswered: if both were
//    retried, the read would see the write. A wave avoids this wait by having the shard keep the read's
//    reply. That begins a chain: each command is executed only if the reply before it was kept.
// 6. A chain is in flight, and the command cannot join it. If a reply is not kept, the rest is retried.
// 7. It is a push (pushes.h), and an earlier write of another slot is unanswered: the worker that takes the
//    element must be able to read that write. The push is set aside like a message, and so are the later
//    commands of its slot. Commands on other slots pass them. A whole database counts as one slot here.
#pragma once

#include "cluster/upstream/backlog.h"
#include "cluster/upstream/wave.h"

namespace ringhold {

// What a router knows about all routes.
struct RouteState {
  std::uint64_t changes = 0;    // counts new topologies and new leaders
  bool retries_writes = false;  // some shard is durable
  bool has_one_shard = false;
};

class Order {
 public:
  enum class Verdict : std::uint8_t { kSend, kSendInChain, kSetAside, kHold };
  struct Command {
    const CommandRow& row;
    std::uint64_t order;
    Slot slot;
    const UpstreamRequest* request = nullptr;  // null if it has none yet; then `slot` is its only one
    bool may_pass_messages = false;            // it is on keys, and cannot publish
    bool is_kept_read = false;
    bool may_overtake_message = false;  // it may publish, and an earlier PUBLISH is in flight
    bool fits_chain = false;            // it can be added to the wave's chain

    SlotSpan slots() const { return request != nullptr ? request->slots() : SlotSpan(&slot, 1); }
  };

  // `wave` is null for a new command.
  Order(const Backlog& backlog, const RouteState& route, const Wave* wave = nullptr)
      : backlog_(backlog), route_(route), wave_(wave) {}

  [[gnu::always_inline]] Verdict judge(const Command& command) const {
    if (wave_ == nullptr && !is_settled(backlog_.held_messages)) return Verdict::kHold;  // rules 1 and 2
    if (waits_for_barrier(command)) return Verdict::kHold;                               // rule 3
    // Rule 4. Messages keep their order, too.
    const bool follows_message = wave_ != nullptr ? wave_->has_message_aside : backlog_.held_messages > 0;
    if (command.row.id == CommandId::kSendMessage)
      return follows_message || waits_for_write(command) ? Verdict::kSetAside : Verdict::kSend;
    if ((follows_message && !command.may_pass_messages) || command.may_overtake_message)
      return Verdict::kHold;
    // Likewise, XREAD … $ must not return its own client's entries.
    if (command.row.id == CommandId::kXreadWait && waits_for_write(command)) return Verdict::kHold;
    // Rule 7. A blocking command passes no push, since its client may leave while it waits.
    if (wave_ != nullptr && !wave_->units_aside.empty()) {
      if (command.row.has(kBlocking)) return Verdict::kHold;
      if (wave_->units_aside.meets(*command.request))
        return command.request->is_plain() ? Verdict::kSetAside : Verdict::kHold;
    }
    if (is_ordered_push(command.row) && push_waits(command)) return Verdict::kSetAside;
    // Rule 5. A read in a chain waits too: its kept reply must not be older than an earlier read's retry.
    const bool is_chained = needs_chain(command);
    if ((is_chained || !command.row.is_read_only()) && waits_for_read(command)) return Verdict::kHold;
    // Rule 6.
    if (backlog_.has_chain() || (is_chained && !command.fits_chain)) return Verdict::kHold;
    return is_chained ? Verdict::kSendInChain : Verdict::kSend;
  }

  // Rule 1.
  bool may_begin_wave() const { return backlog_.outstanding == 0 || is_route_settled(); }
  bool is_route_settled() const {
    return backlog_.retries == 0 && backlog_.outcome_checks == 0 &&
           (backlog_.outstanding == 0 || backlog_.route_changes == route_.changes);
  }
  // Whether all but `held` commands have left by the present route, and none is expected back.
  bool is_settled(std::size_t held = 0) const {
    return !backlog_.is_routing && backlog_.queue.size() == held && !backlog_.has_chain() &&
           is_route_settled();
  }

  // These are true, unless the simulator plants a bug.
  static bool has_barriers();
  static bool orders_transactions();
  static bool orders_messages();
  static bool orders_reads();
  static bool orders_pushes();

  bool waits_for_barrier(const Command& command) const {
    return backlog_.barriers > 0 && has_barriers() && backlog_.any_of([&](const UpstreamRequest& other) {
      return other.origin.order < command.order && other.place != RequestPlace::kBlocked &&
             conflicts(other, command);
    });
  }
  // Whether rule 5 applies.
  bool protects_reads() const { return route_.retries_writes && orders_reads(); }
  // Whether rule 7 applies.
  bool is_ordered_push(const CommandRow& row) const { return !route_.has_one_shard && is_push(row); }

 private:
  // A command for all shards conflicts with any other, unless both read. A transaction across shards
  // conflicts with the commands on its slots.
  static bool conflicts(const UpstreamRequest& earlier, const Command& later) {
    if (later.row.passes_scripts() && runs_scripts(*earlier.row)) return false;  // SCRIPT KILL
    // Not is_read_only(): SCRIPT LOAD may be repeated, but it changes something.
    const bool both_read =
        later.row.has(kReadOnly) && earlier.row->has(kReadOnly) && !earlier.run.has_writes();
    if (!both_read && (later.row.routing == Routing::kScatter || earlier.row->routing == Routing::kScatter))
      return true;
    return (is_atomic(later.row) || is_atomic(*earlier.row)) && orders_transactions() &&
           earlier.uses_any_of(later.slots(), /*only_reads=*/false);
  }

  bool waits_for_write(const Command& command) const {
    if (!orders_messages()) return false;
    if (wave_ != nullptr) return wave_->oldest_write < command.order;
    return backlog_.any_of(
        [](const UpstreamRequest& other) { return other.has_left() && other.has_writes(); });
  }

  // A new push is held without a look at the slots of earlier writes. The next wave decides exactly.
  [[gnu::noinline]] bool push_waits(const Command& command) const {
    if (!orders_pushes()) return false;
    if (wave_ != nullptr) return wave_->awaited_writes.has_one_before(command.order, command.slot);
    return backlog_.any_of([database = database_of(command.slot)](const UpstreamRequest& other) {
      return other.has_left() && other.holds_back_pushes() &&
             !(database.is_whole() && other.context.database == database);
    });
  }

  bool waits_for_read(const Command& command) const {
    if (backlog_.reads == 0 || !protects_reads()) return false;
    if (wave_ != nullptr) return wave_->unkept_reads.meets(*command.request);
    return backlog_.any_of([slots = command.slots()](const UpstreamRequest& other) {
      return other.has_left() && other.has_reads() && other.uses_any_of(slots, /*only_reads=*/true);
    });
  }

  // All later writes join a chain, and so do the reads of its slots: they would overtake it if it broke.
  bool needs_chain(const Command& command) const {
    if (wave_ == nullptr) return false;
    if (!command.row.is_read_only()) return wave_->has_chain();
    return command.is_kept_read || wave_->chained_slots.meets(*command.request);
  }

  const Backlog& backlog_;
  const RouteState& route_;
  const Wave* wave_;
};

}  // namespace ringhold
