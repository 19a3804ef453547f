#include "dataserver/session/peer_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/bug.h"
#include "common/base/log.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold {

PeerSession::PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, const World& world,
                         const Parts& parts, std::function<void()> closed)
    : peer_{.stream = std::move(stream), .client = {.id = id}},
      world_(world),
      parts_(parts),
      on_closed_(std::move(closed)),
      requests_(world_, shard_.locks(), {parts.blocked, parts.channels, parts.acks}, memory_, *this) {
  commands_.limit_arguments(limits::message_arguments_max(world.network.memory().limit()));
  peer_.client.address = stream_.peer().address;
  peer_.client.name = stream_.peer().common_name;
  parts_.control.add(peer_);
  stream_.set_handler(this);
}

PeerSession::~PeerSession() {
  if (awaits_time_slice_) process_.turns.leave(*this);
  forget_requests();
  parts_.control.remove(peer_);
}

// --- frames ---

void PeerSession::on_input() {
  peer_.load.record_input();
  received_at_ = world_.clock.listening_time();
  // After a long silence, the input may be as old, and does not show that the peer still waits.
  const MonoTime now = world_.clock.turn_time();
  if (std::exchange(waits_valid_until_, now + limits::kTakeArrivesWithin) <= now &&
      !broken("old-pop-accepted"))
    parts_.blocked.send_back(*this);
  resume();
}

void PeerSession::on_share() {
  awaits_time_slice_ = false;
  resume();
}

void PeerSession::resume() {
  command_timer_.begin();
  handle_received();
  memory_.settle();
  // Drop the decoded commands, because they point into the input, which may change before the next call.
  commands_.forget();
  shard_.store().read_ahead({});
  command_timer_.settle();
  if (!peer_.is_gone && !stream_.output().empty()) stream_.flush();
}

void PeerSession::handle_received() {
  if (!peer_.is_open()) return;
  consumed_bytes_ += memory_.drop_skipped();
  if (!is_finishing_ && memory_.must_wait()) return stream_.pause_reading();
  while (peer_.is_open() && (!awaits_time_slice_ || is_finishing_)) {
    if (is_finishing_ && consumed_bytes_ >= final_input_position_) break;
    if (stream_.unsent() > limits::kOutputHighBytes) {
      memory_.on_backlog();
      return stream_.pause_reading();
    }
    if (process_.turns.over(command_timer_.read_at()) && !stream_.input().empty() && !is_finishing_) {
      awaits_time_slice_ = true;
      process_.turns.wait(*this);
      return stream_.pause_reading();
    }
    if (commands_.window().empty()) {
      stream_.resume_reading();
      if (stream_.input().empty()) break;
      if (peer_.has_greeted) decode_next_commands();
    }
    if (!(commands_.window().empty() ? handle_next_frame() : handle_next_command(commands_.window().front())))
      break;
  }
}

// Decodes the next commands, and prefetches their keys together.
void PeerSession::decode_next_commands() {
  static_assert(CommandReader::kWindowMax <= kKeysAhead);
  commands_.read(stream_.input().view());
  if (commands_.window().size() < 2) return shard_.store().read_ahead({});
  std::array<ComingKey, kKeysAhead> keys;
  std::size_t count = 0;
  for (const PeerCommand& command : commands_.window())
    keys[count++] = coming_key(command.args, command.message.database);
  shard_.store().read_ahead(std::span(keys).first(count));
}

bool PeerSession::handle_next_command(const PeerCommand& command) {
  const CommandRow* row = command.args.empty() ? nullptr : find_command_row(command.args);
  if (row != nullptr && must_wait(*row, command.message.database)) {
    stream_.pause_reading();
    send_pongs_during_script();
    return false;
  }
  if (command.is_in_run) replies_.allow_sharing();
  process_.stats.record_input(command.bytes);
  handle_command(command, row);
  commands_.pop();
  consume_input(command.bytes);
  return true;
}

bool PeerSession::handle_next_frame() {
  const auto refuse = [this](const std::string& reason) {
    peer_.refuse(reason);
    return false;
  };
  if (commands_.is_in_run()) return refuse("a run of commands is malformed");
  const FrameParser::Status status = parser_.next(stream_.input().view());
  if (status == FrameParser::Status::kNeedMore) {
    consumed_bytes_ += memory_.await_frame(parser_.missing());
    return false;
  }
  if (status == FrameParser::Status::kError) return refuse(parser_.error());
  const std::size_t bytes = parser_.consumed();
  process_.stats.record_input(bytes);
  if (!handle(parser_.frame()))
    return refuse(fmt::format("unexpected message of type {}", parser_.frame().type));
  consume_input(bytes);
  return true;
}

void PeerSession::consume_input(std::size_t bytes) {
  consumed_bytes_ += bytes;
  if (peer_.is_closing) return;
  const std::size_t capacity = stream_.input().capacity();
  const bool was_taken = std::exchange(is_frame_memory_taken_, false);
  stream_.input().consume(was_taken ? 0 : bytes);
  // If the input buffer has moved or was freed, the decoded commands point to invalid memory.
  if (was_taken || stream_.input().capacity() != capacity) commands_.forget();
}

LargeBytes PeerSession::take(std::string_view bytes) {
  LargeBytes memory = stream_.input().take(bytes, commands_.window().front().bytes);
  is_frame_memory_taken_ = is_frame_memory_taken_ || !memory.empty();
  return memory;
}

// While a command waits, all later commands and frames of the link wait, too, which keeps them in order.
bool PeerSession::must_wait(const CommandRow& row, Database database) {
  if (parts_.backpressure.may_pause_commands() && parts_.backpressure.must_wait(row, database)) return true;
  return row.is_read_only() && !read_gate_.open(shard_, command_timer_.read_at(), consumed_bytes_,
                                                consumed_bytes_ + stream_.input().size());
}

// Pings may be queued behind a command that waits for a script, so send pongs without being asked.
void PeerSession::send_pongs_during_script() {
  if (!shard_.work().is_busy()) return;
  parts_.control.write_pong(peer_);
  if (busy_timer_ == nullptr) busy_timer_ = world_.scheduler.make_timer([this] { resume(); });
  busy_timer_->start(limits::kPingInterval);
}

bool PeerSession::handle(const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (peer_.has_greeted && type == PeerMessage::kGoodbye) return on_outdated();
  if (!peer_.has_greeted || type != PeerMessage::kEndWait) return parts_.control.handle(peer_, frame);
  EndWaitMessage message;
  if (!read_message(frame.body, message)) return false;
  requests_.cancel(message.request);
  return true;
}

// --- messages to subscribers ---

void PeerSession::on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                             std::string_view text) {
  if (!peer_.is_open()) return;
  // Send the topology first, so that the peer knows that the channel has moved here (PatternOrder).
  parts_.control.send_newer_topology(peer_);
  const EventMessage event{std::move(requests), channel, text};
  // If there is no memory for an invalidation, send an empty event instead, which invalidates all keys.
  if (!memory_.send(event)) write_message(stream_.output(), EventMessage{});
  process_.stats.record_output(kFrameHeaderBytes + event.requests.size() + channel.size() + text.size());
  stream_.flush();
}

// A client with CLIENT TRACKING … NOLOOP can cause the same invalidation again and again, so the unsent
// invalidations need a limit. Closing the link is safe, because the peer then invalidates all its keys.
void PeerSession::invalidate(std::string_view keys) {
  invalidation_bytes_ = std::min(invalidation_bytes_, stream_.unsent()) + keys.size();
  if (invalidation_bytes_ <= limits::kMessagesWaitingMax) return on_message({}, {}, keys);
  if (peer_.is_open()) peer_.refuse("it does not read its invalidations");
}

bool PeerSession::is_alive() const {
  return peer_.is_open() && world_.clock.listening_time() - received_at_ < limits::kPeerSilenceMax &&
         world_.clock.turn_time() < waits_valid_until_;
}

// --- closing ---

// The close is deferred, because this function may be called while a frame is being handled.
bool PeerSession::on_outdated() {
  if (is_finishing_ || std::exchange(is_renewal_, true)) return true;
  world_.scheduler.defer(peer_.guard.wrap([this] {
    if (peer_.is_open()) finish();
  }));
  // A transaction's unanswered LOCK may wait for an UNLOCK that this session no longer reads. So close the
  // link after a timeout. The sender repeats the requests that were lost.
  renewal_timer_ = world_.scheduler.make_timer([this] {
    if (!carries_transactions_ || !peer_.is_open()) return;
    peer_.is_closing = true;
    stream_.close();
  });
  renewal_timer_->start(limits::kHousekeepingInterval);
  return true;
}

void PeerSession::finish() {
  if (!is_finishing_) final_input_position_ = consumed_bytes_ + stream_.input().size();
  is_finishing_ = true;
  resume();
  close_if_done();
}

// Closes when every command that was received is answered or will never be executed.
void PeerSession::close_if_done() {
  if (requests_.owes_replies() || parts_.blocked.release(*this) != 0 || !peer_.is_open()) return;
  peer_.is_closing = true;
  if (peer_.has_greeted) write_message(stream_.output(), GoodbyeMessage{is_renewal_});
  stream_.close();
}

void PeerSession::on_closed(const Error& why) {
  peer_.is_gone = true;
  forget_requests();
  log::debug("peer {} closed: {}", peer_.client.address.text(), why.message);
  on_closed_();
}

void PeerSession::forget_requests() {
  if (requests_.owes_replies()) shard_.forget(*this);
  requests_.clear();
  memory_.forget();
}

}  // namespace ringhold
