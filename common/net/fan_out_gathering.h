// FanOutGathering: decides whether a message for many subscribers waits for the commands that are just being
// sent to other servers, since these may publish further messages.
//
// Each subscriber costs a write, however many messages it has. Clients that publish at the same time tend to
// form two groups: one group's commands leave while the other's messages are written. That doubles the writes,
// and one short wait makes one group of them. Replies wait with the messages, and leave in the same flush. The
// loop never sleeps meanwhile. The class does no I/O, and is a part of the StreamHub.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class FanOutGathering {
 public:
  // A message has been added to a stream that had nothing to flush.
  void record_subscriber() { ++subscribers_; }
  void record_link_read() { is_answered_ = true; }
  bool has_subscribers() const { return subscribers_ > 0; }
  bool is_large() const { return subscribers_ >= kSubscribersMin; }
  // Call this at each flush while has_subscribers(). `has_commands` says whether commands are waiting for a link, or leave
  // with this flush. Returns true to keep the output for clients waiting, or false to send it now.
  bool keeps_waiting(bool has_commands, MonoTime now) {
    // This is a fraction of the time of a write, so a wait in vain costs little.
    constexpr std::chrono::microseconds kWaitPerSubscriber{3};
    if (!deadline_ && has_commands && is_large()) {
      deadline_ = now + std::min(kWaitPerSubscriber * subscribers_, limits::kLinkGatherTimeMax);
      is_answered_ = false;
    }
    if (deadline_ && !is_answered_ && now < *deadline_) return true;
    subscribers_ = 0;
    deadline_.reset();
    return false;
  }

 private:
  static constexpr std::int64_t kSubscribersMin = 32;

  std::int64_t subscribers_ = 0;  // The number of streams whose messages are waiting.
  std::optional<MonoTime> deadline_;
  bool is_answered_ = false;  // True if a link has been read since the wait began.
};

}  // namespace ringhold
