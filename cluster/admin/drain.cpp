#include "cluster/admin/drain.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"

namespace ringhold {

namespace {

bool runs_at(const ReplicaStatus& replica, std::string_view host) {
  const Result<Address> address = parse_address(replica.addr);
  const auto is_it = [host](std::string_view name) {
    return !name.empty() && equals_ignore_case(name, host);
  };
  return is_it(replica.machine) || is_it(replica.zone) || is_it(replica.addr) ||
         (address && is_it(address->host));
}

template <typename Predicate>
std::size_t count_replicas(const ShardStatus& shard, Predicate holds) {
  return static_cast<std::size_t>(std::count_if(shard.replicas.begin(), shard.replicas.end(), holds));
}

std::size_t majority_of(const ShardStatus& shard) {
  return shard.replicas.size() / 2 + 1;
}

}  // namespace

Result<std::vector<std::string>> servers_at(const ClusterStatus& status, std::string_view host) {
  std::vector<std::string> addresses;
  for (const ShardStatus& shard : status.shards) {
    for (const ReplicaStatus& replica : shard.replicas) {
      if (runs_at(replica, host)) addresses.push_back(replica.addr);
    }
  }
  if (!addresses.empty()) return addresses;
  return Error{
      fmt::format("no data server runs at '{}': name a machine, a zone or an address of `ringhold status`",
                  printable(host))};
}

Result<void> check_majorities_survive(const ClusterStatus& status, std::string_view host) {
  for (const ShardStatus& shard : status.shards) {
    const std::size_t others =
        count_replicas(shard, [host](const ReplicaStatus& one) { return !runs_at(one, host); });
    if (others >= majority_of(shard)) continue;
    return Error{
        fmt::format("shard '{}' would be down without {}: it needs {} of its {} replicas, and has {} "
                    "elsewhere. Add replicas "
                    "elsewhere first, or remove the shard",
                    shard.name, printable(host), majority_of(shard), shard.replicas.size(), others)};
  }
  return {};
}

std::string why_still_needed(const ClusterStatus& status, std::string_view host) {
  for (const ShardStatus& shard : status.shards) {
    const auto is_there = [host](const ReplicaStatus& one) { return runs_at(one, host); };
    const auto stays = [&](const ReplicaStatus& one) {
      return !is_there(one) && !one.is_draining && one.is_fit_to_lead();
    };
    // A replica that was removed from servers.json may still vote, and its machine and zone are unknown.
    if (shard.unlisted_replicas > 0U)
      return fmt::format("the replicas of shard '{}' are being changed", shard.name);
    if (count_replicas(shard, is_there) == 0) continue;
    if (count_replicas(shard, stays) < majority_of(shard)) {
      return fmt::format(
          "shard '{}' needs {} replicas elsewhere that are up, have caught up and are not drained, and has "
          "{}",
          shard.name, majority_of(shard), count_replicas(shard, stays));
    }
    for (const ReplicaStatus& one : shard.replicas) {
      if (!is_there(one) || one.state != "up") continue;
      if (one.role == "leader") return fmt::format("{} still leads shard '{}'", one.addr, shard.name);
      if (!one.is_draining) return fmt::format("{} has not confirmed the drain yet", one.addr);
    }
    if (count_replicas(shard, [&](const ReplicaStatus& one) { return stays(one) && one.role == "leader"; }) ==
        0)
      return fmt::format("shard '{}' has no other leader yet", shard.name);
  }
  return {};
}

}  // namespace ringhold
