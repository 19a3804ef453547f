// WaitWatch: tracks the long waits of a process. It logs each wait when it becomes long and when it ends, and
// provides the waits to `ringhold status`, INFO and the metrics.
//
// A process has one instance, which is thread-safe. At every tick, each loop passes it the result of its
// WaitReport.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/metrics_writer.h"
#include "common/reactor/clock.h"
#include "common/reactor/long_wait.h"

namespace ringhold {

class WaitWatch {
 public:
  // Replaces the waits of the loop with that number.
  void update(std::size_t loop, MonoTime now, std::vector<LongWait> waits);

  // Returns one wait for each name, longest first.
  std::vector<LongWait> waits() const;
  void add_info(std::vector<std::pair<std::string, std::string>>& fields) const;
  void write_metrics(MetricsWriter& out) const;

 private:
  // The state of all waits with one name. It is created when the first of these waits becomes long.
  struct History {
    // The duration so far, or nullopt if no wait with this name is currently long.
    std::optional<std::chrono::milliseconds> waited;
    bool is_logged = false;  // True if the current wait has been logged.
    std::optional<MonoTime> logged_at;
    std::uint64_t unlogged_waits =
        0;  // The number of waits since `logged_at` that ended without being logged.
  };

  void record(const LongWait& wait, MonoTime now);
  void record_ends();

  mutable std::mutex mutex_;
  std::vector<std::vector<LongWait>> waits_by_loop_;
  std::vector<LongWait> waits_;  // The merged waits of all loops.
  std::map<std::string, History> histories_;
  std::uint64_t long_wait_count_ = 0;
};

}  // namespace ringhold
