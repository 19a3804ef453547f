// The forecast of memory: what moves, and how full each shard is once all moves have ended. A pure function
// of topologies and reports, for `cluster plan`, `cluster balance` and `status`. README.md has the model.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// A whole database or a large slot: weights cannot split it.
struct LargeUnit {
  std::uint32_t unit = 0;  // see slot.h
  std::uint64_t bytes = 0;
};

struct ShardForecast {
  std::string name;
  std::uint32_t weight = 1;
  bool leaves = false;
  bool is_new = false;  // then `room` and `evicts` are those of the smallest running shard
  bool evicts = false;
  std::uint64_t room = 0;                  // 0: no limit, or not known
  std::optional<std::uint64_t> bytes_now;  // nullopt: the shard has not reported
  bool is_averaged = false;                // its release does not report large slots
  // The rest describes the shard after the moves.
  std::uint32_t slots = 0;
  double bytes = 0;
  bool receives = false;     // keys move to it
  std::uint64_t quotas = 0;  // of its tenants' databases
  double spare = 0;          // the room for ordinary slots; negative if the rest does not fit
  LargeUnit largest;         // a tenant's database counts by its quota where that is reserved
};

struct MemoryForecast {
  std::vector<ShardForecast> shards;  // in the topology's order
  std::vector<MoveStatus> moves;
  TenantTable tenants;
  double large_slot_bytes = 0;

  // The bytes that database 0 can have before the first shard is full, if new keys spread over all slots.
  double capacity() const;
  // Whether every shard that receives keys has room for them.
  bool fits() const;
};

// To the nearest whole number, and at least 0.
std::uint64_t round_estimate(double estimate);

// `shards` are the reports for `running`, in its order. `next` is `running`, or an edit of it.
MemoryForecast forecast_memory(const Topology& running, const std::vector<ShardStatus>& shards,
                               const Topology& next);

}  // namespace ringhold
