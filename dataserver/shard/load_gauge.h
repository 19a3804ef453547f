// LoadGauge measures whether this server or its leader is so busy that clients would notice bursts of
// background work.
#pragma once

#include <cstdint>
#include <utility>

#include "common/process/stats.h"
#include "dataserver/store/store.h"

namespace ringhold {

class LoadGauge {
 public:
  LoadGauge(const ServerStats& stats, const Store& store) : stats_(stats), store_(store) {}

  // Must be called every limits::kHousekeepingInterval. A follower receives no commands from clients, so
  // changes of keys count as load, too.
  void sample() {
    constexpr std::uint64_t kLoadMin = 100;  // This is 1,000 commands or changes a second.
    const std::uint64_t work = client_commands() + store_.changes();
    is_high_ = work >= std::exchange(work_at_last_sample_, work) + kLoadMin;
  }
  // Returns true if the load was high between the last two samples.
  bool is_high() const { return is_high_; }
  std::uint64_t client_commands() const { return stats_.traffic().client_commands(); }

 private:
  const ServerStats& stats_;
  const Store& store_;
  // The total number of client commands and key changes at the last sample.
  std::uint64_t work_at_last_sample_ = 0;
  bool is_high_ = false;
};

}  // namespace ringhold
