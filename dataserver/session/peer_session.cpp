#include "dataserver/session/peer_session.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cluster/admin/cluster_commands.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/command/scatter_traits.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/membership/member_commands.h"
#include "dataserver/store/keys_ahead.h"

namespace ringhold {

namespace {

// Before a reply in its frame.
constexpr std::size_t kReplyHeadBytesMax = 32;
constexpr std::string_view kReplyTooLarge = "-ERR the reply is too large; ask for less at a time\r\n";

// Whether replies to peers have more information than those to clients, because the peer merges them with
// others.
bool is_merged_by_keys(const CommandRow& row) {
  return row.gather == Gather::kScan || row.gather == Gather::kRandom;
}

}  // namespace

PeerSession::PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, Node& node, PeerSessionHost& host)
    : stream_(std::move(stream)),
      node_(node),
      host_(host),
      executor_(node),
      reads_(node.world.scheduler, [this] { process(); }),
      timer_(node.world.clock, node.stats, node.slowlog) {
  client_.id = id;
  client_.address = stream_->peer().address;
  client_.name = stream_->peer().common_name;
  stream_->set_handler(this);
}

PeerSession::~PeerSession() {
  if (in_line_) node_.turns.leave(*this);
  forget_submitted();
}

// Drops the callbacks of submitted commands.
void PeerSession::forget_submitted() {
  node_.waiters.forget(*this);
  node_.channels.forget(*this);
  node_.copies.forget(*this);
  if (!submitted_.empty() && node_.replica != nullptr) node_.replica->forget(*this);
  submitted_.clear();
}

void PeerSession::on_closed(const Error& why) {
  gone_ = true;
  forget_submitted();
  log::debug("peer {} closed: {}", client_.address.text(), why.message);
  host_.on_peer_closed(*this);
}

void PeerSession::process() {
  timer_.begin();
  handle_received();
  // The input may change before the next call.
  frames_ahead_ = 0;
  node_.store.read_ahead({});
  timer_.settle();
  if (!gone_ && !stream_->output().empty()) stream_->flush();
}

void PeerSession::handle_received() {
  while (!closing_ && !gone_ && (!in_line_ || finishing_)) {
    if (finishing_ && consumed_ >= last_position_) break;
    if (stream_->unsent() > limits::kOutputHighBytes) {
      stream_->pause_reading();
      break;
    }
    if (node_.turns.over(timer_.read_at()) && !stream_->input().empty() && !finishing_) {
      in_line_ = true;
      node_.turns.wait(*this);
      stream_->pause_reading();
      break;
    }
    stream_->resume_reading();
    const FrameParser::Status status = parser_.next(stream_->input().view());
    if (status == FrameParser::Status::kNeedMore) break;
    if (status == FrameParser::Status::kError) {
      refuse(parser_.error());
      return;
    }
    if (must_wait(parser_.frame())) {
      stream_->pause_reading();
      tell_busy();
      break;
    }
    const std::size_t consumed = parser_.consumed();
    if (frames_ahead_ == 0) look_ahead();
    --frames_ahead_;
    node_.stats.record_input(consumed);
    if (!handle(parser_.frame())) {
      refuse(fmt::format("unexpected message of type {}", parser_.frame().type));
      return;
    }
    consumed_ += consumed;
    if (closing_) return;
    const std::size_t capacity = stream_->input().capacity();
    const bool was_taken = std::exchange(taken_, false);
    stream_->input().consume(was_taken ? 0 : consumed);
    // Keys that were read ahead have moved, or have been freed.
    if (was_taken || stream_->input().capacity() != capacity) frames_ahead_ = 0;
  }
}

// Pings may stand behind the command that waits for a script: so it says by itself that it is there.
void PeerSession::tell_busy() {
  if (!node_.work.is_busy()) return;
  write_pong();
  if (busy_timer_ == nullptr) busy_timer_ = node_.world.scheduler.make_timer([this] { process(); });
  busy_timer_->start(limits::kPingInterval);
}

// Has the keys of the next commands read from memory together.
void PeerSession::look_ahead() {
  std::string_view input = stream_->input().view();
  std::array<ComingKey, kKeysAhead> keys;
  FrameParser frames;
  for (frames_ahead_ = 0; frames_ahead_ < keys.size(); ++frames_ahead_) {
    if (frames.next(input) != FrameParser::Status::kFrame) break;
    CommandMessage message;
    const bool is_command = static_cast<PeerMessage>(frames.frame().type) == PeerMessage::kCommand &&
                            read_message(frames.frame().body, message);
    if (is_command) keys[frames_ahead_] = coming_key(first_arguments(message.arguments), message.database);
    input.remove_prefix(frames.consumed());
  }
  node_.store.read_ahead(std::span(keys).first(frames_ahead_));
}

void PeerSession::on_share() {
  in_line_ = false;
  process();
}

// Whether it is a command that has to wait, and what came after it with it: that keeps their order.
bool PeerSession::must_wait(const Frame& frame) {
  if (static_cast<PeerMessage>(frame.type) != PeerMessage::kCommand) return false;
  const bool leads = node_.replica_leads();
  const bool reads_wait = leads && !node_.replica->may_read(timer_.read_at());
  if (!reads_wait && !node_.backpressure.is_possible()) return false;
  CommandMessage message;
  if (!read_message(frame.body, message) || !decode_peer_arguments(message.arguments, args_)) return false;
  const CommandLookup found = find_command(args_);
  if (found.row == nullptr) return false;
  if (node_.must_wait(*found.row, message.database)) return true;
  return reads_wait && found.row->is_read_only() &&
         !reads_.open(node_.shard, timer_.read_at(), consumed_, consumed_ + stream_->input().size());
}

bool PeerSession::handle(const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (!greeted_) return type == PeerMessage::kHello && handle_hello(frame.body);
  switch (type) {
    case PeerMessage::kCommand:
      return handle_command(frame.body);
    case PeerMessage::kPing:
      return handle_ping(frame.body);
    case PeerMessage::kTopology:
      return handle_topology(frame.body);
    case PeerMessage::kEdit:
      return handle_edit(frame.body);
    case PeerMessage::kJoin:
      return handle_join(frame.body);
    case PeerMessage::kInvite:
      return handle_invite(frame.body);
    case PeerMessage::kScript:
      return handle_script(frame.body);
    case PeerMessage::kEndWait:
      return handle_end_wait(frame.body);
    default:
      return false;
  }
}

bool PeerSession::handle_command(std::string_view body) {
  CommandMessage message;
  if (!read_message(body, message)) return false;
  // A sender with an older topology gets the new one before the refusal.
  if (message.version < node_.topology.version()) {
    peer_version_ = std::max(peer_version_, message.version);
    show_topology();
  }
  Verdict verdict = judge(message);
  const Stamp stamp = stamp_of(message);
  if (!verdict.call) {
    answer(message.request, message.resp, verdict);
    return true;
  }
  Call& call = *verdict.call;
  call.stamp = &stamp;
  const ringhold::Verdict admitted = node_.dispatcher.admit(call);
  if (admitted.action == Action::kRefuse) {
    answer(message.request, message.resp, Verdict::refuse(admitted.error));
  } else if (admitted.action == Action::kWait) {
    wait_for_turn(message);
  } else if (admitted.action == Action::kLog) {
    note_submitted(call, message);
    if (is_merged_by_keys(*call.row)) submitted_.back().arguments = message.arguments;
    node_.dispatcher.submit(call, *this, message.request);
  } else if (admitted.action == Action::kRunScript) {
    run_script(call, message);
  } else if (call.row->id == CommandId::kSendMessage) {
    send_message(message);
  } else {
    answer(message.request, message.resp, verdict);
  }
  return true;
}

void PeerSession::run_script(const Call& call, const CommandMessage& message) {
  note_submitted(call, message);
  node_.dispatcher.run_script(call, timer_.read_at(),
                              guard_.wrap([this, request = message.request](std::string_view text) {
                                if (!gone_) on_end(request, CommandEnd::kDone, text, {});
                              }));
}

bool PeerSession::is_done() {
  return submitted_.empty() && node_.waiters.release(*this) == 0;
}

void PeerSession::answer(std::uint64_t request, RespVersion resp, const Verdict& verdict) {
  ByteBuffer& out = stream_->output();
  const std::size_t frame_start = out.size();
  {
    const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kReply));
    const std::size_t status_at = write_reply_head(out, request);
    const std::size_t reply_start = out.size();
    ReplyWriter reply(out, resp);
    set_reply_status(out, status_at, verdict.status);
    if (verdict.call) {
      run(*verdict.call, reply);
    } else if (!verdict.error.empty()) {
      reply.error(verdict.error);
    }
    if (out.size() - frame_start > limits::kFrameBytesMax) {
      out.truncate(reply_start);
      reply.raw(kReplyTooLarge);
    }
  }
  node_.stats.record_output(out.size() - frame_start);
}

// Whether the command may be executed here; its arguments are in args_ then.
PeerSession::Verdict PeerSession::judge(const CommandMessage& message) {
  if (message.version > sent_version_ || message.term > sent_term_) {
    sent_version_ = std::max(sent_version_, message.version);
    sent_term_ = message.term;
    bounced_.clear();
  }
  // If the command was sent in an earlier term, another leader may have refused earlier commands of the same
  // client.
  if (message.term != (node_.is_durable() ? node_.leadership().term : 0) || !node_.leads())
    return {std::nullopt, ReplyStatus::kNotLeader, {}};
  // What became of one with a stamp stands in the log.
  if ((message.session == 0 || message.term == 0) && message.deadline < node_.log_time())
    return {std::nullopt, ReplyStatus::kTooLate, {}};
  // One client's invalid command must not close the link of all others: it gets an error reply.
  if (!decode_peer_arguments(message.arguments, args_))
    return Verdict::refuse("ERR no arguments, or too many");
  const CommandLookup found = find_command(args_);
  if (found.row == nullptr) return Verdict::refuse(found.error);
  const CommandRow& row = *found.row;
  if (message.session != 0 && !node_.is_durable() && message.sharing != StampSharing::kNumbered)
    return Verdict::refuse(std::string(kNoStamps));
  if (node_.topology.remembered() != nullptr) return {std::nullopt, ReplyStatus::kNotOwner, {}};
  if (message.role < row.role) {
    return Verdict::refuse(fmt::format("NOPERM '{}' needs the role {}", row.name, role_name(row.role)));
  }
  Call call{
      &row, args_, message.database, message.resp, &kUnstamped, link_ ^ message.client, message.arguments};
  if (const Result<void> keys = node_.dispatcher.find_keys(call); !keys)
    return Verdict::refuse(keys.error().message);
  if (has_too_many_words(call, node_.shard.state().level()))
    return Verdict::refuse(std::string(kTooManyWords));
  const bool is_spread = !message.database.is_whole();
  if (!call.keys.empty()) {
    const bool may_run = node_.shard.placement().owned_since(call, message.version);
    // A sender without a topology assumes that this is the only shard.
    if (may_run && message.version.is_none() && node_.topology.current() != nullptr && is_spread &&
        row.routing == Routing::kKeys && !call.slot)
      return Verdict::refuse(std::string(kCrossSlot));
    // A command over several keys is refused as a whole, although this shard may still own some of their
    // slots: later commands of its client that were sent by the same topology must not overtake it there.
    if (bounced_.contains(message.client)) return {std::nullopt, ReplyStatus::kNotOwner, {}};
    if (!may_run) {
      // If a slot is being handed over, a newer topology will say what has come of that.
      const bool is_news_to_come =
          message.version < node_.topology.version() || node_.shard.placement().is_handing_over();
      // A held message may be judged when its sender has that topology already.
      if (is_news_to_come && message.version >= sent_version_) bounced_.insert(message.client);
      return {std::nullopt, ReplyStatus::kNotOwner, {}};
    }
  }
  if (row.routing == Routing::kScatter) {
    const Slot home{static_cast<std::uint16_t>(first_slot(message.database))};
    const bool is_here = !is_of_one_shard(row, message.database) || node_.ownership.owns(home);
    const bool is_covered =
        is_here && (message.version.is_none() || node_.ownership.covers(message.version) ||
                    broken(Bug::kScanOverTwoTopologies));
    if (!is_covered || (changes_what_moves(row) && node_.awaits_hand_over()))
      return {std::nullopt, ReplyStatus::kNotOwner, {}};
  }
  return {call, ReplyStatus::kDone, {}};
}

// The reply follows: see on_end().
void PeerSession::note_submitted(const Call& call, const CommandMessage& message) {
  submitted_.push_back({message.request,
                        call.row,
                        node_.world.clock.turn_time(),
                        message.resp,
                        {},
                        message.version,
                        call.database});
}

void PeerSession::on_end(std::uint64_t request, CommandEnd end, std::string_view text,
                         const Stamp& /*stamp*/) {
  // Nearly always the first.
  const auto submitted = std::find_if(submitted_.begin(), submitted_.end(),
                                      [request](const Submitted& one) { return one.request == request; });
  const Submitted command = std::move(*submitted);
  submitted_.erase(submitted);
  if (closing_) return;
  const bool is_about_all = command.row->routing == Routing::kScatter && command.row->is_read_only();
  if (end == CommandEnd::kDone && is_about_all && !command.version.is_none() &&
      !node_.ownership.covers(command.version)) {
    answer(request, command.resp, {std::nullopt, ReplyStatus::kNotOwner, {}});
  } else if (end == CommandEnd::kDone && is_merged_by_keys(*command.row)) {
    // The command had its place after its client's writes; the caller is known only here.
    INVARIANT(decode_arguments(command.arguments, args_));
    timer_.begin();
    const Call call{command.row, args_, command.database};
    answer(request, command.resp, {call, ReplyStatus::kDone, {}});
    timer_.settle();
  } else {
    reply(command, end, text);
  }
  stream_->flush();
  if (finishing_ && is_done()) say_goodbye();
}

void PeerSession::reply(const Submitted& command, CommandEnd end, std::string_view text) {
  ReplyStatus status = ReplyStatus::kNotLeader;
  if (end == CommandEnd::kDone) status = ReplyStatus::kDone;
  if (end == CommandEnd::kTooLate) status = ReplyStatus::kTooLate;
  if (text.size() > limits::kFrameBytesMax - kReplyHeadBytesMax) text = kReplyTooLarge;
  ByteBuffer& out = stream_->output();
  const std::size_t before = out.size();
  write_message(out,
                ReplyMessage{command.request, status, end == CommandEnd::kDone ? text : std::string_view()});
  node_.stats.record_output(out.size() - before);
  if (end == CommandEnd::kDone) {
    const auto usec = (node_.world.clock.turn_time() - command.since).count();
    node_.stats.record_call(command.row->id, static_cast<std::uint64_t>(usec), text);
  }
}

void PeerSession::run(const Call& call, ReplyWriter& reply) {
  const CommandRow& row = *call.row;
  const std::size_t start = reply.out().size();
  if (row.id == CommandId::kClusterCountkeysinslot || row.id == CommandId::kClusterGetkeysinslot) {
    ClusterCommandContext context = node_.info.cluster_context(row, args_, reply);
    execute_cluster_command(context);
  } else if (row.group == CommandGroup::kPubsub) {
    node_.channels.answer(row, args_, reply);
  } else if (row.id == CommandId::kMemberTransfer) {
    execute_member_command(node_.durable, row, args_, reply);
  } else if (row.id == CommandId::kSetParameters) {
    const Result<void> outcome = node_.config.set(std::span<const std::string_view>(args_).subspan(1));
    outcome ? reply.ok() : reply.error(outcome.error().message);
  } else if (!row.is_for_shards()) {
    reply.error(fmt::format("ERR '{}' cannot be sent by another process", row.name));
  } else if (row.gather == Gather::kScan) {
    executor_.run_scan_with_positions(call, reply);
  } else if (row.gather == Gather::kRandom) {
    executor_.run_randomkey_with_size(call, reply);
  } else {
    node_.dispatcher.execute(call, reply, {this, false, timer_.read_at()});
  }
  const std::int64_t usec = timer_.end(row.id);
  node_.stats.record_reply(row.id, reply.out().view().substr(start));
  if (node_.slowlog.is_slow(usec)) {
    node_.slowlog.record(row, args_, usec, node_.world.clock.wall_ms(), client_);
  }
}

LargeBytes PeerSession::take(std::string_view bytes) {
  LargeBytes memory = stream_->input().take(bytes, parser_.consumed());
  taken_ = taken_ || !memory.empty();
  return memory;
}

void PeerSession::refuse(const std::string& reason) {
  log::warn("refused peer {} ({}): {}", client_.address.text(), client_.name, reason);
  closing_ = true;
  write_message(stream_->output(), RefusalMessage{reason});
  stream_->close();
}

void PeerSession::finish() {
  if (!finishing_) last_position_ = consumed_ + stream_->input().size();
  finishing_ = true;
  process();
  if (is_done()) say_goodbye();
}

// All that was received is answered.
void PeerSession::say_goodbye() {
  if (closing_ || gone_) return;
  closing_ = true;
  if (greeted_) write_message(stream_->output(), GoodbyeMessage{});
  stream_->close();
}

void PeerSession::drop() {
  if (closing_ || gone_) return;
  closing_ = true;
  stream_->abort();
}

}  // namespace ringhold
