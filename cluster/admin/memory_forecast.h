// The memory forecast estimates which data moves, and how full each shard is when all slot migrations have
// ended. It is a pure function of topologies and the shards' reports. `cluster plan`, `cluster balance` and
// `status` use it. README.md describes the model.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// An unsharded database or a large slot. Weights cannot split such a unit between shards.
struct LargeUnit {
  std::uint32_t unit = 0;  // See slot.h.
  std::uint64_t bytes = 0;
};

struct ShardForecast {
  std::string name;
  std::uint32_t weight = 1;
  bool leaves = false;
  bool is_new = false;  // For a new shard, `room` and `evicts` are copied from the smallest running shard.
  bool evicts = false;
  std::uint64_t room = 0;                  // The memory limit, or 0 if there is none or it is unknown.
  std::optional<std::uint64_t> bytes_now;  // Nullopt if the shard has not reported.
  // True if the shard's release does not report large slots, so that all its slots count as equal.
  bool is_averaged = false;
  // The remaining fields describe the shard after the migrations.
  std::uint32_t slots = 0;
  double bytes = 0;
  bool receives = false;     // True if keys move to this shard.
  std::uint64_t quotas = 0;  // The sum of the quotas of the tenants' databases.
  // The memory that is available for ordinary slots. Negative if the other data alone does not fit.
  double spare = 0;
  // The shard's largest unit. A tenant's database counts with its quota if the quota is reserved.
  LargeUnit largest;
};

struct MemoryForecast {
  std::vector<ShardForecast> shards;  // In the order of the topology.
  std::vector<MoveStatus> moves;
  TenantTable tenants;
  double large_slot_bytes = 0;

  // Returns the size that database 0 can reach before the first shard is full, assuming that new keys are
  // spread over all slots.
  double capacity() const;
  // Returns true if every shard that receives keys has room for them.
  bool fits() const;
};

// Rounds to the nearest non-negative integer.
std::uint64_t round_estimate(double estimate);

// `shards` holds the reports of the shards of `running`, in the same order. `next` is either `running` or an
// edited version of it.
MemoryForecast forecast_memory(const Topology& running, const std::vector<ShardStatus>& shards,
                               const Topology& next);

}  // namespace ringhold
