// TrialBudget limits the work that is wasted on failed trials. A trial runs a write to see whether it changes
// nothing (see IdleWrites). A failed trial costs several times as much as a write, so each kind of command
// has a credit. A failure reduces the credit, and a success restores some of it. If the credit is used up,
// the next trial is allowed after kPeriod.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "common/reactor/clock.h"

namespace ringhold {

class TrialBudget {
 public:
  static constexpr std::chrono::milliseconds kPeriod{250};
  // One failure costs about as much work as this many successes save.
  static constexpr int kFailureCost = 8;
  static constexpr int kFirstCredit = 4 * kFailureCost;
  static constexpr int kCreditMax = 16 * kFailureCost;

  bool allows(MonoTime now) const { return credit_ >= kFailureCost || now >= next_trial_at_; }
  void record_success() { credit_ = std::min(std::max(credit_, kFailureCost) + 1, kCreditMax); }
  void record_failure(MonoTime now) {
    credit_ = std::max(credit_ - kFailureCost, 0);
    next_trial_at_ = now + kPeriod;
  }

 private:
  int credit_ = kFirstCredit;
  MonoTime next_trial_at_{};
};

}  // namespace ringhold
