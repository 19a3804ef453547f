#include "cluster/control/lost_authority.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/limits.h"

namespace ringhold::control {

const Shard* successor_of_lost_authority(const Topology& topology) {
  const Shard* cache = nullptr;
  for (const Shard& shard : topology.shards) {
    if (shard.name == topology.authority || !topology.serves(shard)) continue;
    if (shard.is_durable()) return &shard;
    if (cache == nullptr) cache = &shard;
  }
  return cache;
}

std::string why_authority_cannot_be_replaced(const Servers& servers, const Topology& topology,
                                             MonoTime::duration leaderless) {
  const Shard* successor = successor_of_lost_authority(topology);
  const auto stays = [&topology](const Shard& shard) {
    return !shard.leaves && shard.name != topology.authority;
  };
  if (successor == nullptr || std::none_of(topology.shards.begin(), topology.shards.end(), stays))
    return "no other shard could take its place: start a new cluster, and use `ringhold restore`";
  if (leaderless < limits::kAuthorityLostAfter) {
    return fmt::format("shard '{}' may have had a leader within the last {} s; try again", topology.authority,
                       limits::kAuthorityLostAfter.count());
  }
  const std::vector<bool> is_moving = shards_in_moves(topology);
  for (std::size_t index = 0; index < topology.shards.size(); ++index) {
    const Shard& shard = topology.shards[index];
    const bool is_founded = shard.is_durable() || topology.serves(shard);
    if (shard.name == topology.authority || !is_founded || (&shard != successor && !is_moving[index]))
      continue;
    const Address& address = leader_or_first(servers, shard);
    const ServerFacts* leader = find(servers, address);
    if (!is_led(servers, shard) || !leader->knows_keys() || leader->version != topology.version) {
      return fmt::format(
          "shard '{}' needs a leader first, since it {}", shard.name,
          &shard == successor ? "is to take the authority's place" : "may know of slots that have moved");
    }
  }
  return {};
}

}  // namespace ringhold::control
