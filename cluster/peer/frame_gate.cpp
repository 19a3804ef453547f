#include "cluster/peer/frame_gate.h"

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/wire/frame.h"

namespace ringhold {

FrameGate::FrameGate(const World& world, std::function<void()> retry)
    : clock_(world.clock),
      memory_(world.network.memory().shared_from_this()),
      retry_timer_(world.scheduler.make_timer(std::move(retry))) {}

namespace {

bool is_caused_by_client(std::string_view frame) {
  const auto type = static_cast<PeerMessage>(frame[kFrameHeaderBytes - 1]);
  return type == PeerMessage::kCommand || type == PeerMessage::kScript || type == PeerMessage::kReply ||
         type == PeerMessage::kReplies || type == PeerMessage::kEvent;
}

bool is_reply_frame(std::string_view frame) {
  const auto type = static_cast<PeerMessage>(frame[kFrameHeaderBytes - 1]);
  return type == PeerMessage::kReply || type == PeerMessage::kReplies;
}

// A reply may contain popped elements that exist nowhere else, so it may be nearly as large as a client's
// whole buffer.
std::size_t frame_bytes_max(std::string_view frame, const BufferMemory& memory) {
  return std::max(memory.message_bytes_max(), is_reply_frame(frame) ? memory.limit() / 4 * 3 : 0);
}

}  // namespace

std::size_t FrameGate::write_reply_bytes_max() const {
  return std::max(memory_->message_bytes_max(), memory_->limit() / 2);
}

bool FrameGate::admits_large(Stream& stream, std::size_t missing) {
  settle(stream);
  if (admitted_bytes_ > 0 || is_refused_) return !is_refused_;
  if (missing > limits::kSmallFrameBytesMax && is_caused_by_client(stream.input().view())) {
    const MonoTime now = clock_.turn_time();
    const bool is_late = now - waits_since_.value_or(now) >= limits::kFrameWaitMax;
    // Allow for the header that the sender puts in front of a request or reply.
    is_short_of_memory_ = stream.input().size() + missing <=
                          frame_bytes_max(stream.input().view(), *memory_) + limits::kSmallFrameBytesMax;
    if (is_short_of_memory_ && !reserve_frame_memory(stream, missing, is_late) && !is_late) {
      waits_since_ = waits_since_.value_or(now);
      retry_timer_->start(limits::kMemoryRetryPause);
      stream.pause_reading();
      return true;
    }
    is_refused_ = admitted_bytes_ == 0;
    input_generation_ = stream.input().generation();
  }
  if (std::exchange(waits_since_, std::nullopt)) stream.resume_reading();
  return !is_refused_;
}

bool FrameGate::reserve_frame_memory(Stream& stream, std::size_t missing, bool insists) {
  const std::size_t bytes = stream.input().size() + missing;
  if (!memory_->begin_frame(bytes, insists)) return false;
  // The last read also brings the start of the next frame, and a large buffer allocates an extra quarter.
  const std::size_t room = missing + 2 * limits::kReadChunkBytes;
  // A reply is not skipped for lack of memory. Nor does it wait for other links to free memory: on a data
  // server that has forwarded a command to itself, those links hold this very reply.
  const bool is_needed =
      is_reply_frame(stream.input().view()) && (insists || memory_->common_bytes() > memory_->limit() / 2);
  if (!stream.reserve(room + room / 4) && !is_needed) {
    memory_->end_frame(bytes);
    return false;
  }
  stream.input().prepare(room);
  stream.count_memory();
  admitted_bytes_ = bytes;
  return true;
}

void FrameGate::skip(Stream& stream, std::size_t missing) {
  is_refused_ = false;
  bytes_to_skip_ = stream.input().size() + missing;
}

std::size_t FrameGate::drop(Stream& stream) {
  const std::size_t bytes = std::min(bytes_to_skip_, stream.input().size());
  stream.input().consume(bytes);
  bytes_to_skip_ -= bytes;
  return bytes;
}

// The start of the next frame must not keep this frame's large buffer alive, or links would wait for each
// other.
void FrameGate::release_frame_memory(Stream& stream) {
  end_frame();
  ByteBuffer& input = stream.input();
  if (input.size() >= input.capacity() / 2) return;
  ByteBuffer rest;
  rest.append(input.view());
  input = std::move(rest);
  stream.count_memory();
}

void FrameGate::end_frame() {
  memory_->end_frame(std::exchange(admitted_bytes_, 0));
  is_refused_ = false;
}

void FrameGate::reset() {
  end_frame();
  retry_timer_->stop();
  waits_since_.reset();
  bytes_to_skip_ = 0;
}

}  // namespace ringhold
