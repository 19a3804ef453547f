#include "dataserver/replica/batch_pace.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

void BatchPace::record_commit(MonoTime proposed_at, MonoTime now) {
  constexpr std::chrono::seconds kPeriod{5};
  if (now >= period_ends_at_) {
    previous_fastest_commit_ = std::exchange(fastest_commit_, MonoTime::duration::max());
    period_ends_at_ = now + kPeriod;
  }
  fastest_commit_ = std::min(fastest_commit_, now - proposed_at);
}

std::optional<MonoTime::duration> BatchPace::slow_commit_time() const {
  const auto quickest = std::min(fastest_commit_, previous_fastest_commit_);
  if (quickest < limits::kSlowCommitTime || quickest == MonoTime::duration::max()) return std::nullopt;
  return quickest;
}

void BatchPace::record_script(MonoTime now) {
  constexpr int kCommits = 8;
  if (const auto quickest = slow_commit_time()) expects_script_until_ = now + kCommits * *quickest;
}

bool BatchPace::may_overlap(std::size_t in_flight, MonoTime::duration age) const {
  constexpr auto kMost = static_cast<int>(limits::kBatchesInFlightMax);
  const auto quickest = slow_commit_time();
  if (!quickest) return false;
  // Half of the allowed batches may start at once. The other half is spread over the duration of a commit, so
  // that a burst does not use them all up.
  return in_flight < kMost / 2 || (in_flight < kMost && age >= *quickest / (kMost / 2));
}

}  // namespace ringhold
