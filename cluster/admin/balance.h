// Pure functions that compute the shard weights which fill all shards evenly, for `ringhold cluster balance`.
// README.md has the rules.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "cluster/admin/memory_forecast.h"

namespace ringhold {

// The weight that balancing gives to the shard with the most spare memory.
inline constexpr std::uint32_t kBalancedWeightMax = 100;
// The weights are changed only if that raises the capacity of database 0 by at least this factor.
inline constexpr double kBalanceGainMin = 1.1;
// The maximum number of times that the search corrects the weights because a large slot would move.
inline constexpr int kBalanceCorrectionsMax = 8;

// Returns the default weight for a new shard, which is normally 1. If the shards have been balanced, it is
// kBalancedWeightMax, because a weight of 1 would leave the new shard almost empty.
std::uint32_t weight_of_added_shard(const std::vector<ShardSpec>& specs);

// Returns an error if the cluster cannot be balanced now, for example because slots are moving or a shard has
// not reported its memory. `shards` is in the order of `running`.
Result<void> check_balanceable(const Topology& running, const std::vector<ShardStatus>& shards);

// Returns true if other weights would gain enough capacity, assuming that no large slot moves. Precondition:
// all shards have memory limits.
bool may_gain_by_weights(const MemoryForecast& forecast);

// A servers.json with the best weights that a WeightSearch has found.
struct Balance {
  ServersFile file;
  MemoryForecast forecast;  // The forecast for `file`.
  // MemoryForecast::capacity() with the original weights.
  double capacity_before = 0;
  bool has_new_weights = false;
};

// Searches for the best weights. Each step tries only one list of weights, because placing the slots of many
// shards takes tens of milliseconds.
class WeightSearch {
 public:
  using Forecaster = std::function<Result<MemoryForecast>(const ServersFile&)>;
  // `file` must be in the long form of servers.json.
  WeightSearch(ServersFile file, Forecaster forecaster);

  // Passes on any error of the forecaster. Precondition: !is_done().
  Result<void> step();
  bool is_done() const { return is_done_; }
  // Returns the best weights so far. These are the original weights, unless other weights gain enough
  // capacity.
  const Balance& best() const { return best_; }

 private:
  void keep_candidate_if_best(const MemoryForecast& forecast);
  void correct_weights(const MemoryForecast& forecast);

  ServersFile candidate_;
  Forecaster forecaster_;
  Balance best_;
  double capacity_to_beat_ = 0;
  // The spare memory of each shard, from which the candidate's weights were computed.
  std::vector<double> spare_bytes_;
  int steps_done_ = 0;
  bool is_done_ = false;
};

}  // namespace ringhold
