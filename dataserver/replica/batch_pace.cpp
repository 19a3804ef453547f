#include "dataserver/replica/batch_pace.h"

#include <algorithm>

#include "common/base/limits.h"

namespace ringhold {

bool BatchPace::are_commits_slow() const {
  return fastest_commit_.get() >= limits::kSlowCommitTime;
}

void BatchPace::record_script(MonoTime now) {
  constexpr int kCommits = 8;
  if (are_commits_slow()) expects_script_until_ = now + kCommits * fastest_commit_.get();
}

// As many batches may start at once as the log has writes in flight. Further ones would only wait for the disk, and
// cost CPU time. They help if the network is slow, so they are spread over the duration of a long commit.
bool BatchPace::may_overlap(std::size_t in_flight, MonoTime::duration age) const {
  constexpr std::size_t kAtOnce = 3;
  constexpr std::chrono::milliseconds kDistanceMin{2};
  constexpr auto kSpread = static_cast<int>(limits::kBatchesInFlightMax - kAtOnce);
  const auto distance = std::max<MonoTime::duration>(kDistanceMin, fastest_commit_.get() / kSpread);
  return are_commits_slow() &&
         (in_flight < kAtOnce || (in_flight < limits::kBatchesInFlightMax && age >= distance));
}

}  // namespace ringhold
