// LinkLag detects that replies are late because their connection is slow, or is full of other replies and
// messages. It is pure, and part of a PeerLink.
//
// A connection preserves order, so a pong arrives after everything that the server wrote before it. This
// bounds the wait for a slow link: once several consecutive pings have been answered, the reply to an earlier
// request cannot still be on the link. An unsolicited pong from the server only ends the wait sooner.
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
    std::shift_left(round_start_times_.begin(), round_start_times_.end(), 1);
    round_start_times_.back() = now;
    pongs_left_in_round_ = unanswered_pings_ + 1;
  }
  // Called when bytes of a reply or a message have arrived.
  void record_data(MonoTime now) {
    if (!receiving_since_) receiving_since_ = now;
    if (now - *receiving_since_ >= kSlowFrameTime || unanswered_pings_ > 1) lagged_at_ = now;
  }
  // Called when the server reports that it is busy while requests are waiting to be sent.
  void record_slow_upload(MonoTime now) {
    if (unanswered_pings_ > 1) lagged_at_ = now;
  }
  // Called when no partly received reply or message remains.
  void record_pause() { receiving_since_.reset(); }

  // Returns when the link was last found to be congested, or MonoTime::min() if it never was.
  MonoTime lagged_at() const { return lagged_at_; }
  bool is_lagging(MonoTime now) const { return now < lagged_at_ + limits::kTransferPatience; }
  // Returns true if the reply to a request that was sent at `sent_at` may still be queued on the link.
  bool may_hold_reply(MonoTime sent_at) const { return sent_at >= round_start_times_.front(); }
  // Returns an upper bound on how long the next pong has been on its way.
  std::chrono::milliseconds pong_delay_max() const { return unanswered_pings_ * limits::kPingInterval; }

 private:
  // On a fast link, a frame arrives completely in much less time than this.
  static constexpr std::chrono::milliseconds kSlowFrameTime{100};

  std::uint32_t unanswered_pings_ = 0;
  // The start times of the last four ping rounds, oldest first. A round ends with the pong to a ping that was
  // sent during that round. After the first round, the server has read a request. The second round leaves
  // time for the commit. After the third round, the reply has arrived.
  std::array<MonoTime, 4> round_start_times_{MonoTime::min(), MonoTime::min(), MonoTime::min(),
                                             MonoTime::min()};
  // The number of pongs that must still arrive to end the current round of pings.
  std::uint32_t pongs_left_in_round_ = 1;
  // When the first bytes of the incomplete reply or message arrived, or nullopt if there is none.
  std::optional<MonoTime> receiving_since_;
  MonoTime lagged_at_ = MonoTime::min();
};

}  // namespace ringhold
