// TrafficHistory: the rates and latencies of the last hour, which fill the dashboard's charts when the page
// opens.
//
// Proxy owns it. The control loop adds samples and the workers read them, so it is thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "common/process/stats.h"
#include "common/reactor/address.h"

namespace ringhold {

struct ShardCounters {
  Address leader;
  MonoTime reported_at{};  // The time at which the leader reported `commands`.
  std::uint64_t commands = 0;
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  LatencyBuckets latency{};  // The latency that this proxy has measured.
};

class TrafficHistory {
 public:
  using Shards = std::map<std::string, ShardCounters>;

  // Adds a sample of what has happened since the last call. `stats` is the sum over all workers.
  void add(MonoTime now, const ServerStats& stats, Shards shards);
  // Returns the samples, oldest first. Latencies are in seconds, rates are per second, and unknown values are
  // null:
  // [{"age_ms", "p50", "p99", "received", "sent", "shards": [[name, ops, hits, misses, p50, p99], ...]}, ...]
  std::string json(MonoTime now) const;

 private:
  // The counters' totals at one point in time. They exclude monitoring commands.
  struct Counters {
    MonoTime at;
    std::uint64_t received = 0;
    std::uint64_t sent = 0;
    LatencyHistogram latency;
    Shards shards;
  };
  struct Sample {
    MonoTime at;
    // The sample's values, already formatted as JSON, so that a reply only has to copy them.
    std::string fields;
  };
  static std::string fields_between(const Counters& before, const Counters& after);

  mutable std::mutex mutex_;
  std::optional<Counters> last_counters_;
  std::deque<Sample> samples_;
  std::size_t sample_bytes_ = 0;
};

}  // namespace ringhold
