// The final look at the target of a restore or import. It comes after the shards have acknowledged all keys,
// and before the job ends. Whatever has happened meanwhile, a command succeeds only if this look finds its
// keys.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "transfer/load/fit_check.h"

namespace ringhold::transfer {

// What a load has sent.
struct Delivery {
  const Selection& selection;
  const Contents& contents;
  const Target& before;  // The target when `contents` was counted.
  MonoTime counted_at{};
  // Passes the source's records to a sink once more.
  std::function<Result<void>(RecordSink&)> read;
  UnixMs deadlines_later_by = 0;
  bool may_repeat_keys = false;  // If true, `contents` may count a key twice.
  // For a merge, the result of count_evictions() before the first key was sent.
  std::optional<std::uint64_t> evictions = {};
};

// Returns the number of keys that the cluster has evicted, or nullopt if no shard has a --max-memory or the number
// is not known.
std::optional<std::uint64_t> count_evictions(Cluster& cluster, const Target& target);

// Returns the number of keys of `delivery` that the shards lack. Keys that may have expired are not counted.
Result<std::uint64_t> count_missing_keys(Cluster& cluster, const Target& now, const Delivery& delivery);

// Returns an error if the shards lack keys of `delivery`. `now` is the target with the job still open.
// Databases that are closed to clients are counted. The keys of a merge are looked up, but only if a shard is
// full enough to evict, because clients may have deleted any of them. Other keys that were evicted meanwhile are an error too.
Result<void> check_delivered(Cluster& cluster, const Target& now, const LoadSpec& job,
                             const Delivery& delivery);

// Returns an error if a shard holds more than its --max-memory in the closed databases of `job` and beside
// them. It would evict keys or refuse writes as soon as the job has ended.
Result<void> check_can_serve(const Target& now, const LoadSpec& job);

}  // namespace ringhold::transfer
