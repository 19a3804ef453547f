#include "common/reactor/local_stream.h"

#include <algorithm>
#include <utility>

namespace ringhold {

namespace {

constexpr const char* kClosedHere = "closed by this side";
constexpr const char* kClosedThere = "the peer closed the connection";

}  // namespace

// --- LocalStreamHub ---

LocalStreamHub::LocalStreamHub(const World& world)
    : clock_(world.clock), scheduler_(world.scheduler), memory_(world.network.memory().shared_from_this()) {}

void LocalStreamHub::schedule_delivery(LocalStream& stream) {
  streams_to_deliver_.push_back(&stream);
  schedule_delivery_round();
}

void LocalStreamHub::remove(LocalStream& stream) {
  std::erase(streams_to_deliver_, &stream);
  std::ranges::replace(streams_in_round_, &stream, static_cast<LocalStream*>(nullptr));
  std::erase(busy_signal_streams_, &stream);
}

void LocalStreamHub::schedule_delivery_round() {
  if (std::exchange(is_round_scheduled_, true)) return;
  const MonoTime turn = clock_.turn_time();
  const bool is_turn_spent = turn == turn_began_ && (rounds_in_turn_ >= kRoundsPerTurnMax ||
                                                     bytes_in_turn_ >= limits::kTurnBytesMax);
  if (std::exchange(turn_began_, turn) != turn || is_turn_spent) rounds_in_turn_ = bytes_in_turn_ = 0;
  auto round = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run_delivery_round();
  };
  is_turn_spent ? scheduler_.post(std::move(round)) : scheduler_.at_turn_end(std::move(round));
}

void LocalStreamHub::run_delivery_round() {
  ++rounds_in_turn_;
  streams_in_round_.swap(streams_to_deliver_);
  for (LocalStream* const& stream : streams_in_round_) {
    if (stream == nullptr) continue;
    stream->is_delivery_scheduled_ = false;
    stream->deliver();
  }
  streams_in_round_.clear();
  // Schedule the next round of deliveries only now, because its timing depends on how many bytes this round
  // has delivered.
  is_round_scheduled_ = false;
  if (!streams_to_deliver_.empty()) schedule_delivery_round();
}

// Registers a stream that tells its peer when the server is alive but busy. The peer runs on the same event
// loop and cannot receive anything while the loop is busy, so the signal is sent afterwards, before any of
// the peer's timers can judge the silence.
void LocalStreamHub::add_busy_signal_stream(LocalStream& stream) {
  if (std::ranges::find(busy_signal_streams_, &stream) == busy_signal_streams_.end())
    busy_signal_streams_.push_back(&stream);
  if (busy_signal_streams_.size() > 1) return;
  scheduler_.set_long_turn_hook([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->send_busy_signals();
  });
}

void LocalStreamHub::send_busy_signals() {
  // Iterate over a copy, because a handler may destroy streams.
  for (LocalStream* stream : std::vector(busy_signal_streams_)) {
    if (std::ranges::find(busy_signal_streams_, stream) == busy_signal_streams_.end()) continue;
    if (stream->state_ != LocalStream::State::kOpen || stream->unsent() > limits::kOutputHighBytes) continue;
    stream->output().append(stream->busy_signal_);
    stream->deliver();
  }
}

// --- LocalStream: connecting ---

LocalStream::LocalStream(std::shared_ptr<LocalStreamHub> hub, Address peer, StreamHandler* handler)
    : hub_(std::move(hub)),
      peer_{.address = std::move(peer),
            .protocol = Protocol::kPeer,
            .protocol_chosen = true,
            .has_certificate = true,
            .role = Role::kNode,
            .common_name = "this-process"},
      handler_(handler),
      // The callback is empty, because only clients are closed for lack of memory, and a link never is.
      account_(*hub_->memory_, hub_->clock_, [] {}) {}

LocalStream::~LocalStream() {
  detach();
}

void LocalStream::connect(const Target& target) {
  hub_->scheduler_.post(guard_.wrap([this, target] {
    if (state_ != State::kConnecting) return;
    if (target.listener.expired()) return finish("connection refused");
    auto accepted = std::make_unique<LocalStream>(hub_, Address{"127.0.0.1", 0}, nullptr);
    other_end_ = accepted.get();
    other_end_->other_end_ = this;
    state_ = other_end_->state_ = State::kOpen;
    target.handler->on_accept(std::move(accepted));
    if (state_ != State::kOpen) return;
    flush();
    handler_->on_connected();
  }));
}

// --- memory ---

bool LocalStream::reserve(std::size_t bytes) {
  if (state_ == State::kClosed) return false;
  flush();  // The delivery recounts the buffers, which ends the reservation.
  return account_.reserve(bytes);
}

void LocalStream::count_memory() {
  if (state_ == State::kClosed) return;
  account_.count(carries_commands() ? BufferMemory::Use::kCommon : BufferMemory::Use::kReplication,
                 input_.capacity() + output_.capacity() + held(), 0);
}

// Frees buffers that are much larger than their recent use. A busy link keeps its buffers, which would
// otherwise be regrown in each event-loop turn. On an idle link, the next ping frees them.
void LocalStream::trim_buffers(std::size_t sent_bytes) {
  const auto trim = [](ByteBuffer& buffer, std::size_t used) {
    if (buffer.capacity() > std::clamp(16 * used, limits::kCountedStepBytes / 4, limits::kTurnBytesMax))
      buffer.release_if_empty();
  };
  if (sent_bytes > 0) trim(output_, sent_bytes);
  if (received_bytes_ > 0) trim(input_, std::exchange(received_bytes_, 0));
  count_memory();
}

// --- writing ---

void LocalStream::record_high_output() {
  if (unsent() > limits::kOutputHighBytes) was_output_high_ = true;
}

void LocalStream::flush() {
  record_high_output();
  if (state_ != State::kClosed && !std::exchange(is_delivery_scheduled_, true))
    hub_->schedule_delivery(*this);
}

bool LocalStream::send_shared(std::span<const std::string_view> pieces) {
  if (state_ == State::kClosed) return true;
  std::size_t bytes = 0;
  for (const std::string_view piece : pieces) bytes += piece.size();
  return reserve(bytes) && Stream::send_shared(pieces);
}

void LocalStream::set_busy_signal(std::string_view message) {
  busy_signal_ = message;
  if (state_ == State::kOpen && !message.empty()) hub_->add_busy_signal_stream(*this);
}

// Copies this end's output to the other end, and calls the other end's handler. That handler may write to
// this end, and may close or destroy it.
void LocalStream::deliver() {
  const Guard::Watch life = guard_.watch();
  record_high_output();
  std::size_t sent = 0;
  while (!output_.empty() && other_end_ != nullptr && other_end_->accepts_input()) {
    // Each stream may send at least one chunk, however much other streams have sent in this event-loop turn.
    if (sent > 0 && hub_->bytes_in_turn_ >= limits::kTurnBytesMax) {
      flush();
      break;
    }
    const std::size_t bytes = std::min(output_.size(), limits::kReadChunkBytes);
    if (other_end_->state_ == State::kOpen) other_end_->input_.append(output_.view().substr(0, bytes));
    output_.consume(bytes);
    sent += bytes;
    hub_->bytes_in_turn_ += bytes;
    other_end_->on_received(bytes);
    if (life.expired()) return;
  }
  if (other_end_ != nullptr && sent > 0) other_end_->trim_buffers(0);
  if (state_ == State::kClosing && (output_.empty() || other_end_ == nullptr)) return finish(kClosedHere);
  trim_buffers(sent);
  if (state_ == State::kOpen && was_output_high_ && unsent() <= limits::kOutputLowBytes) {
    was_output_high_ = false;
    if (handler_ != nullptr) handler_->on_drained();
  }
}

// --- reading ---

// Returns true if this end accepts more input. An end that is closing always does, because it discards its
// input.
bool LocalStream::accepts_input() const {
  return state_ != State::kOpen || !is_paused_ || input_.size() < input_room();
}

void LocalStream::on_received(std::size_t bytes) {
  received_bytes_ += bytes;
  if (state_ == State::kOpen && !is_paused_ && handler_ != nullptr) handler_->on_input();
}

void LocalStream::pause_reading() {
  is_paused_ = true;
  record_high_output();
  flush_other_end();  // input_room() may have grown.
}

void LocalStream::resume_reading() {
  if (!std::exchange(is_paused_, false)) return;
  flush_other_end();
  if (state_ != State::kOpen || other_end_ != nullptr) return;
  hub_->scheduler_.defer(guard_.wrap([this] {
    if (!is_paused_) finish(kClosedThere);
  }));
}

void LocalStream::flush_other_end() {
  if (other_end_ != nullptr && !other_end_->output_.empty() && accepts_input()) other_end_->flush();
}

// --- closing ---

void LocalStream::close() {
  if (state_ == State::kConnecting) return abort();
  if (state_ != State::kOpen) return;
  state_ = State::kClosing;
  finish_at_timeout(kClosedHere);
  flush_other_end();
  flush();
}

void LocalStream::abort() {
  finish(kClosedHere);
}

// If the owner has paused reading, it has not seen all its input yet, so it gets time to do so.
void LocalStream::on_other_end_gone() {
  other_end_ = nullptr;
  state_ == State::kOpen&& is_paused_ ? finish_at_timeout(kClosedThere) : finish(kClosedThere);
}

void LocalStream::finish_at_timeout(const char* why) {
  close_timer_ = hub_->scheduler_.make_timer([this, why] { finish(why); });
  close_timer_->start(limits::kCloseTimeout);
}

void LocalStream::finish(const char* why) {
  if (std::exchange(state_, State::kClosed) == State::kClosed) return;
  close_timer_.reset();
  detach();
  // Free the buffers later, because the stream's owner may be on the call stack in the middle of processing
  // its input.
  hub_->scheduler_.defer(guard_.wrap([this, why] {
    input_ = {};
    output_ = {};
    account_.close();
    if (StreamHandler* handler = std::exchange(handler_, nullptr)) handler->on_closed(Error{why});
  }));
}

void LocalStream::detach() {
  hub_->remove(*this);
  if (other_end_ != nullptr) std::exchange(other_end_, nullptr)->on_other_end_gone();
}

}  // namespace ringhold
