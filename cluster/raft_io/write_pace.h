// WritePace decides whether the log may begin a write while earlier writes are in flight.
//
// Writes in flight must not share a block, so each is padded to the end of its last block. That wastes disk
// space, and every write costs a sync. So writes overlap only while the disk is slow and requests have to wait
// for it. The class does no I/O.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"
#include "common/reactor/fastest_time.h"

namespace ringhold::limits {

// The most writes of the log in flight (--log-writes). A fourth gained nothing in the benchmark of programs.
inline constexpr std::size_t kLogWritesMax = 3;

}  // namespace ringhold::limits

namespace ringhold::raft_io {

class WritePace {
 public:
  void record_write(MonoTime began, MonoTime now) {
    fastest_write_.record(began, now);
    ++writes_;
  }
  // Must be called when entries arrive while a write is in flight.
  void record_contention(MonoTime now) { contended_until_ = now + kContentionTime; }
  bool should_overlap(MonoTime now) const {
    return now < contended_until_ && writes_ >= kWritesMin && fastest_write_.get() >= limits::kSlowCommitTime;
  }

 private:
  static constexpr std::chrono::milliseconds kContentionTime{100};
  // The first writes after a start say little about the disk.
  static constexpr std::size_t kWritesMin = 32;

  FastestTime fastest_write_;
  std::size_t writes_ = 0;
  MonoTime contended_until_{};
};

}  // namespace ringhold::raft_io
