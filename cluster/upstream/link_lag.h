// LinkLag: finds out whether replies are late because one connection is slow, or full of other replies and
// messages. Pure; a part of its PeerLink.
//
// A connection keeps its order, so a pong arrives after everything that the server has written before it.
// That gives the wait for a slow link an end: once some pings in a row have been answered, the reply to an
// earlier request is not on the link. A pong that the server sends unasked only ends the wait sooner.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class LinkLag {
 public:
  void record_ping() { ++unanswered_pings_; }
  void record_pong(MonoTime now) {
    if (unanswered_pings_ == 0) return;
    --unanswered_pings_;
    if (--pongs_left_in_round_ > 0) return;
    std::shift_left(rounds_began_.begin(), rounds_began_.end(), 1);
    rounds_began_.back() = now;
    pongs_left_in_round_ = unanswered_pings_ + 1;
  }
  // Bytes of a reply or of a message have arrived.
  void record_data(MonoTime now) {
    if (!receiving_since_) receiving_since_ = now;
    if (now - *receiving_since_ >= kSlowFrameTime || unanswered_pings_ > 1) lagged_at_ = now;
  }
  // The server says that it is busy, while requests wait to be sent.
  void record_slow_upload(MonoTime now) {
    if (unanswered_pings_ > 1) lagged_at_ = now;
  }
  // No reply or message is left incomplete.
  void record_pause() { receiving_since_.reset(); }

  // When data last moved after it had had to queue.
  MonoTime lagged_at() const { return lagged_at_; }
  bool is_lagging(MonoTime now) const { return now < lagged_at_ + limits::kTransferPatience; }
  // Whether the reply to a request that was sent at that time may still be queued on the link.
  bool may_hold_reply(MonoTime sent_at) const { return sent_at >= rounds_began_.front(); }
  // The longest that the next pong can have been on its way.
  std::chrono::milliseconds pong_delay_max() const { return unanswered_pings_ * limits::kPingInterval; }

 private:
  // On a fast link, frames are incomplete for a much shorter time.
  static constexpr std::chrono::milliseconds kSlowFrameTime{100};

  std::uint32_t unanswered_pings_ = 0;
  // A round ends with the pong to a ping that was sent within it. After the first round the server has read a
  // request, the second leaves time for its commit, and after the third its reply has arrived.
  std::array<MonoTime, 4> rounds_began_{MonoTime::min(), MonoTime::min(), MonoTime::min(), MonoTime::min()};
  std::uint32_t pongs_left_in_round_ = 1;
  std::optional<MonoTime> receiving_since_;
  MonoTime lagged_at_ = MonoTime::min();
};

}  // namespace ringhold
