// LinkGathering: decides how long commands wait in the output buffers of links to other servers, so that more
// commands can be sent in the same write.
//
// A write to a link wakes up a server, which costs more than executing several commands. So a loop with
// several active clients first reads all input that is ready. The loop never sleeps while commands wait. The
// class does no I/O, and is a part of the StreamHub.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class LinkGathering {
 public:
  void record_read() {
    ++reads_since_send_;
    flushes_since_read_ = 0;
  }
  // Call this at each flush while commands are waiting. Returns true to keep waiting, or false to send them
  // now.
  bool keeps_waiting(MonoTime turn_began, MonoTime now) {
    // A single client causes two reads: its last reply and its next command.
    constexpr std::uint64_t kReadsOfOneClient = 2;
    constexpr int kFlushesPerPoll = 2;  // A loop flushes before and after it polls.
    if (!waiting_since_) waiting_since_ = turn_began;
    if (reads_since_send_ > kReadsOfOneClient && flushes_since_read_++ < kFlushesPerPoll &&
        now - *waiting_since_ < limits::kLinkGatherTimeMax)
      return true;
    reads_since_send_ = 0;
    waiting_since_.reset();
    return false;
  }

 private:
  std::uint64_t reads_since_send_ = 0;  // The number of reads since commands were last sent.
  int flushes_since_read_ = 0;          // The number of flushes since the last read.
  std::optional<MonoTime> waiting_since_;
};

}  // namespace ringhold
