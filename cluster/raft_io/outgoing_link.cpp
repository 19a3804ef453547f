#include "cluster/raft_io/outgoing_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/raft_io/busy.h"
#include "common/base/log.h"
#include "common/reactor/beat.h"
#include "common/reactor/drop_stream.h"

namespace ringhold::raft_io {

OutgoingLink::OutgoingLink(World world, OutgoingLinkOptions options, OutgoingLinkHost& host)
    : world_(world),
      options_(std::move(options)),
      host_(&host),
      timer_(world.scheduler.make_timer([this] { on_timer(); })) {}

OutgoingLink::~OutgoingLink() = default;

void OutgoingLink::redial() {
  if (state_ == State::kUp)
    dropped_ = true;  // messages were lost; the host is told when the link is up again
  retire_stream();
  reconnect_delay_ = limits::kReconnectDelayMin;
  attempt_ = 0;
  connect();
}

void OutgoingLink::set_wanted(bool wanted) {
  wanted_ = wanted;
  if (state_ == State::kUp && wanted_ != said_wanted_) ping();
}

void OutgoingLink::ping() {
  said_wanted_ = wanted_;
  pinged_at_ = world_.clock.turn_time();
  ++pings_;
  const bool has_note = options_.channel == Channel::kSmall && host_ != nullptr;
  write_message(stream_->output(), RaftPing{wanted_, has_note ? host_->own_note() : ""});
  stream_->flush();
}

// After a late answer, it is unknown when the other clock was read.
void OutgoingLink::handle_pong(const RaftPong& pong) {
  const auto took = world_.clock.now() - pinged_at_;
  const bool is_prompt = pings_ == 1 && took < limits::kClockAnswerMax;
  pings_ = std::max(pings_ - 1, 0);
  for (const MovedReplica& replica : pong.moved) host_->on_moved(replica);
  if (is_prompt) host_->on_clock(*this, pong.wall, pinged_at_ + took / 2);
}

void OutgoingLink::wake() {
  if (state_ == State::kDown && !refused_) redial();
}

void OutgoingLink::connect() {
  timer_->stop();
  if (addresses_.empty()) {
    state_ = State::kDown;
    down_reason_ = "its address is unknown";
    return;
  }
  state_ = State::kConnecting;
  refused_ = false;
  unsent_before_ = 0;
  pings_ = 0;
  const std::size_t ways = addresses_.size() + (ip_.empty() ? 0 : 1);
  const std::size_t way = (attempt_ + (is_ip_first_ && !ip_.empty() ? addresses_.size() : 0)) % ways;
  stream_ = way < addresses_.size()
                ? world_.network.connect(addresses_[way], Protocol::kPeer, *this)
                : world_.network.connect_at(addresses_.front(), ip_, Protocol::kPeer, *this);
}

void OutgoingLink::on_connected() {
  const Busy busy(busy_);
  state_ = State::kGreeting;
  heard_at_ = world_.clock.listening_time();
  const RaftIdentity own = host_->identity();
  said_wanted_ = wanted_;
  write_message(stream_->output(),
                RaftHello{kRaftProtocolVersion, own.cluster, own.shard, own.self, options_.to,
                          options_.channel, wanted_, options_.own_address, kOwnPrecision, own.level});
  stream_->flush();
  timer_->start(until_beat(world_.clock.turn_time(), limits::kRaftPingInterval));
}

bool OutgoingLink::send(const raft::Message& message) {
  const bool small = options_.channel == Channel::kSmall;
  if (!fits(message, small ? limits::kRaftSmallFrameBytesMax : options_.frame_bytes_max)) {
    if (!std::exchange(said_too_large_, true))
      log::error("a message to replica {} exceeds the largest frame and cannot be sent",
                 options_.to.value.hex());
    return false;
  }
  if (std::holds_alternative<raft::AppendReply>(message.body)) last_append_reply_ = message;
  if (state_ != State::kUp ||
      unsent() > (small ? limits::kRaftSmallUnsentBytesMax : limits::kRaftUnsentBytesMax)) {
    dropped_ = true;
    return false;
  }
  waiting_bytes_ += frame_bytes(message);
  waiting_.push_back(message);
  write_waiting();
  return true;
}

void OutgoingLink::renew_busy_signal() {
  if (state_ != State::kUp) return;
  ByteBuffer signal;
  const auto sign = options_.channel == Channel::kSmall ? host_->sign_of_life(options_.to) : std::nullopt;
  if (sign) {
    write_message(signal, *sign);
  } else {
    ringhold::write_message(signal, BusyMessage{});
  }
  stream_->set_busy_signal(signal.view());
}

// As much as leaves soon: the same memory serves again and again, where megabytes at once would need new.
void OutgoingLink::write_waiting() {
  while (!waiting_.empty() && stream_->unsent() <= limits::kOutputHighBytes) {
    write_message(stream_->output(), waiting_.front());
    waiting_bytes_ -= frame_bytes(waiting_.front());
    waiting_.pop_front();
  }
  stream_->flush();
}

void OutgoingLink::on_timer() {
  const Busy busy(busy_);
  if (state_ == State::kDown) {
    connect();
    return;
  }
  // While entries leave, the answer to a ping waits behind them; that they leave is a sign of life.
  const std::size_t unsent_now = unsent();
  if (unsent_now < std::exchange(unsent_before_, unsent_now)) heard_at_ = world_.clock.listening_time();
  const auto silence = world_.clock.listening_time() - heard_at_;
  if (silence > silence_max()) {
    fail(fmt::format("no answer for {} ms",
                     std::chrono::duration_cast<std::chrono::milliseconds>(silence).count()));
    return;
  }
  if (state_ == State::kUp) {
    if (unsent_now <= limits::kOutputLowBytes) report_dropped();  // if on_drained did not come
    if (state_ != State::kUp || host_ == nullptr) return;
    ping();
  }
  timer_->start(until_beat(world_.clock.turn_time(), limits::kRaftPingInterval));
}

std::chrono::microseconds OutgoingLink::silence_max() const {
  return options_.channel == Channel::kSmall ? std::chrono::microseconds(limits::kRaftSilenceMax)
                                             : std::chrono::microseconds(limits::kPeerSilenceMax);
}

void OutgoingLink::on_input() {
  const Busy busy(busy_);
  heard_at_ = world_.clock.listening_time();
  while (host_ != nullptr && stream_ != nullptr) {
    const FrameParser::Status status = parser_.next(stream_->input().view());
    if (status == FrameParser::Status::kNeedMore) return;
    if (status == FrameParser::Status::kError) {
      refused(parser_.error());
      return;
    }
    // Before the frame is handled, which may retire the stream, or this.
    const Stream* const stream = stream_.get();
    const std::size_t consumed = parser_.consumed();
    handle(parser_.frame());
    if (host_ == nullptr || stream_.get() != stream) return;
    stream_->input().consume(consumed);
  }
}

void OutgoingLink::handle(const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (type == PeerMessage::kRefusal) {
    RefusalMessage refusal;
    refused(ringhold::read_message(frame.body, refusal) ? refusal.reason : "it sent a malformed refusal");
  } else if (type == PeerMessage::kRaftWelcome && state_ == State::kGreeting) {
    handle_welcome(frame.body);
  } else if (type == PeerMessage::kBusySignal && state_ == State::kUp) {
    peer_busy_until_ = world_.clock.turn_time() + limits::kBusyRemembered;
  } else if (RaftPong pong;
             type == PeerMessage::kRaftPong && state_ == State::kUp && read_message(frame.body, pong)) {
    handle_pong(pong);
  } else {
    refused(fmt::format("it sent an unexpected message of type {}", frame.type));
  }
}

void OutgoingLink::handle_welcome(std::string_view body) {
  RaftWelcome welcome;
  if (!read_message(body, welcome) || welcome.version != kRaftProtocolVersion) {
    refused("it sent a malformed welcome");
    return;
  }
  if (welcome.replica != options_.to) {
    refused(fmt::format("it is replica {}, but replica {} was expected", welcome.replica.value.hex(),
                        options_.to.value.hex()));
    return;
  }
  level_ = welcome.level;
  if (const Result<void> fits = check_level(host_->identity(), options_.to, level_); !fits) {
    refused(fits.error().message);
    return;
  }
  state_ = State::kUp;
  reconnect_delay_ = limits::kReconnectDelayMin;
  down_reason_.clear();
  reported_refusal_.clear();
  renew_busy_signal();
  ping();  // the answer says what its clock shows
  if (last_append_reply_) send(*last_append_reply_);
  report_dropped();
}

void OutgoingLink::on_drained() {
  const Busy busy(busy_);
  if (state_ != State::kUp) return;
  write_waiting();
  if (waiting_.empty()) report_dropped();
}

void OutgoingLink::report_dropped() {
  if (std::exchange(dropped_, false)) host_->on_messages_lost(*this);
}

void OutgoingLink::on_closed(const Error& why) {
  const Busy busy(busy_);
  go_down(why.message, next_pause());
}

void OutgoingLink::fail(const std::string& reason) {
  go_down(reason, next_pause());
}

void OutgoingLink::refused(const std::string& reason) {
  refused_ = true;
  go_down(fmt::format("refused: {}", reason), limits::kRaftRefusedDelay);
}

std::chrono::milliseconds OutgoingLink::next_pause() {
  const auto pause = reconnect_delay_;
  reconnect_delay_ = std::min<std::chrono::milliseconds>(pause * 2, limits::kReconnectDelayMax);
  return pause;
}

void OutgoingLink::go_down(const std::string& reason, std::chrono::milliseconds pause) {
  const bool was_up = state_ == State::kUp;
  state_ = State::kDown;
  retire_stream();
  if (!was_up) ++attempt_;
  const std::string text = fmt::format("link for {} to replica {}: {}", channel_name(options_.channel),
                                       options_.to.value.hex(), reason);
  if (refused_ && reason != reported_refusal_) {
    log::warn("{}", text);
    reported_refusal_ = reason;
  } else if (reason != down_reason_) {
    log::debug("{}", text);
  }
  down_reason_ = reason;
  timer_->start(pause);
  if (was_up) {
    dropped_ = false;
    host_->on_messages_lost(*this);
  }
}

void OutgoingLink::retire_stream() {
  waiting_.clear();
  waiting_bytes_ = 0;
  if (stream_ != nullptr) drop_stream(world_.scheduler, std::move(stream_));
}

}  // namespace ringhold::raft_io
