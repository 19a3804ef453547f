// The weights that fill the shards evenly, for `ringhold cluster balance`. Pure; README.md has the rules.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "cluster/admin/memory_forecast.h"

namespace ringhold {

// The largest weight of a balanced list.
inline constexpr std::uint32_t kBalancedWeightMax = 100;
// Weights change only if database 0 can then be this many times as large.
inline constexpr double kBalanceGainMin = 1.1;
// How often the weights are corrected because a large slot would move.
inline constexpr int kBalanceCorrectionsMax = 8;

// 1, which would leave the shard almost empty in a balanced list: there it is the largest weight.
std::uint32_t weight_of_added_shard(const std::vector<ShardSpec>& specs);

// An error if the reports, which are in the order of `running`, are no basis for a balance.
Result<void> check_balanceable(const Topology& running, const std::vector<ShardStatus>& shards);

// Whether other weights would gain enough if no large slot moved. Precondition: all shards have limits.
bool may_gain_by_weights(const MemoryForecast& forecast);

struct Balance {
  ServersFile file;
  MemoryForecast forecast;  // for `file`
  double capacity_before = 0;
  bool has_new_weights = false;
};

// Tries one list of weights per step, because placing the slots of many shards takes tens of milliseconds.
class WeightSearch {
 public:
  using Forecaster = std::function<Result<MemoryForecast>(const ServersFile&)>;
  // `file` is in the long form.
  WeightSearch(ServersFile file, Forecaster forecaster);

  // Errors are those of the forecaster. Precondition: !is_done().
  Result<void> step();
  bool is_done() const { return is_done_; }
  // The best list so far; the given one unless another gains enough.
  const Balance& best() const { return best_; }

 private:
  void judge(const MemoryForecast& forecast);
  void correct_weights(const MemoryForecast& forecast);

  ServersFile candidate_;
  Forecaster forecaster_;
  Balance best_;
  double capacity_to_beat_ = 0;
  std::vector<double> spares_;  // from which the candidate's weights come
  int steps_ = 0;
  bool is_done_ = false;
};

}  // namespace ringhold
