#include "dataserver/session/peer_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/request.h"
#include "common/acl/limits.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/command/lookup_error.h"
#include "common/command/scatter_traits.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/session/merged_replies.h"
#include "dataserver/store/keys_ahead.h"
#include "dataserver/transactions/coordinator.h"

namespace ringhold {

namespace {

Stamp stamp_of(const CommandMessage& message) {
  return {message.session, message.sequence, message.acknowledged_below, message.deadline, message.sharing};
}

// For a command that was not executed now.
ReplyStatus status_of(CommandEnd end) {
  if (end == CommandEnd::kChainBroken) return ReplyStatus::kChainBroken;
  return end == CommandEnd::kTooLate ? ReplyStatus::kTooLate : ReplyStatus::kNotLeader;
}

// Whether the store has exactly the slots that this topology gives the shard. An entry of the log drops or
// adopts keys a moment before its topology is in use.
bool has_keys_of(LocalShard& shard, TopologyVersion version) {
  const Placement& placement = shard.placement();
  const TopologyPtr& applied = shard.state().moves().topology();
  return placement.ownership().covers(version) &&
         (applied == nullptr || applied->version <= placement.topology().version());
}

}  // namespace

std::array<HeldRequests*, 3> RequestHolders::all() const {
  return {&blocked, &channels, &acks};
}

PeerSession::PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, const World& world,
                         LocalShard& shard, Dispatcher& dispatcher, Backpressure& backpressure,
                         const RequestHolders& holders, Coordinator& coordinator, PeerControl& control,
                         ProcessState& process, std::function<void()> closed)
    : peer_{.stream = std::move(stream), .client = {.id = id}},
      stream_(*peer_.stream),
      world_(world),
      shard_(shard),
      placement_(shard.placement()),
      dispatcher_(dispatcher),
      backpressure_(backpressure),
      holders_(holders),
      coordinator_(coordinator),
      control_(control),
      process_(process),
      closed_(std::move(closed)),
      reads_(world.scheduler, [this] { resume(); }),
      timer_(world.clock, process.stats, process.slowlog) {
  commands_.limit_arguments(limits::message_arguments_max(world.network.memory().limit()));
  peer_.client.address = stream_.peer().address;
  peer_.client.name = stream_.peer().common_name;
  control_.add(peer_);
  stream_.set_handler(this);
}

PeerSession::~PeerSession() {
  if (is_queued_) process_.turns.leave(*this);
  forget_requests();
  control_.remove(peer_);
}

// --- frames ---

void PeerSession::on_input() {
  received_at_ = world_.clock.listening_time();
  resume();
}

void PeerSession::on_share() {
  is_queued_ = false;
  resume();
}

void PeerSession::resume() {
  timer_.begin();
  handle_received();
  memory_.settle();
  // The input may change before the next call.
  commands_.forget();
  shard_.store().read_ahead({});
  timer_.settle();
  if (!peer_.is_gone && !stream_.output().empty()) stream_.flush();
}

void PeerSession::handle_received() {
  if (!peer_.is_open()) return;
  consumed_ += memory_.drop_skipped();
  if (!is_finishing_ && memory_.must_wait()) return stream_.pause_reading();
  while (peer_.is_open() && (!is_queued_ || is_finishing_)) {
    if (is_finishing_ && consumed_ >= last_position_) break;
    if (stream_.unsent() > limits::kOutputHighBytes) {
      memory_.on_backlog();
      return stream_.pause_reading();
    }
    if (process_.turns.over(timer_.read_at()) && !stream_.input().empty() && !is_finishing_) {
      is_queued_ = true;
      process_.turns.wait(*this);
      return stream_.pause_reading();
    }
    if (commands_.window().empty()) {
      stream_.resume_reading();
      if (stream_.input().empty()) break;
      if (peer_.has_greeted) read_commands();
    }
    if (!(commands_.window().empty() ? take_frame() : take_command(commands_.window().front()))) break;
  }
}

// Decodes the next commands, and has their keys read from memory together.
void PeerSession::read_commands() {
  static_assert(CommandReader::kWindowMax <= kKeysAhead);
  commands_.read(stream_.input().view());
  if (commands_.window().size() < 2) return shard_.store().read_ahead({});
  std::array<ComingKey, kKeysAhead> keys;
  std::size_t count = 0;
  for (const PeerCommand& command : commands_.window())
    keys[count++] = coming_key(command.args, command.message.database);
  shard_.store().read_ahead(std::span(keys).first(count));
}

bool PeerSession::take_command(const PeerCommand& command) {
  const CommandRow* row = command.args.empty() ? nullptr : find_command_row(command.args);
  if (row != nullptr && must_wait(*row, command.message.database)) {
    stream_.pause_reading();
    report_waiting();
    return false;
  }
  if (command.is_in_run) replies_.allow_sharing();
  process_.stats.record_input(command.bytes);
  handle_command(command, row);
  commands_.pop();
  consume(command.bytes);
  return true;
}

bool PeerSession::take_frame() {
  const auto refuse = [this](const std::string& reason) {
    peer_.refuse(reason);
    return false;
  };
  if (commands_.is_in_run()) return refuse("a run of commands is malformed");
  const FrameParser::Status status = parser_.next(stream_.input().view());
  if (status == FrameParser::Status::kNeedMore) {
    consumed_ += memory_.await_frame(parser_.missing());
    return false;
  }
  if (status == FrameParser::Status::kError) return refuse(parser_.error());
  const std::size_t bytes = parser_.consumed();
  process_.stats.record_input(bytes);
  if (!handle(parser_.frame()))
    return refuse(fmt::format("unexpected message of type {}", parser_.frame().type));
  consume(bytes);
  return true;
}

void PeerSession::consume(std::size_t bytes) {
  consumed_ += bytes;
  if (peer_.is_closing) return;
  const std::size_t capacity = stream_.input().capacity();
  const bool was_taken = std::exchange(is_taken_, false);
  stream_.input().consume(was_taken ? 0 : bytes);
  // Commands that were read ahead have moved, or have been freed.
  if (was_taken || stream_.input().capacity() != capacity) commands_.forget();
}

LargeBytes PeerSession::take(std::string_view bytes) {
  LargeBytes memory = stream_.input().take(bytes, commands_.window().front().bytes);
  is_taken_ = is_taken_ || !memory.empty();
  return memory;
}

// Later commands and frames wait with this one, which keeps their order.
bool PeerSession::must_wait(const CommandRow& row, Database database) {
  if (backpressure_.is_possible() && backpressure_.must_wait(row, database)) return true;
  return row.is_read_only() &&
         !reads_.open(shard_, timer_.read_at(), consumed_, consumed_ + stream_.input().size());
}

// Pings may be stuck after a command that waits for a script, so pongs are sent unasked.
void PeerSession::report_waiting() {
  if (!shard_.work().is_busy()) return;
  control_.write_pong(peer_);
  if (busy_timer_ == nullptr) busy_timer_ = world_.scheduler.make_timer([this] { resume(); });
  busy_timer_->start(limits::kPingInterval);
}

bool PeerSession::handle(const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (!peer_.has_greeted || type != PeerMessage::kEndWait) return control_.handle(peer_, frame);
  EndWaitMessage message;
  if (!read_message(frame.body, message)) return false;
  cancel(message.request);
  return true;
}

// --- commands ---

[[gnu::always_inline]] inline Call PeerSession::call_of(const CommandMessage& message, const CommandRow* row,
                                                        std::span<const std::string_view> args,
                                                        const Stamp& stamp) const {
  return {.row = row,
          .args = args,
          .database = message.database,
          .resp = message.resp,
          .stamp = &stamp,
          .sender = peer_.link ^ message.client,
          .encoded = message.arguments,
          .noloop_client = message.client | kWithoutNoloop};
}

// `row` is null if the command is unknown.
void PeerSession::handle_command(const PeerCommand& command, const CommandRow* row) {
  const CommandMessage& message = command.message;
  // A sender with an older topology gets the new one before the refusal.
  if (message.version < placement_.topology().version()) {
    peer_.known_version = std::max(peer_.known_version, message.version);
    control_.show_topology(peer_);
    if (has_outdated_users(message.version)) return write_reply(message.request, ReplyStatus::kNotOwner);
  }
  Stamp stamp = stamp_of(message);
  if (command.is_in_run && row != nullptr && row->is_read_only()) stamp.session = 0;
  Call call = call_of(message, row, command.args, stamp);
  if (!accept(message, call)) return;
  if ((row->has(kAcrossShards) || shard_.locks().is_active()) && meets_transactions(message, call))
      [[unlikely]]
    return;
  dispatch(message, call);
}

[[gnu::always_inline]] inline void PeerSession::dispatch(const CommandMessage& message, Call& call,
                                                         bool is_late) {
  const Origin origin{message.tenant, message.tracking, message.client, peer_.client.id,
                      peer_.client.address};
  const Verdict verdict = dispatcher_.admit(call, origin);
  // The log refuses what meets a lock, unless it has been executed before.
  if (is_late && verdict.action != Action::kLog && shard_.locks().is_locked(call)) {
    return verdict.action == Action::kWait ? write_reply(message.request, ReplyStatus::kTooLate)
                                           : write_error(message, kSlotIsLocked);
  }
  if ((verdict.action == Action::kLog || verdict.action == Action::kWait) && !refused_.empty()) [[unlikely]] {
    refused_.log_before(call);
    if (!shard_.leads()) return write_reply(message.request, ReplyStatus::kNotLeader);
  }
  switch (verdict.action) {
    case Action::kRun:
      call.row->id == CommandId::kSendMessage ? publish_when_settled(message, call)
                                              : answer(message.request, call);
      break;
    case Action::kRunScript:
      record_in_flight(message, call);
      dispatcher_.run_script(call, timer_.read_at(), reply_later(message.request));
      break;
    case Action::kArchive:
      record_in_flight(message, call);
      dispatcher_.ask_archive(call, reply_later(message.request));
      break;
    case Action::kLog:
      record_in_flight(message, call);
      dispatcher_.submit(call, *this, message.request);
      break;
    case Action::kWait:
      hold(message, call);
      break;
    case Action::kRefuse:
      write_error(message, verdict.error);
      break;
  }
}

// Finds the call's keys, and checks that its sender has picked the right server at the right time.
// If not, it writes the reply.
bool PeerSession::accept(const CommandMessage& message, Call& call) {
  const auto send_back = [&](ReplyStatus status) {
    write_reply(message.request, status);
    return false;
  };
  // One client's invalid command must not close the link of all others: it gets an error reply.
  const auto refuse = [&](std::string_view error) {
    write_error(message, error);
    return false;
  };
  if (message.version > sent_version_ || message.term > sent_term_) {
    sent_version_ = std::max(sent_version_, message.version);
    sent_term_ = message.term;
    bounced_.clear();
  }
  // If the command was sent in an earlier term, another leader may have refused earlier commands of the same
  // client.
  if (!shard_.leads_in(message.term)) return send_back(ReplyStatus::kNotLeader);
  // Only the log knows what became of a command with a stamp.
  if ((call.stamp->session == 0 || message.term == 0) && message.deadline < shard_.log_time())
    return send_back(ReplyStatus::kTooLate);
  if (call.args.empty()) return refuse("ERR no arguments, or too many");
  if (call.row == nullptr) return refuse(find_command(call.args).error);
  const CommandRow& row = *call.row;
  if (placement_.topology().remembered() != nullptr) return send_back(ReplyStatus::kNotOwner);
  if (is_in_chain(message.sharing) && (call.stamp->session == 0 || !is_plain_on_keys(row)))
    return refuse("ERR this command cannot be part of a chain");
  if (message.role < row.role)
    return refuse(fmt::format("NOPERM '{}' needs the role {}", row.name, role_name(row.role)));
  if (const Result<void> keys = dispatcher_.find_keys(call); !keys) return refuse(keys.error().message);
  if (row.routing == Routing::kScatter)
    return serves_keyspace(message, row) || send_back(ReplyStatus::kNotOwner);
  if (row.routing == Routing::kShard) {
    if (!is_meant(call.args[kShardArgument])) return refuse(kNoSuchShard);
    if (process_.events != nullptr) process_.events->on_transfer_command(call, message.client);
    return true;
  }
  if (call.keys.empty()) return true;
  // A sender without a topology assumes that this is the only shard.
  if (!call.slot && row.routing == Routing::kKeys && message.version.is_none() &&
      placement_.is_sharded(call.database) && placement_.owned_since(call, message.version))
    return refuse(kCrossSlot);
  return serves_keys(message, call) || send_back(ReplyStatus::kNotOwner);
}

// Whether the sender has allowed a command by users that have changed since. It checks the command again with
// the new topology. The bound only rises, so later commands of the same client are sent back, too.
bool PeerSession::has_outdated_users(TopologyVersion version) {
  const MonoTime now = world_.clock.turn_time();
  if (users_required_ <= version && version < placement_.users_since() && now >= keeps_required_until_) {
    users_required_ = placement_.users_since();
    keeps_required_until_ = now + limits::kUsersCheckPause;
  }
  return version < users_required_;
}

// A shard's name may have passed to another shard, and a lone server may have become part of a cluster.
bool PeerSession::is_meant(std::string_view shard) const {
  return placement_.topology().current() == nullptr ? shard == kOnlyShard
                                                    : shard == shard_.served_shard().hex();
}

// A command over several keys is refused as a whole, although this shard may still own some of their slots:
// later commands of its client that were sent by the same topology must not overtake it there.
bool PeerSession::serves_keys(const CommandMessage& message, const Call& call) {
  const bool is_bounced = bounced_.contains(message.client);
  if (!is_bounced && placement_.owned_since(call, message.version)) return true;
  // If a slot is being handed over, a newer topology will show the outcome.
  const bool gets_newer_topology =
      message.version < placement_.topology().version() || placement_.is_handing_over();
  // The hand-over has ended without one. On a new link, the sender repeats the client's commands in order.
  if (is_bounced && !gets_newer_topology && !is_finishing_) {
    world_.scheduler.defer(peer_.guard.wrap([this] {
      if (peer_.is_open()) finish();
    }));
  }
  // The sender of a held message may have that topology already.
  if (gets_newer_topology && message.version >= sent_version_) bounced_.insert(message.client);
  return false;
}

bool PeerSession::serves_keyspace(const CommandMessage& message, const CommandRow& row) {
  const Ownership& ownership = placement_.ownership();
  const Slot home{static_cast<std::uint16_t>(first_slot(message.database))};
  if (is_of_one_shard(row, message.database) && !ownership.owns(home)) return false;
  const bool is_covered = message.version.is_none() || has_keys_of(shard_, message.version) ||
                          broken(Bug::kScanOverTwoTopologies);
  return is_covered && !(changes_what_moves(row) && backpressure_.awaits_hand_over());
}

void PeerSession::record_in_flight(const CommandMessage& message, const Call& call) {
  in_flight_.push_back(
      {message.request, call.row, world_.clock.turn_time(), call.resp, {}, message.version, call.database});
  if (is_merged_by_keys(*call.row)) in_flight_.back().arguments = message.arguments;
}

std::function<void(std::string_view)> PeerSession::reply_later(std::uint64_t request) {
  return peer_.guard.wrap([this, request](std::string_view text) {
    if (!peer_.is_gone) on_end(request, CommandEnd::kDone, text, {});
  });
}

void PeerSession::on_end(std::uint64_t request, CommandEnd end, std::string_view text,
                         const Stamp& /*stamp*/) {
  // Nearly always the first.
  const auto found = std::find_if(in_flight_.begin(), in_flight_.end(),
                                  [request](const InFlight& one) { return one.request == request; });
  const InFlight command = std::move(*found);
  in_flight_.erase(found);
  if (peer_.is_closing) return;
  const CommandRow& row = *command.row;
  if (end != CommandEnd::kDone) {
    write_reply(request, status_of(end));
  } else if (row.routing == Routing::kScatter && row.is_read_only() && !command.version.is_none() &&
             !has_keys_of(shard_, command.version)) {
    write_reply(request, ReplyStatus::kNotOwner);
  } else if (is_merged_by_keys(row)) {
    // The log has ordered the command after its client's writes, but has given the reply for a client.
    const std::vector<std::string_view> args = sink_arguments(command.arguments);
    timer_.begin();
    answer(request, {&row, args, command.database, command.resp});
    timer_.settle();
  } else {
    write_reply(request, ReplyStatus::kDone,
                memory_.fitted(text, row.is_read_only(), shard_.memory().spare_bytes()));
    const auto usec = (world_.clock.turn_time() - command.since).count();
    process_.stats.record_call(row.id, static_cast<std::uint64_t>(usec), text);
  }
  stream_.flush();
  if (is_finishing_) close_if_done();
}

// Executes the command, which writes its reply into the frame.
void PeerSession::answer(std::uint64_t request, const Call& call) {
  ReplyWriter reply(replies_.begin(request), call.resp);
  execute(call, reply);
  const std::int64_t usec = timer_.end(call.row->id);
  process_.stats.record_reply(call.row->id, replies_.written());
  if (process_.slowlog.is_slow(usec)) {
    peer_.client.tenant_id = placement_.ownership().tenants().id_of(call.database);
    process_.slowlog.record(*call.row, call.args, usec, world_.clock.wall_ms(), peer_.client);
  }
  process_.stats.record_output(replies_.end());
}

void PeerSession::execute(const Call& call, ReplyWriter& reply) {
  const CommandRow& row = *call.row;
  if (row.group == CommandGroup::kPubsub) {
    holders_.channels.answer(call, reply);
  } else if (!row.is_for_shards() || row.id == CommandId::kSetParameters) {
    control_.execute(call, reply);
  } else if (is_merged_by_keys(row)) {
    execute_for_merge(dispatcher_, shard_.store(), call, reply);
  } else {
    dispatcher_.execute(call, reply, {.owner = this, .now = timer_.read_at()});
  }
}

void PeerSession::write_reply(std::uint64_t request, ReplyStatus status, std::string_view reply) {
  process_.stats.record_output(replies_.write({request, status, reply}));
}

void PeerSession::write_refusal(const CommandMessage& message, std::string_view reply) {
  refused_.add(stamp_of(message), reply);
  write_reply(message.request, ReplyStatus::kDone, reply);
}

void PeerSession::write_error(const CommandMessage& message, std::string_view error) {
  ByteBuffer reply;
  ReplyWriter(reply, message.resp).error(error);
  write_refusal(message, reply.view());
}

// --- transactions across shards ---

bool PeerSession::meets_transactions(const CommandMessage& message, Call& call) {
  if (call.row->id == CommandId::kTransactStep) {
    ++awaited_;
    coordinator_.take_step(call, peer_.guard.wrap([this, request = message.request](std::string_view reply) {
      end_awaited(request, ReplyStatus::kDone, reply);
    }));
    return true;
  }
  if (is_atomic(*call.row)) {
    const KnownCommand inner = coordinator_.transaction_in_place(call);
    if (inner.row == nullptr) {
      begin_atomic(message, call);
      return true;
    }
    call = {inner.row, inner.args, call.database, call.resp, call.stamp, call.sender};
    INVARIANT(dispatcher_.find_keys(call).ok());
  }
  if (!shard_.locks().blocks(call)) return false;
  wait_for_locks(message, call);
  return true;
}

void PeerSession::begin_atomic(const CommandMessage& message, Call& call) {
  if (call.database.is_whole()) return write_error(message, "ERR malformed transaction");
  const Verdict verdict = dispatcher_.admit(
      call, {message.tenant, message.tracking, message.client, peer_.client.id, peer_.client.address});
  if (verdict.action == Action::kRefuse) return write_error(message, verdict.error);
  ++awaited_;
  const auto done = [this, request = message.request, row = call.row, since = world_.clock.turn_time()](
                        ReplyStatus status, std::string_view reply) {
    const auto usec = (world_.clock.turn_time() - since).count();
    if (status == ReplyStatus::kDone)
      process_.stats.record_call(row->id, static_cast<std::uint64_t>(usec), reply);
    end_awaited(request, status, reply);
  };
  coordinator_.begin(call, {peer_.guard.wrap(done), shard_.locks().patience_until(message.deadline)});
}

void PeerSession::wait_for_locks(const CommandMessage& message, const Call& call) {
  ByteBuffer encoded;
  encode_arguments(encoded, call.args);
  LockGate::Waiter waiter = LockGate::waiter_for(call);
  waiter.owner = this;
  waiter.bytes = encoded.size();
  waiter.until = shard_.locks().patience_until(message.deadline);
  CommandMessage own = message;
  own.session = call.stamp->session;
  waiter.go = [this, own, arguments = std::string(encoded.view())](bool is_late) mutable {
    own.arguments = arguments;
    go_on_after_locks(own, is_late);
  };
  ++awaited_;
  shard_.locks().add(std::move(waiter));
}

// A read needs no new confirmation of the leader: it has had one since it came.
void PeerSession::go_on_after_locks(const CommandMessage& message, bool is_late) {
  const std::vector<std::string_view> args = sink_arguments(message.arguments);
  const Stamp stamp = stamp_of(message);
  Call call = call_of(message, find_command_row(args), args, stamp);
  INVARIANT(dispatcher_.find_keys(call).ok());
  if (!peer_.is_open() || !shard_.leads_in(message.term))
    return end_awaited(message.request, ReplyStatus::kNotLeader, {});
  if (!still_serves(message, call)) return end_awaited(message.request, ReplyStatus::kNotOwner, {});
  --awaited_;
  timer_.begin();
  dispatch(message, call, is_late);
  timer_.settle();
  stream_.flush();
  if (is_finishing_) close_if_done();
}

// A fence waits for the commands that were accepted before its slots were closed.
bool PeerSession::still_serves(const CommandMessage& message, const Call& call) {
  if (call.row->routing == Routing::kScatter)
    return message.version.is_none() || has_keys_of(shard_, message.version);
  const std::optional<Fence>& fence = shard_.state().moves().fence();
  return std::ranges::all_of(call.keys, [&](std::uint32_t at) {
    const Slot slot = slot_of(call.args[at], call.database);
    const bool is_closing =
        placement_.closed()[unit_of(slot)] && placement_.ownership().is_awaited(slot) && !fence;
    return placement_.ownership().owns(slot) || is_closing;
  });
}

void PeerSession::end_awaited(std::uint64_t request, ReplyStatus status, std::string_view reply) {
  --awaited_;
  if (!peer_.is_open()) return;
  write_reply(request, status,
              memory_.fitted(reply, /*has_changed_nothing=*/false, shard_.memory().spare_bytes()));
  stream_.flush();
  if (is_finishing_) close_if_done();
}

// --- held requests and messages ---

void PeerSession::hold(const CommandMessage& message, const Call& call) {
  const CommandRow& row = *call.row;
  if (!memory_.hold(message, row, call.args)) return;
  const std::string known = with_last_ids(shard_.store(), row, call.args, call.database, shard_.log_time());
  write_message(stream_.output(), ReplyMessage{message.request, ReplyStatus::kWaits, known});
  if (call.database.is_for_tenants()) held_of_tenants_[message.request] = message.tenant;
  HeldRequests* holder = &holders_.blocked;
  if (row.has(kPubSub)) holder = &holders_.channels;
  if (row.id == CommandId::kWaitCopies) holder = &holders_.acks;
  holder->add({call.args, known.empty() ? message.arguments : known, call.resp, call.database, *call.stamp,
               call.sender, shard_.log_time() - static_cast<UnixMs>(message.waited)},
              *this, message.request);
}

void PeerSession::on_tenants_changed() {
  std::vector<std::uint64_t> ended;
  for (const auto& [request, tenant] : held_of_tenants_) {
    if (placement_.ownership().tenants().find(tenant) == nullptr) ended.push_back(request);
  }
  for (const std::uint64_t request : ended) cancel(request);
}

void PeerSession::cancel(std::uint64_t request) {
  for (HeldRequests* holder : holders_.all()) holder->cancel(*this, request);
}

void PeerSession::publish_when_settled(const CommandMessage& message, const Call& call) {
  const MonoTime settled_at = holders_.channels.settled_at();
  const bool is_settled = settled_at <= world_.clock.turn_time();
  if (is_settled && (held_messages_ == nullptr || held_messages_->empty()))
    return publish(message.request, call);
  if (held_messages_ == nullptr) {
    held_messages_ = std::make_unique<HeldMessages>(world_, [this](const CommandMessage& held) {
      if (!peer_.is_open()) return;
      const std::vector<std::string_view> args = sink_arguments(held.arguments);
      const Stamp stamp = stamp_of(held);
      Call again{.row = find_command_row(args), .args = args, .database = held.database, .stamp = &stamp};
      // The tenant, the slot or the leadership may have gone meanwhile.
      if (!shard_.is_open_to(held.tenant, held.database)) {
        write_error(held, kOtherTenant);
      } else if (accept(held, again)) {
        publish(held.request, again);
      }
      stream_.flush();
    });
  }
  held_messages_->add(message, settled_at);
}

// The peer may have subscribers, so the reply follows the message.
void PeerSession::publish(std::uint64_t request, const Call& call) {
  const auto kind = static_cast<ChannelKind>(call.args[2].empty() ? 'c' : call.args[2].front());
  const std::string reply = fmt::format(
      ":{}\r\n", holders_.channels.send({kind, call.database, std::string(call.args[1])}, call.args[3]));
  write_message(stream_.output(), ReplyMessage{request, ReplyStatus::kDone, reply});
  process_.stats.record_call(CommandId::kPublish, 0, reply);
}

void PeerSession::on_unblocked(std::uint64_t request, ReplyStatus status, std::string_view reply) {
  held_of_tenants_.erase(request);
  const bool is_read = memory_.is_held_read(request);
  if (memory_.release(request) && status == ReplyStatus::kDone && is_nothing(reply)) reply = kNoBufferMemory;
  if (peer_.is_closing) return;
  write_reply(request, status, memory_.fitted(reply, is_read, shard_.memory().spare_bytes()));
  stream_.flush();
  if (is_finishing_) close_if_done();
}

void PeerSession::on_unsubscribed(std::uint64_t request, ReplyStatus status) {
  held_of_tenants_.erase(request);
  const bool is_evicted = memory_.release(request);
  if (!peer_.is_open()) return;
  write_message(stream_.output(), is_evicted ? ReplyMessage{request, ReplyStatus::kDone, kNoBufferMemory}
                                             : ReplyMessage{request, status, "+OK\r\n"});
  stream_.flush();
}

void PeerSession::on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                             std::string_view text) {
  if (!peer_.is_open()) return;
  // By the topology, the peer knows that the channel has moved here (PatternOrder).
  control_.show_topology(peer_);
  const EventMessage event{std::move(requests), channel, text};
  // Invalidations that have no room become one of all keys.
  if (!memory_.send(event)) write_message(stream_.output(), EventMessage{});
  process_.stats.record_output(kFrameHeaderBytes + event.requests.size() + channel.size() + text.size());
  stream_.flush();
}

// Writes with NOLOOP repeat their invalidations. A link that is closed invalidates all its keys.
void PeerSession::invalidate(std::string_view keys) {
  invalidation_bytes_ = std::min(invalidation_bytes_, stream_.unsent()) + keys.size();
  if (invalidation_bytes_ <= limits::kMessagesWaitingMax) return on_message({}, {}, keys);
  if (peer_.is_open()) peer_.refuse("it does not read its invalidations");
}

bool PeerSession::is_alive() const {
  return world_.clock.listening_time() - received_at_ < limits::kPeerSilenceMax;
}

// --- the end ---

void PeerSession::finish() {
  if (!is_finishing_) last_position_ = consumed_ + stream_.input().size();
  is_finishing_ = true;
  resume();
  close_if_done();
}

// Closes when every command that was received is answered or will never be executed.
void PeerSession::close_if_done() {
  if (!in_flight_.empty() || awaited_ > 0 || holders_.blocked.release(*this) != 0 || !peer_.is_open()) return;
  peer_.is_closing = true;
  if (peer_.has_greeted) write_message(stream_.output(), GoodbyeMessage{});
  stream_.close();
}

void PeerSession::on_closed(const Error& why) {
  peer_.is_gone = true;
  forget_requests();
  log::debug("peer {} closed: {}", peer_.client.address.text(), why.message);
  closed_();
}

void PeerSession::forget_requests() {
  for (HeldRequests* holder : holders_.all()) holder->forget(*this);
  memory_.forget();
  if (awaited_ > 0) shard_.locks().forget(this);
  if (!in_flight_.empty()) shard_.forget(*this);
  in_flight_.clear();
}

}  // namespace ringhold
