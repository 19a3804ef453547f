// Order decides when a command may be sent. It inspects one client's unanswered commands, and changes
// nothing. Order::judge() is asked about every new command, about every command that would share a frame with
// others (a run), and about every held command when it is released.
//
// A client's commands on one key or hash tag take effect in the order in which the client sent them. An unsharded
// database counts as one slot in all these rules, and so does database 0 while one shard owns all its slots. The commands share one link to each shard, so most can be
// sent immediately. But any command may come back for a retry (next_step.cpp), and no later command must have
// overtaken it by then. So a command is held in these cases:
//
// 1. The route has changed while commands were in flight, or a command has come back. The client sends
//    nothing until all commands in flight have returned. Then the retries and the held commands are sent in
//    the client's order, by the new route.
// 2. An earlier command is held. Held commands are sent together, in a wave, up to the first command that
//    must still wait.
// 3. The command conflicts with an earlier command, and one of the two is a barrier. A barrier is a command
//    that uses more than one link, or the first call of a script, which may turn out to need all keys.
// 4. The command is a PUBLISH, and an earlier write is unanswered. A subscriber must be able to read that
//    write. The message is set aside, and later commands on keys overtake it. But a script or transaction
//    that may publish (kMayPublish) waits until the message is answered, because its own messages take
//    another path to the channel.
// 5. The command is a write, some shard is durable, and an earlier read of the same slot is unanswered. If
//    both were retried, the read would see the write. A wave avoids this wait by making the shard keep the
//    read's reply. That begins a chain, in which each command is executed only if the previous reply was
//    kept.
// 6. A chain is in flight, and the command cannot join it. If a reply is not kept, the rest of the chain is
//    retried.
// 7. The command is a push (kPush), and an earlier write to another slot is unanswered. The worker that
//    takes the element must be able to read that write. The push is set aside like a message, and so are the
//    later commands on its slot. Commands on other slots overtake them.
// 8. The client has only a few unanswered commands, and an earlier one is on another slot. So the commands of
//    a short pipeline take effect in their order, whatever their keys.
#pragma once

#include "cluster/upstream/backlog.h"
#include "cluster/upstream/wave.h"

namespace ringhold {

// What a router knows about its routes as a whole.
struct RouteState {
  std::uint64_t changes = 0;  // Incremented for each new topology and each new leader.
  // True if some shard is durable, so that writes have stamps and may be retried.
  bool retries_writes = false;
  bool has_one_shard = false;
  bool has_one_owner = false;  // True if one shard owns all slots of database 0.

  // Returns true if all keys of the database are ordered as if they had one slot.
  bool counts_as_one_slot(Database database) const { return database.is_whole() || has_one_owner; }
};

class Order {
 public:
  // kSetAside makes the command wait, but lets later commands overtake it. kHold makes the later commands
  // wait too. kSendInChain sends the command as part of a chain (rule 5).
  enum class Verdict : std::uint8_t { kSend, kSendInChain, kSetAside, kHold };
  struct Command {
    const CommandRow& row;
    std::uint64_t order;  // The command's sequence number among the commands of its client.
    Slot slot;
    // The command's request. If there is none yet, this is null, and `slot` is the command's only slot.
    const UpstreamRequest* request = nullptr;
    // True if the command may be sent ahead of a held PUBLISH, because it works on keys and cannot publish.
    bool may_pass_held_messages = false;
    // True for a read whose reply the shard stores, so that a retry gets the same reply.
    bool is_kept_read = false;
    // True if the command may publish while an earlier PUBLISH is in flight.
    bool may_overtake_message = false;
    // True if the command may join the current chain, in which each command is executed only if the shard has
    // stored the reply to the previous command (rule 5).
    bool fits_chain = false;

    SlotSpan slots() const { return request != nullptr ? request->slots() : SlotSpan(&slot, 1); }
  };

  // `wave` describes the pass that is sending the held commands. It is null for a new command.
  Order(const Backlog& backlog, const RouteState& route, const Wave* wave = nullptr)
      : backlog_(backlog), route_(route), wave_(wave) {}

  [[gnu::always_inline]] Verdict judge(const Command& command) const {
    if (wave_ == nullptr && !is_settled(backlog_.held_messages)) return Verdict::kHold;  // Rules 1 and 2.
    if (waits_for_barrier(command)) return Verdict::kHold;                               // Rule 3.
    if (backlog_.is_short && waits_for_other_slot(command)) return Verdict::kHold;       // Rule 8.

    // Rule 4: a PUBLISH waits for earlier writes, and for earlier PUBLISH commands.
    const bool follows_message = wave_ != nullptr ? wave_->has_held_message : backlog_.held_messages > 0;
    if (command.row.id == CommandId::kSendMessage)
      return follows_message || waits_for_write(command) ? Verdict::kSetAside : Verdict::kSend;
    if ((follows_message && !command.may_pass_held_messages) || command.may_overtake_message)
      return Verdict::kHold;
    // XREAD … $ also waits for earlier writes, because it must not return its own client's earlier entries.
    if (command.row.id == CommandId::kXreadWait && waits_for_write(command)) return Verdict::kHold;
    // Rule 7. A blocking command does not overtake a push, because its client may disconnect while it waits.
    if (wave_ != nullptr && !wave_->held_push_slots.empty()) {
      if (command.row.has(kBlocking)) return Verdict::kHold;
      if (wave_->held_push_slots.intersects(*command.request))
        return command.request->is_plain() ? Verdict::kSetAside : Verdict::kHold;
    }
    if (is_ordered_push(command.row) && push_waits(command)) return Verdict::kSetAside;
    // Rule 5: a write waits for earlier reads of its slot. A read whose reply is stored also waits, because
    // that reply must not be older than the retry of an earlier read.
    const bool is_chained = needs_chain(command);
    if ((is_chained || !command.row.is_read_only()) && waits_for_read(command)) return Verdict::kHold;
    // Rule 6: while chained commands are in flight, a command that cannot join them waits.
    if (backlog_.has_chain() || (is_chained && !command.fits_chain)) return Verdict::kHold;
    return is_chained ? Verdict::kSendInChain : Verdict::kSend;
  }

  // Returns true if the held commands may be sent. After a change of route, the commands in flight must
  // return first (rule 1).
  bool may_begin_wave() const { return backlog_.outstanding == 0 || is_route_settled(); }
  // Returns true if no command waits for a retry, and no leader or slot has changed under a command in
  // flight.
  bool is_route_settled() const {
    return backlog_.retries == 0 && (backlog_.outstanding == 0 || backlog_.route_changes == route_.changes);
  }
  // Returns true if exactly `held` commands wait in the queue, and the router does not expect to retry any
  // other command of the client.
  bool is_settled(std::size_t held = 0) const {
    return !backlog_.is_routing && backlog_.queue.size() == held && !backlog_.has_chain() &&
           is_route_settled();
  }

  // These functions return true, unless the simulator has deliberately disabled a rule to check that its
  // tests notice.
  static bool has_barriers();
  static bool orders_transactions();
  static bool orders_messages();
  static bool orders_reads();
  static bool orders_pushes();
  static bool orders_databases();
  static bool orders_short_pipelines();

  // Returns true if the command conflicts with an earlier command, and one of the two uses several links
  // (rule 3).
  bool waits_for_barrier(const Command& command) const {
    if (backlog_.barriers == 0 || !has_barriers()) return false;
    const bool are_all_marked = backlog_.marked_reads == backlog_.requests && command.request != nullptr &&
                                !command.request->delivery.follows_reads;
    return !are_all_marked && backlog_.any_of([&](const UpstreamRequest& other) {
      return other.origin.order < command.order && other.place != RequestPlace::kBlocked &&
             conflicts(other, command);
    });
  }
  // Returns true if writes have to wait for earlier reads of their slot (rule 5).
  bool protects_reads() const { return route_.retries_writes && orders_reads(); }
  // Returns true if the command is a push that has to wait for earlier writes to other slots (rule 7).
  bool is_ordered_push(const CommandRow& row) const { return !route_.has_one_shard && row.has(kPush); }

 private:
  // A command for all shards conflicts with every other command, unless both only read. A transaction across
  // shards conflicts with the commands on its keys. Marked reads do not wait for each other: see MarkedRead.
  bool conflicts(const UpstreamRequest& earlier, const Command& later) const {
    if (later.row.passes_scripts() && runs_scripts(*earlier.row)) return false;  // SCRIPT KILL
    if (earlier.target.is_first_run) return true;
    const UpstreamRequest* request = later.request;
    if (request != nullptr && earlier.is_marked_read() && request->is_marked_read() &&
        !request->delivery.follows_reads)
      return false;
    // is_read_only() would be wrong here: it includes SCRIPT LOAD, which can be repeated but does change
    // state.
    const bool both_read =
        later.row.has(kReadOnly) && earlier.row->has(kReadOnly) && !earlier.run.has_writes();
    if (!both_read && (later.row.routing == Routing::kScatter || earlier.row->routing == Routing::kScatter))
      return true;
    if ((!is_atomic(later.row) && !is_atomic(*earlier.row)) || !orders_transactions()) return false;
    if (share_unsharded_database(earlier, later)) return true;
    return request == nullptr || earlier.is_run() ? earlier.uses_any_of(later.slots(), /*only_reads=*/false)
                                                  : earlier.shares_keys_with(*request);
  }

  // Returns true if an earlier command is unanswered, and the two are not on one slot (rule 8). The commands of
  // the transfer tools and of administrators name their shards, and take no part.
  bool waits_for_other_slot(const Command& command) const {
    const auto takes_part = [](const CommandRow& row) {
      return row.is_for_shards() && row.routing != Routing::kShard && !row.passes_scripts();
    };
    const OrderUnits units{route_.has_one_owner};
    return backlog_.any_of([&](const UpstreamRequest& other) {
      if (other.origin.order >= command.order || other.place == RequestPlace::kBlocked ||
          !takes_part(command.row) || !takes_part(*other.row) || !orders_short_pipelines())
        return false;
      const std::optional<std::uint32_t> unit =
          command.request != nullptr ? units.only_of(*command.request) : units.of(command.slot);
      if (!other.is_run()) return !unit || units.only_of(other) != unit;
      return std::ranges::any_of(other.run.commands(), [&](const RunCommand& one) {
        return !one.is_answered && units.of(one.slot) != unit;
      });
    });
  }

  // Returns true if both commands are in one database, and that database counts as one slot.
  bool share_unsharded_database(const UpstreamRequest& earlier, const Command& later) const {
    const Database database = database_of(later.slot);
    return route_.counts_as_one_slot(database) && earlier.context.database == database;
  }

  bool waits_for_write(const Command& command) const {
    if (!orders_messages()) return false;
    if (wave_ != nullptr) return wave_->oldest_write_order < command.order;
    return backlog_.any_of(
        [](const UpstreamRequest& other) { return other.has_left() && other.has_writes(); });
  }

  // A new push is held without examining the slots of the earlier writes. The exact decision is made when the
  // held commands are sent.
  [[gnu::noinline]] bool push_waits(const Command& command) const {
    if (!orders_pushes()) return false;
    if (wave_ != nullptr)
      return wave_->awaited_writes.has_write_elsewhere_before(command.order, command.slot);
    return backlog_.any_of([&](const UpstreamRequest& other) {
      return other.has_left() && other.holds_back_pushes() && !share_unsharded_database(other, command);
    });
  }

  bool waits_for_read(const Command& command) const {
    if (backlog_.reads == 0 || !protects_reads()) return false;
    if (wave_ != nullptr) return wave_->unkept_reads.intersects(*command.request);
    return backlog_.any_of([&, slots = command.slots()](const UpstreamRequest& other) {
      const bool is_any = share_unsharded_database(other, command) && orders_databases();
      return other.has_left() && other.has_reads() &&
             other.uses_any_of(is_any ? SlotSpan() : slots, /*only_reads=*/true);
    });
  }

  // Returns true if the shard may execute the command only if it has stored the reply to the previous
  // command. Such commands form a chain (rule 5). Once a chain has begun, all later writes join it, and so do
  // reads of its slots. Otherwise they would overtake the chain if it had to be retried.
  bool needs_chain(const Command& command) const {
    if (wave_ == nullptr) return false;
    if (!command.row.is_read_only()) return wave_->has_chain();
    return command.is_kept_read || wave_->chained_slots.intersects(*command.request);
  }

  const Backlog& backlog_;
  const RouteState& route_;
  const Wave* wave_;
};

}  // namespace ringhold
