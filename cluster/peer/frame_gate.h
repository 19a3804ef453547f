// FrameGate lets a link receive a large frame only when there is memory for the whole frame.
//
// A link carries the commands of many clients, so it is never closed for lack of memory. If a frame does not
// fit now, the link waits for at most limits::kFrameWaitMax. A frame that cannot fit is skipped, and the
// gate's owner produces an error in its place. So the two ends of a link may have different --buffer-memory.
//
// The gate applies only to frames that clients cause: commands, scripts, replies and events. Topologies and
// migrating keys always pass.
//
// A FrameGate is a member of the object that owns one end of a link, and runs on that object's event loop.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "common/reactor/buffer_memory.h"
#include "common/reactor/world.h"

namespace ringhold {

class FrameGate {
 public:
  // `retry` is called when the owner should parse its input again.
  FrameGate(const World& world, std::function<void()> retry);
  ~FrameGate() { reset(); }
  FrameGate(const FrameGate&) = delete;
  FrameGate& operator=(const FrameGate&) = delete;

  // Call this when the frame at the front of the input is incomplete by `missing` bytes. Returns false if the
  // frame is refused. The owner then waits until it has enough of the frame's beginning to produce an error,
  // and calls skip().
  bool admits(Stream& stream, std::size_t missing) {
    return (missing <= limits::kSmallFrameBytesMax && !is_refused_ && !waits_since_) ||
           admits_large(stream, missing);
  }
  // Returns the size up to which a reply to a write is never skipped. Including its reads, a transaction's
  // reply may be one and a half times this size.
  std::size_t write_reply_bytes_max() const;
  // Returns true if the refused frame could have fitted at another time.
  bool was_short_of_memory() const { return is_short_of_memory_; }
  void skip(Stream& stream, std::size_t missing);
  // Drops the input that belongs to a skipped frame, and returns the number of bytes dropped. Call this
  // before parsing the input.
  std::size_t drop_skipped(Stream& stream) { return bytes_to_skip_ == 0 ? 0 : drop(stream); }
  // Releases the memory of a large frame once that frame has been consumed. Call this after frames were
  // consumed from the input. It may reallocate the input buffer.
  void settle(Stream& stream) {
    if ((admitted_bytes_ > 0 || is_refused_) && stream.input().generation() != input_generation_)
      release_frame_memory(stream);
  }
  bool is_receiving() const { return admitted_bytes_ > 0; }
  bool is_blocking_link() const { return bytes_to_skip_ > 0 || waits_since_.has_value(); }
  // Call this when the connection has ended.
  void reset();

 private:
  bool admits_large(Stream& stream, std::size_t missing);
  bool reserve_frame_memory(Stream& stream, std::size_t missing, bool insists);
  std::size_t drop(Stream& stream);
  void release_frame_memory(Stream& stream);
  void end_frame();

  const Clock& clock_;
  // Shared, because a retired link may outlive the network of its loop.
  const std::shared_ptr<BufferMemory> memory_;
  const std::unique_ptr<Timer> retry_timer_;
  std::optional<MonoTime> waits_since_;
  std::size_t admitted_bytes_ = 0;  // The size of the frame for which memory is reserved, or 0.
  // The generation of the input buffer while an admitted or refused frame is at its front.
  std::size_t input_generation_ = 0;
  std::size_t bytes_to_skip_ = 0;
  bool is_refused_ = false;
  bool is_short_of_memory_ = false;
};

}  // namespace ringhold
