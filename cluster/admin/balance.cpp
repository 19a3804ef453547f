#include "cluster/admin/balance.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "common/base/bug.h"

namespace ringhold {

namespace {

// Returns ShardForecast::spare_bytes for each shard that is not leaving the cluster, in the order of the
// forecast.
std::vector<double> spare_bytes_by_shard(const MemoryForecast& forecast) {
  std::vector<double> spares;
  for (const ShardForecast& shard : forecast.shards) {
    if (!shard.leaves) spares.push_back(shard.spare_bytes);
  }
  return spares;
}

// Returns weights that are proportional to the shards' spare memory. The weights are rounded down, because a
// shard with weight 2 instead of 1.5 would be full long before the others.
std::vector<std::uint32_t> weights_for_spares(const std::vector<double>& spares) {
  constexpr double kScale = kBalancedWeightMax + 0.5;
  const double largest = std::max(std::ranges::max(spares), 1.0);
  std::vector<std::uint32_t> weights(spares.size());
  for (std::size_t i = 0; i < spares.size(); ++i)
    weights[i] = static_cast<std::uint32_t>(std::max(spares[i] / largest * kScale, 1.0));
  return weights;
}

}  // namespace

std::uint32_t weight_of_added_shard(const std::vector<ShardSpec>& specs) {
  std::uint32_t largest = 1;
  for (const ShardSpec& spec : specs) largest = std::max(largest, spec.weight);
  return largest == kBalancedWeightMax ? largest : 1;
}

Result<void> check_balanceable(const Topology& running, const std::vector<ShardStatus>& shards) {
  if (running.slots_to_move() > 0 && !broken("balance-during-move"))
    return Error{"slots are moving: try again when `ringhold status` shows that they have arrived"};
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const ShardStatus& shard = shards[i];
    if (shard.leaves) continue;
    if (!shard.keys || !shard.memory.is_current)
      return Error{fmt::format("shard {} has not reported its memory: see `ringhold status`, and try again",
                               shard.name)};
    if (!shard.jobs.empty())
      return Error{fmt::format("`{}` has not ended: finish it, or give it up", shard.jobs.front().title)};
    if (shard.memory.room == 0)
      return Error{fmt::format("shard {} has no memory limit: give its servers --max-memory", shard.name)};
    if (running.shards[i].is_durable() != running.find_shard(running.authority)->is_durable())
      return Error{"the cluster has both caches and durable shards, whose keys cannot move to caches"};
  }
  return {};
}

bool may_gain_by_weights(const MemoryForecast& forecast) {
  const std::vector<double> spares = spare_bytes_by_shard(forecast);
  const std::vector<std::uint32_t> weights = weights_for_spares(spares);
  double per_weight = std::numeric_limits<double>::max();
  for (std::size_t i = 0; i < spares.size(); ++i) per_weight = std::min(per_weight, spares[i] / weights[i]);
  const double ordinary = per_weight * std::accumulate(weights.begin(), weights.end(), 0.0);
  return ordinary > 0 && forecast.large_slot_bytes + ordinary > forecast.capacity() * kBalanceGainMin;
}

WeightSearch::WeightSearch(ServersFile file, Forecaster forecaster)
    : candidate_(std::move(file)), forecaster_(std::move(forecaster)) {}

Result<void> WeightSearch::step() {
  const Result<MemoryForecast> forecast = forecaster_(candidate_);
  if (!forecast) return forecast.error();
  keep_candidate_if_best(*forecast);
  const std::vector<ShardSpec> tried = candidate_.servers;
  correct_weights(*forecast);
  is_done_ = candidate_.servers == tried || steps_done_ > kBalanceCorrectionsMax;
  ++steps_done_;
  return {};
}

void WeightSearch::keep_candidate_if_best(const MemoryForecast& forecast) {
  const double capacity = forecast.capacity();
  if (steps_done_ == 0) {
    best_ = {candidate_, forecast, capacity, false};
    capacity_to_beat_ = forecast.fits() ? capacity * kBalanceGainMin : 0;
  } else if (forecast.fits() && capacity > capacity_to_beat_) {
    best_ = {candidate_, forecast, best_.capacity_before, true};
    capacity_to_beat_ = capacity;
  }
}

// Computes the next candidate's weights from the forecast. A large slot may move back and forth between two
// shards with each correction. So later corrections get smaller, and converge on the weights at which the
// slot changes its shard.
void WeightSearch::correct_weights(const MemoryForecast& forecast) {
  const std::vector<double> spares = spare_bytes_by_shard(forecast);
  spare_bytes_.resize(spares.size());
  for (std::size_t i = 0; i < spares.size(); ++i)
    spare_bytes_[i] += (spares[i] - spare_bytes_[i]) / std::max(steps_done_, 1);
  const std::vector<std::uint32_t> weights = weights_for_spares(spare_bytes_);
  for (std::size_t i = 0; i < weights.size(); ++i) candidate_.servers[i].weight = weights[i];
}

}  // namespace ringhold
