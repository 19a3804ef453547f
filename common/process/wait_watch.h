// WaitWatch: the long waits of a process. It logs each when it becomes long and when it ends, and has them
// for `ringhold status`, INFO and the metrics.
//
// One per process; thread-safe. Each loop gives it the result of its WaitReport at every tick.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/long_wait.h"
#include "common/base/metrics_writer.h"
#include "common/reactor/clock.h"

namespace ringhold {

class WaitWatch {
 public:
  // Replaces the waits of the loop with that number.
  void update(std::size_t loop, MonoTime now, std::vector<LongWait> waits);

  // One per name, the longest first.
  std::vector<LongWait> waits() const;
  void add_info(std::vector<std::pair<std::string, std::string>>& fields) const;
  void write_metrics(MetricsWriter& out) const;

 private:
  // The history of one wait name, kept from its first long wait on.
  struct History {
    std::optional<std::chrono::milliseconds> waited;  // nullopt: no wait of this name is long now
    bool is_logged = false;                           // the present one
    std::optional<MonoTime> logged_at;
    std::uint64_t unlogged = 0;  // waits that have ended since then without a line
  };

  void record(const LongWait& wait, MonoTime now);
  void record_ends();

  mutable std::mutex mutex_;
  std::vector<std::vector<LongWait>> by_loop_;
  std::vector<LongWait> waits_;  // of all loops
  std::map<std::string, History> histories_;
  std::uint64_t total_ = 0;
};

}  // namespace ringhold
