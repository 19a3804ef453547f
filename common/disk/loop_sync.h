// LoopSync: decides whether a synced write runs on the event loop itself instead of on the file's thread.
//
// On a fast disk, switching to a thread and back costs as much CPU time as the write. But a write on the loop
// blocks all other work, so it is chosen only while syncs are fast and the owner allows it. The class does no
// I/O. Each UvDisk has one LoopSync, which is used on the disk's loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class LoopSync {
 public:
  // A sync counts as fast up to this duration, which is how long it may delay a client's read. Network disks
  // take longer.
  static constexpr std::chrono::microseconds kFastTime{300};
  // The largest write that runs on the loop. No disk writes much more within kFastTime.
  static constexpr std::size_t kBytesMax = 256 * limits::kKiB;
  // After a slow sync, this many consecutive syncs on the thread must be fast before the loop is used again.
  static constexpr std::size_t kFastSyncsMin = 8;
  // After a slow sync on the loop, writes also stay on the thread for this multiple of the time by which the
  // sync exceeded kFastTime. So occasional slow syncs take at most a twentieth of the loop's time.
  static constexpr int kPauseFactor = 20;
  static constexpr std::chrono::minutes kPauseMax{10};

  // Called before each write to ask whether the loop may be used. If the function is null, all writes use the
  // thread.
  std::function<bool()> is_allowed;

  // Returns true if this write should run on the event loop. At most one write in each event-loop turn does
  // so, because the completion of a write may start the next write. `turn` is the time at which the current
  // turn began.
  bool begin(std::size_t bytes, MonoTime turn) {
    if (fast_syncs_ < kFastSyncsMin || bytes > kBytesMax || turn < paused_until_ || turn == last_turn_ ||
        !is_allowed || !is_allowed())
      return false;
    last_turn_ = turn;
    return true;
  }

  void record_on_thread(std::chrono::microseconds took) {
    fast_syncs_ = took > kFastTime ? 0 : fast_syncs_ + 1;
  }
  void record_on_loop(std::chrono::microseconds took, MonoTime now) {
    if (took <= kFastTime) return;
    fast_syncs_ = 0;
    paused_until_ = now + std::min<std::chrono::microseconds>(kPauseFactor * (took - kFastTime), kPauseMax);
  }

 private:
  std::size_t fast_syncs_ = 0;
  MonoTime paused_until_{};
  std::optional<MonoTime> last_turn_;
};

}  // namespace ringhold
