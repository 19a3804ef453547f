#include "cluster/admin/leader_zone_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string_view>
#include <utility>

namespace ringhold {

namespace {

std::set<std::string> zones_without_servers(const std::vector<ShardStatus>& shards) {
  std::set<std::string> listed;
  std::set<std::string> present;
  for (const ShardStatus& shard : shards) {
    for (const ReplicaStatus& replica : shard.replicas) {
      present.insert(replica.zone);
      if (replica.state == "up")
        listed.insert(replica.leader_zones.names().begin(), replica.leader_zones.names().end());
    }
  }
  std::erase_if(listed, [&present](const std::string& zone) { return present.contains(zone); });
  return listed;
}

// Returns why the replica cannot take over as leader, or an empty string if it can.
std::string_view why_cannot_lead(const ReplicaStatus& replica) {
  if (replica.state != "up") return "is not up";
  if (replica.is_draining) return "is drained";
  if (replica.cannot_lead || replica.differs)
    return "has a wrong clock or a full disk, hears no leader, or is being repaired: see its log";
  return replica.is_fit_to_lead() ? "" : "has not caught up";
}

std::string why_not_led_from(const std::string& zone, const ShardStatus& shard) {
  std::string why = "no replica is known there";
  for (const ReplicaStatus& replica : shard.replicas) {
    if (replica.zone != zone) continue;
    if (why_cannot_lead(replica).empty())
      return shard.is_occupied ? "it is moving slots, changing its replicas, or running a long command"
                               : replica.addr + " was down lately, or has failed to take over";
    why = fmt::format("{} {}", replica.addr, why_cannot_lead(replica));
  }
  return why;
}

// Returns an empty string if there is nothing to warn about. A shard without a leader gets a more serious
// warning elsewhere.
std::string leader_zone_warning(const ShardStatus& shard) {
  const auto leader = std::ranges::max_element(
      shard.replicas, {}, [](const ReplicaStatus& one) { return std::pair(one.role == "leader", one.term); });
  if (leader == shard.replicas.end() || leader->role != "leader" || leader->state != "up") return {};
  const LeaderZones& zones = leader->leader_zones;
  for (const ReplicaStatus& other : shard.replicas) {
    if (other.state != "up" || other.leader_zones == zones) continue;
    return fmt::format("the replicas of shard {} differ in --leader-zones: {} has '{}', {} has '{}'",
                       shard.name, leader->addr, zones.text(), other.addr, other.leader_zones.text());
  }
  const std::chrono::milliseconds away(shard.leader_away_ms);
  if (zones.empty() || zones.rank_of(leader->zone) == 0 || away < limits::kLeaderAwayWarningAfter) return {};
  const std::string& best = zones.names().front();
  return fmt::format("the leader of shard {} has been outside zone {} for {} minutes: {}", shard.name, best,
                     away / std::chrono::minutes(1), why_not_led_from(best, shard));
}

}  // namespace

std::vector<std::string> leader_zone_warnings(const std::vector<ShardStatus>& shards) {
  std::vector<std::string> warnings;
  for (const std::string& zone : zones_without_servers(shards))
    warnings.push_back(fmt::format("--leader-zones names {}, but no server reports that --zone", zone));
  for (const ShardStatus& shard : shards) {
    if (std::string warning = leader_zone_warning(shard); !warning.empty())
      warnings.push_back(std::move(warning));
  }
  return warnings;
}

}  // namespace ringhold
