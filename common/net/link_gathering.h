// LinkGathering: decides for how long commands wait in the output of links, so that more can join them.
//
// A write to a link wakes a server, which costs more than several commands do. So a loop with several active
// clients first reads all input that is ready. It never sleeps meanwhile. Pure; a part of the StreamHub.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class LinkGathering {
 public:
  void record_read() {
    ++reads_;
    quiet_flushes_ = 0;
  }
  // Call it at each flush while commands wait. False: send them now.
  bool goes_on(MonoTime turn_began, MonoTime now) {
    constexpr std::uint64_t kReadsOfOneClient = 2;  // its last reply, and its next command
    constexpr int kFlushesPerPoll = 2;              // a loop flushes before and after it polls
    if (!since_) since_ = turn_began;
    if (reads_ > kReadsOfOneClient && quiet_flushes_++ < kFlushesPerPoll &&
        now - *since_ < limits::kLinkGatherTimeMax)
      return true;
    reads_ = 0;
    since_.reset();
    return false;
  }

 private:
  std::uint64_t reads_ = 0;  // since commands were last sent
  int quiet_flushes_ = 0;    // since the last read
  std::optional<MonoTime> since_;
};

}  // namespace ringhold
