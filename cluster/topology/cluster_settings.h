// ClusterSettings: the values of CONFIG SET that belong to the cluster. They are a field of the topology; the
// rules are in cluster/users/README.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/eviction_policy.h"
#include "common/base/result.h"
#include "common/base/setting_values.h"

namespace ringhold {

struct Topology;

// The longest encoded settings. Two values for each of limits::kShardsMax shards need less than half of this.
inline constexpr std::size_t kSettingsBytesMax = std::size_t{1} << 20U;

struct ClusterSettings {
  std::uint64_t change = 0;  // It rises with each change, and is 0 if nothing was ever set.
  SettingValues values = {};
  // The memory settings of single shards, by the shard's name. They override `values`.
  std::map<std::string, SettingValues, std::less<>> of_shards = {};
  // The maxmemory in `values` is a total. These are the number of shards among which it was divided, and the
  // fewest shards that the cluster has had since then.
  std::uint32_t memory_shards = 1;
  std::uint32_t fewest_shards = 1;

  bool empty() const { return change == 0; }
  bool operator==(const ClusterSettings&) const = default;

  // Returns the values for a server of that shard, in which maxmemory is the server's own limit. After shards
  // were removed, the others share their part of the total, but only up to `machine_bytes` (0: no limit).
  SettingValues of_shard(std::string_view shard, std::uint64_t machine_bytes) const;

  std::string encode() const;
  // Parameters of later releases are kept. The memory settings in the result are valid.
  static Result<ClusterSettings> decode(std::string_view text);
};

struct SettingsChange {
  SettingValues values;
  // The shard that the memory settings are for. If it is empty, they are for all shards.
  std::string shard = {};
  bool keeps_set_values = false;  // If true, a parameter that has a value already stays as it is.
};

// Returns the topology's settings after the change. They are equal to the present ones if it changes nothing.
ClusterSettings changed_settings(const Topology& topology, const SettingsChange& change);
// Adapts the settings of `next` to its shards, which were those of `before`.
void fit_settings_to_shards(Topology& next, const Topology& before);

// Returns the sum of the shards' memory limits, or nullopt if it depends on the flags of a server.
std::optional<std::uint64_t> stated_memory(const Topology& topology);
// Returns the policy of the shard that may evict most, or nullopt if it depends on the flags of a server.
std::optional<EvictionPolicy> stated_eviction(const Topology& topology);

// Returns the more generous of two memory limits, of which 0 means no limit.
constexpr std::uint64_t larger_limit(std::uint64_t one, std::uint64_t other) {
  return one == 0 || other == 0 ? 0 : one < other ? other : one;
}

}  // namespace ringhold
