// The part of PeerSession that takes a command from its frame to its reply.
#include <fmt/format.h>

#include <utility>

#include "cluster/upstream/request.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/command/offers.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"
#include "common/session/outcome.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/pubsub/publisher.h"
#include "dataserver/session/merged_replies.h"
#include "dataserver/session/peer_session.h"
#include "dataserver/transactions/coordinator.h"

namespace ringhold {

namespace {

Stamp stamp_of(const CommandMessage& message) {
  return {message.session, message.sequence, message.acknowledged_below, message.deadline, message.sharing};
}

// Returns the reply status for a submitted command that the replica did not execute.
ReplyStatus status_of(const OpenRequest& request, CommandEnd end) {
  if (end == CommandEnd::kChainBroken) return ReplyStatus::kChainBroken;
  return end == CommandEnd::kTooLate ? request.late_status : ReplyStatus::kNotLeader;
}

}  // namespace

[[gnu::always_inline]] inline Call PeerSession::make_call(const CommandMessage& message,
                                                          const CommandRow* row,
                                                          std::span<const std::string_view> args,
                                                          const Stamp& stamp) const {
  return {.row = row,
          .args = args,
          .database = message.database,
          .resp = message.resp,
          .no_touch = message.no_touch,
          .stamp = &stamp,
          .sender = peer_.link ^ message.client,
          .encoded = message.arguments,
          .noloop_client = message.client | kWithoutNoloop};
}

[[gnu::always_inline]] inline void PeerSession::finish_executed(std::uint64_t handle,
                                                                std::string_view reply) {
  parts_.publisher.must_hold(reply) ? finish_after_messages(handle, reply)
                                    : requests_.finish(handle, ReplyStatus::kDone, reply);
}

// `row` is null if the command is unknown.
void PeerSession::handle_command(const PeerCommand& command, const CommandRow* row) {
  const CommandMessage& message = command.message;
  if (row != nullptr && row->has(kBlocking) && !row->is_read_only() && message.term != 0 &&
      message.deadline != 0) [[unlikely]]
    return handle_blocking_write(command, *row);
  // If the sender has an older topology, send the new topology before any refusal.
  if (message.version < placement_.topology().version()) {
    peer_.known_version = std::max(peer_.known_version, message.version);
    parts_.control.send_newer_topology(peer_);
    if (has_outdated_users(message.version)) return write_reply(message.request, ReplyStatus::kNotOwner);
  }
  Stamp stamp = stamp_of(message);
  if (command.is_in_run && row != nullptr && row->is_read_only()) stamp.session = 0;
  Call call = make_call(message, row, command.args, stamp);
  if (!check_routing(message, call)) return;
  // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): check_routing() refuses a command without a row
  if ((row->has(kAcrossShards) || shard_.locks().is_active()) && divert_for_transactions(message, call))
      [[unlikely]]
    return;
  if (call.row->id != CommandId::kCallScript || !dispatch_put_back(message, call)) dispatch(message, call);
}

// A sender that is still there retries after kNotLeader, even if its client's timeout has passed.
void PeerSession::handle_blocking_write(PeerCommand command, const CommandRow& row) {
  const bool is_late = std::exchange(command.message.deadline, 0) < shard_.log_time();
  if (is_late && !broken("old-pop-accepted"))
    return write_reply(command.message.request, ReplyStatus::kNotLeader);
  handle_command(command, &row);
}

[[gnu::always_inline]] inline void PeerSession::dispatch(const CommandMessage& message, Call& call,
                                                         bool is_late, bool is_announced) {
  const Verdict verdict = dispatcher_.admit(call, origin_of(message));
  // The command has timed out waiting for a lock. A write still goes to the log, which returns the stored
  // reply if the write was executed before, and otherwise refuses it.
  if (is_late && verdict.action != Action::kLog && shard_.locks().is_locked(call)) {
    return verdict.action == Action::kWait ? write_reply(message.request, ReplyStatus::kTooLate)
                                           : write_error(message, kSlotIsLocked);
  }
  if (verdict.action == Action::kLog && !is_late && answer_if_unchanged(message, call)) return;
  if ((verdict.action == Action::kLog || verdict.action == Action::kWait) && !refused_writes_.empty())
      [[unlikely]] {
    refused_writes_.log_before(call);
    if (!shard_.leads()) return write_reply(message.request, ReplyStatus::kNotLeader);
  }
  switch (verdict.action) {
    case Action::kRun:
      // A transaction that publishes runs like a script, because its reply has to wait for its messages.
      if (is_transaction(*call.row) && is_publishing_transaction(*call.row, call.args)) [[unlikely]]
        return dispatcher_.run_script(call, command_timer_.read_at(), reply_later(message, call));
      if (call.row->group != CommandGroup::kPubsub) return answer(message.request, call);
      if (!requests_.await_time(message, call, parts_.channels.settled_at()))
        answer_about_channels(message.request, call);
      return;
    case Action::kRunScript:
      return dispatcher_.run_script(call, command_timer_.read_at(), reply_later(message, call));
    case Action::kArchive:
      return dispatcher_.answer_archive_request(call, reply_later(message, call));
    case Action::kLog:
      return dispatcher_.submit(call, *this, requests_.start(message, call));
    case Action::kWait:
      return hold(message, call, is_announced);
    case Action::kRefuse:
      return write_error(message, verdict.error);
  }
}

// Dispatches a script that puts back elements which this server has popped for a blocked client, after adding
// the details that RecentTakes has recorded. Returns false, and does nothing, for any other script.
bool PeerSession::dispatch_put_back(const CommandMessage& message, const Call& call) {
  const std::vector<std::string> added =
      parts_.blocked.recent_takes().extra_put_back_arguments(call.args, call.database);
  if (added.empty()) return false;
  std::vector<std::string_view> args(call.args.begin(), call.args.end());
  args.insert(args.end(), added.begin(), added.end());
  const ByteBuffer encoded = encoded_arguments(args);
  Call completed = call;
  completed.args = args;
  completed.encoded = encoded.view();
  dispatch(message, completed);
  return true;
}

bool PeerSession::divert_for_transactions(const CommandMessage& message, Call& call) {
  if (call.row->id == CommandId::kTransactStep) {
    carries_transactions_ = true;
    parts_.coordinator.handle_step(call, reply_later(message, call));
    return true;
  }
  if (is_atomic(*call.row)) {
    const KnownCommand inner = parts_.coordinator.as_local_transaction(call);
    if (inner.row == nullptr) {
      begin_cross_shard_transaction(message, call);
      return true;
    }
    call = {inner.row, inner.args, call.database, call.resp, call.no_touch, call.stamp, call.sender};
    INVARIANT(dispatcher_.find_keys(call).ok());
  }
  if (!shard_.locks().blocks(call) || is_shard_offer(*call.row, call.args)) return false;
  if (call.row->has(kBlocking) && parts_.blocked.may_be_retry(*call.stamp) && !broken("retry-put-off"))
    return false;
  requests_.await_locks(message, call);
  return true;
}

void PeerSession::begin_cross_shard_transaction(const CommandMessage& message, Call& call) {
  if (call.database.is_whole()) return write_error(message, "ERR malformed transaction");
  const Verdict verdict = dispatcher_.admit(call, origin_of(message));
  if (verdict.action == Action::kRefuse) return write_error(message, verdict.error);
  const auto done = [this, handle = requests_.start(message, call)](ReplyStatus status,
                                                                    std::string_view reply) {
    if (peer_.is_gone) return;
    status == ReplyStatus::kDone ? finish_executed(handle, reply) : requests_.finish(handle, status, reply);
  };
  const LockGate& gate = shard_.locks();
  const std::chrono::milliseconds extra = extra_time_after_queue(message.waited);
  // A stamp from the client cannot be renewed, so its deadline must leave time for sending the command again.
  const bool can_get_time = message.sharing != StampSharing::kSame || call.row->is_read_only() ||
                            message.deadline > shard_.log_time() + (gate.deadline() + extra).count();
  parts_.coordinator.begin(call, {.done = peer_.guard.wrap(done),
                                  .until = gate.wait_limit_for(message.deadline, extra),
                                  .waited_ms = message.waited,
                                  .may_be_sent_back = can_get_time});
}

// --- commands that are answered at once ---

// Executes the command, and lets it write its reply directly into the outgoing frame.
void PeerSession::answer(std::uint64_t request, const Call& call) {
  ReplyWriter reply(replies_.begin(request), call.resp);
  execute(call, reply);
  record_command_stats(call, replies_.written());
  process_.stats.record_output(replies_.end());
}

// A write is answered without the log only the first time that it is sent, because otherwise an earlier copy
// might still take effect after the reply. If the reply is lost, the retry either gets the same reply or is
// the only execution.
[[gnu::always_inline]] inline bool PeerSession::answer_if_unchanged(const CommandMessage& message,
                                                                    const Call& call) {
  if (!message.is_first_attempt || message.sharing != StampSharing::kNone || refused_writes_.is_full() ||
      message.deadline < shard_.log_time())
    return false;
  const std::string_view reply = dispatcher_.answer_if_unchanged(call, command_timer_.read_at());
  if (reply.empty()) return false;
  if (!broken("idle-write-not-logged")) refused_writes_.add(*call.stamp, reply, &call);
  write_reply(message.request, ReplyStatus::kDone, reply);
  record_command_stats(call, reply);
  return true;
}

[[gnu::always_inline]] inline void PeerSession::record_command_stats(const Call& call,
                                                                     std::string_view reply) {
  const std::int64_t usec = command_timer_.end(call.row->id);
  process_.stats.record_reply(call.row->id, reply);
  if (process_.slowlog.is_slow(usec)) {
    peer_.client.tenant_id = placement_.ownership().tenants().id_of(call.database);
    process_.slowlog.record(*call.row, call.args, usec, world_.clock.wall_ms(), peer_.client);
  }
}

void PeerSession::execute(const Call& call, ReplyWriter& reply) {
  const CommandRow& row = *call.row;
  if (row.group == CommandGroup::kPubsub) {
    parts_.channels.answer(call, reply);
  } else if (row.id == CommandId::kSetClusterHost) {
    for (std::size_t i = 1; i + 1 < call.args.size(); i += 2)
      shard_.cluster_hosts().add(call.args[i], parse_int64(call.args[i + 1]).value_or(0));
    reply.ok();
  } else if (!row.is_for_shards() || row.id == CommandId::kSetParameters) {
    parts_.control.execute(call, reply);
  } else if (is_merged_by_keys(row)) {
    execute_for_merge(dispatcher_, shard_.store(), call, reply);
  } else {
    dispatcher_.execute(call, reply, {.owner = this, .now = command_timer_.read_at()});
  }
}

// Executes PUBLISH or PUBSUB. The reply to PUBLISH is written after the message, because the sending peer may
// have subscribers of its own.
void PeerSession::answer_about_channels(std::uint64_t request, const Call& call) {
  if (call.row->id != CommandId::kSendMessage) return answer(request, call);
  const auto kind = static_cast<ChannelKind>(call.args[2].empty() ? 'c' : call.args[2].front());
  const std::string reply = fmt::format(
      ":{}\r\n", parts_.channels.send({kind, call.database, std::string(call.args[1])}, call.args[3]));
  write_message(stream_.output(), ReplyMessage{request, ReplyStatus::kDone, reply});
  process_.stats.record_call(CommandId::kPublish, 0, reply);
}

void PeerSession::write_reply(std::uint64_t request, ReplyStatus status, std::string_view reply) {
  process_.stats.record_output(replies_.write({request, status, reply}));
}

void PeerSession::write_refusal(const CommandMessage& message, std::string_view reply) {
  refused_writes_.add(stamp_of(message), reply);
  write_reply(message.request, ReplyStatus::kDone, reply);
}

void PeerSession::write_error(const CommandMessage& message, std::string_view error) {
  write_refusal(message, encode_error(error));
}

// --- open requests ---

void PeerSession::hold(const CommandMessage& message, const Call& call, bool is_announced) {
  HeldRequests* holder = requests_.hold(message, call);
  if (holder == nullptr) return write_refusal(message, kNoBufferMemory);
  const std::string known =
      with_last_ids(shard_.store(), *call.row, call.args, call.database, shard_.log_time());
  // The status kWaits lets the sender forget that it has sent the command before. So delay that status until
  // it is known whether an earlier copy has popped an element.
  const bool announces_later = !is_announced && holder == &parts_.blocked && call.row->is_write() &&
                               call.row->id != CommandId::kOffer &&
                               parts_.blocked.may_have_taken(*call.stamp);
  if (!is_announced && !announces_later)
    write_message(stream_.output(), ReplyMessage{message.request, ReplyStatus::kWaits, known});
  holder->add(
      {call.args, known.empty() ? message.arguments : known, call.resp, call.database, *call.stamp,
       call.sender, shard_.log_time() - static_cast<UnixMs>(message.waited), announces_later, call.no_touch},
      *this, message.request);
}

void PeerSession::on_waiting(std::uint64_t request) {
  if (!peer_.is_open()) return;
  write_message(stream_.output(), ReplyMessage{request, ReplyStatus::kWaits, {}});
  stream_.flush();
}

std::function<void(std::string_view)> PeerSession::reply_later(const CommandMessage& message,
                                                               const Call& call) {
  return peer_.guard.wrap([this, handle = requests_.start(message, call)](std::string_view reply) {
    if (!peer_.is_gone) finish_executed(handle, reply);
  });
}

// Delays the reply to a script or transaction until its messages are delivered. The reply to a client with
// tracking is never delayed, because an invalidation of the keys that it has read could overtake the reply.
void PeerSession::finish_after_messages(std::uint64_t handle, std::string_view reply) {
  const OpenRequest& request = requests_[handle];
  const CommandRow& row = *request.row;
  if (request.is_tracked || (!runs_scripts(row) && !is_transaction(row) && !is_atomic(row)))
    return requests_.finish(handle, ReplyStatus::kDone, reply);
  parts_.publisher.hold(reply, peer_.guard.wrap([this, handle](std::string_view held) {
    if (!peer_.is_gone) requests_.finish(handle, ReplyStatus::kDone, held);
  }));
}

void PeerSession::on_end(std::uint64_t handle, CommandEnd end, std::string_view text,
                         const Stamp& /*stamp*/) {
  const CommandRow& row = *requests_[handle].row;
  if (end != CommandEnd::kDone) return requests_.finish(handle, status_of(requests_[handle], end), {});
  if (row.routing == Routing::kScatter && row.is_read_only() &&
      !has_exactly_slots_of(requests_[handle].version))
    return requests_.finish(handle, ReplyStatus::kNotOwner, {});
  // A SCAN went through the log only to follow its client's writes. That reply lacks the data that a proxy
  // needs for merging, so execute the command again here.
  is_merged_by_keys(row) ? requests_.resume(handle) : finish_executed(handle, text);
}

// Returns true if a blocking command may start to wait, and time out with nil, while its keys are still
// locked. This is not allowed if the command only checks its keys once, if it is a retry for which an element
// has been popped, or if the sender must be told which stream ID `$` stands for.
bool PeerSession::may_block_while_locked(const Call& call) {
  if (!call.row->has(kBlocking)) return false;
  const WaitingCommand command = unwrap_waiting(*call.row, call.args);
  return !command.is_take_turn && command.offer != OfferMode::kLook &&
         !shard_.state().records().has(*call.stamp) &&
         with_last_ids(shard_.store(), *call.row, call.args, call.database, shard_.log_time()).empty();
}

// While the request waited, this server may have lost the tenant, the slot or the leadership, so these are
// checked again. A read needs no new confirmation of the leadership, because it had one after it arrived.
void PeerSession::on_resumed(const OpenRequest& request, bool is_late) {
  if (!peer_.is_open()) return;
  CommandMessage message = request.copy->message;
  message.waited +=
      static_cast<std::uint64_t>((world_.clock.turn_time() - request.since) / std::chrono::milliseconds(1));
  const std::vector<std::string_view> args = sink_arguments(message.arguments);
  const Stamp stamp = stamp_of(message);
  Call call = make_call(message, request.row, args, stamp);
  if (request.stage == OpenRequest::Stage::kAwaitsTime) {
    if (!shard_.is_open_to(message.tenant, message.database)) {
      write_error(message, kOtherTenant);
    } else if (check_routing(message, call)) {
      command_timer_.begin();
      answer_about_channels(message.request, call);
      command_timer_.settle();
    }
    return stream_.flush();
  }
  if (request.stage == OpenRequest::Stage::kAwaitsLocks &&
      send_back_if_series_ended(message, /*is_late=*/false)) {
    stream_.flush();
    if (is_finishing_) close_if_done();
    return;
  }
  INVARIANT(dispatcher_.find_keys(call).ok());
  command_timer_.begin();
  if (request.stage == OpenRequest::Stage::kRunning) {
    answer(message.request, call);
  } else if (const bool leads = shard_.leads_in(message.term); !leads || !still_serves_keys(message, call)) {
    write_reply(message.request, leads ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader);
  } else if (is_late && !request.copy->is_announced && shard_.locks().is_locked(call) &&
             may_block_while_locked(call)) {
    write_reply(message.request, ReplyStatus::kWaits);
    requests_.await_locks(message, call, request.copy->ticket);
  } else if (is_late || call.row->id != CommandId::kCallScript || !dispatch_put_back(message, call)) {
    dispatch(message, call, is_late, request.copy->is_announced);
  }
  command_timer_.settle();
  stream_.flush();
  if (is_finishing_) close_if_done();
}

void PeerSession::on_finished(const OpenRequest& request, ReplyStatus status, std::string_view reply) {
  if (!peer_.is_open()) return;
  const CommandRow& row = *request.row;
  const bool is_done = status == ReplyStatus::kDone;
  const bool is_subscription = request.stage == OpenRequest::Stage::kHeld && row.has(kPubSub);
  if (request.is_evicted && is_done && (is_subscription || is_nothing(reply))) reply = kNoBufferMemory;
  if (is_subscription) {
    write_message(stream_.output(), ReplyMessage{request.number, status, reply});
    return stream_.flush();
  }
  const bool has_changed_nothing = row.is_read_only() && !row.has(kAcrossShards);
  write_reply(request.number, status,
              memory_.reply_or_memory_error(reply, has_changed_nothing, shard_.memory().spare_bytes()));
  if (is_done && request.stage == OpenRequest::Stage::kRunning && row.id != CommandId::kTransactStep) {
    const auto usec = (world_.clock.turn_time() - request.since).count();
    process_.stats.record_call(row.id, static_cast<std::uint64_t>(usec), reply);
  }
  stream_.flush();
  // A request that waited for a lock may be cancelled in the middle of another command. It did not keep the
  // link open, so do not close the link here.
  if (is_finishing_ && request.stage != OpenRequest::Stage::kAwaitsLocks) close_if_done();
}

}  // namespace ringhold
