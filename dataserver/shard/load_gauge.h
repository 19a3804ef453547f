// LoadGauge: whether clients keep this server or its leader so busy that they would notice bursts of other
// work.
#pragma once

#include <cstdint>
#include <utility>

#include "common/process/stats.h"
#include "dataserver/store/store.h"

namespace ringhold {

class LoadGauge {
 public:
  LoadGauge(const ServerStats& stats, const Store& store) : stats_(stats), store_(store) {}

  // Call it every limits::kHousekeepingInterval. A follower has no commands, so changes of keys count, too.
  void sample() {
    constexpr std::uint64_t kLoadMin = 100;  // 1,000 a second
    const std::uint64_t work = client_commands() + store_.changes();
    is_high_ = work >= std::exchange(work_seen_, work) + kLoadMin;
  }
  bool is_high() const { return is_high_; }
  std::uint64_t client_commands() const { return stats_.traffic().client_commands(); }

 private:
  const ServerStats& stats_;
  const Store& store_;
  std::uint64_t work_seen_ = 0;
  bool is_high_ = false;
};

}  // namespace ringhold
