// FrameGate: lets a link receive a large frame only when there is memory for all of it.
//
// Links carry the commands of many clients, so they are not closed for memory. A frame that does not fit now
// waits, with its link, for at most limits::kFrameWaitMax. One that cannot fit is skipped, and its owner
// answers for it. So the two ends of a link may have different --buffer-memory. This concerns what clients
// cause: commands, scripts, replies and events. Topologies and moving keys always pass.
//
// A part of the owner of one end of a link, on its loop.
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
  // `retry` lets the owner look at its input again.
  FrameGate(const World& world, std::function<void()> retry);
  ~FrameGate() { reset(); }
  FrameGate(const FrameGate&) = delete;
  FrameGate& operator=(const FrameGate&) = delete;

  // Call it when the frame at the front of the input lacks `missing` bytes. False: it is not to be received.
  // The owner answers for it, as soon as enough of its beginning has come, and then calls skip().
  bool admits(Stream& stream, std::size_t missing) {
    return (missing <= limits::kSmallFrameBytesMax && !is_refused_ && !waits_since_) ||
           admits_large(stream, missing);
  }
  // The bound on replies to writes under which none is skipped. With its reads, a transaction may have half
  // as much again.
  std::size_t write_reply_bytes_max() const;
  // Whether a refused frame could have fitted at another time.
  bool was_short_of_memory() const { return is_short_; }
  void skip(Stream& stream, std::size_t missing);
  // Call it before the input is parsed. It drops what belongs to a skipped frame, and returns those bytes.
  std::size_t drop_skipped(Stream& stream) { return to_skip_ == 0 ? 0 : drop(stream); }
  // Call it after frames were taken from the input, which may move.
  void settle(Stream& stream) {
    if ((admitted_ > 0 || is_refused_) && stream.input().generation() != generation_) pass_frame(stream);
  }
  bool is_receiving() const { return admitted_ > 0; }
  bool holds_up_link() const { return to_skip_ > 0 || waits_since_.has_value(); }
  // The connection has ended.
  void reset();

 private:
  bool admits_large(Stream& stream, std::size_t missing);
  bool make_room(Stream& stream, std::size_t missing, bool insists);
  std::size_t drop(Stream& stream);
  void pass_frame(Stream& stream);
  void end_frame();

  const Clock& clock_;
  const std::shared_ptr<BufferMemory> memory_;  // shared: a retired link may outlive its loop's network
  const std::unique_ptr<Timer> timer_;
  std::optional<MonoTime> waits_since_;
  std::size_t admitted_ = 0;    // the size of the frame that has its memory
  std::size_t generation_ = 0;  // of the input, while an admitted or refused frame is at its front
  std::size_t to_skip_ = 0;
  bool is_refused_ = false;
  bool is_short_ = false;
};

}  // namespace ringhold
