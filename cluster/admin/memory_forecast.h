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
  std::uint32_t unit = 0;  // The number of the slot or unsharded database, as slot.h numbers them.
  std::uint64_t bytes = 0;
};

struct ShardForecast {
  std::string name;
  std::uint32_t weight = 1;
  // True if the shard is being removed from the cluster.
  bool leaves = false;
  // For a new shard, `memory_limit` and `evicts` are copied from the smallest running shard.
  bool is_new = false;
  // True if the shard evicts keys when it is full.
  bool evicts = false;
  std::uint64_t memory_limit = 0;  // In bytes, or 0 if there is no limit or it is unknown.
  // The memory that the shard's keys use now, or nullopt if the shard has not reported it.
  std::optional<std::uint64_t> bytes_now;
  // The remaining fields describe the shard after the migrations.
  std::uint32_t slots = 0;
  double bytes = 0;
  bool receives = false;     // True if keys move to this shard.
  std::uint64_t quotas = 0;  // The sum of the quotas of the tenants' databases.
  // The bytes of memory that are left for slots of ordinary size. The number is negative if the shard's
  // unsharded databases and large slots alone exceed the memory limit.
  double spare_bytes = 0;
  // The shard's largest slot or unsharded database. A tenant's database counts with its quota if the forecast
  // reserves memory for that quota.
  LargeUnit largest;
};

struct MemoryForecast {
  std::vector<ShardForecast> shards;  // In the order of the topology.
  std::vector<MoveStatus> moves;
  TenantTable tenants;
  // The total size of the slots that the shards have reported individually because they are large.
  double large_slot_bytes = 0;
  // If the edit spreads database 0 although scripts use undeclared keys there, the name of its present shard.
  std::string shard_with_undeclared_keys;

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
