#include "proxy/cluster_change.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/admin/balance.h"
#include "cluster/topology/server_address.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

Result<ClusterChange> cluster_change_of(const CommandRow& row, std::span<const std::string_view> args) {
  ClusterChange change;
  change.command = row.id;
  if (row.id == CommandId::kClusterPlan || row.id == CommandId::kClusterApply ||
      row.id == CommandId::kClusterBalance) {
    if (row.id == CommandId::kClusterApply && args.size() == 4) change.epoch = parse_uint64(args[3]);
    if (args.size() > 3 && !change.epoch) return Error{"expected one argument: the content of servers.json"};
    if (args.size() >= 3) change.text = args[2];
    return change;
  }
  if (args.size() > 2) change.shard = args[2];
  if (row.id == CommandId::kClusterForget && args.size() > 3) {
    const auto slots = parse_uint64(args[3]);
    if (!slots || *slots > kSlotCount || args.size() > 4)
      return Error{"expected a shard and its number of slots"};
    change.slots = static_cast<std::uint32_t>(*slots);
  }
  if (row.id == CommandId::kClusterAdd) change.addresses.assign(args.begin() + 3, args.end());
  return change;
}

namespace {

Result<Address> free_address(const std::vector<ShardSpec>& specs, const std::string& text) {
  Result<Address> address = parse_server_address(text);
  if (!address) return address;
  for (const ShardSpec& spec : specs) {
    if (std::find(spec.replicas.begin(), spec.replicas.end(), *address) != spec.replicas.end())
      return Error{fmt::format("{} belongs to shard '{}'", address->text(), spec.name)};
  }
  return address;
}

Result<std::vector<ShardSpec>> with_shard(std::vector<ShardSpec> specs, const ClusterChange& change) {
  if (!is_shard_name(change.shard)) return Error{"invalid shard name: use letters, digits and . : _ - [ ]"};
  ShardSpec added{change.shard, weight_of_added_shard(specs), {}};
  for (const std::string& text : change.addresses) {
    const Result<Address> address = free_address(specs, text);
    if (!address) return address.error();
    added.replicas.push_back(*address);
  }
  if (added.replicas.size() > limits::kReplicasMax)
    return Error{fmt::format("a shard can have at most {} replicas", limits::kReplicasMax)};
  specs.push_back(std::move(added));
  std::sort(specs.begin(), specs.end(),
            [](const ShardSpec& a, const ShardSpec& b) { return a.name < b.name; });
  return specs;
}

}  // namespace

Result<std::vector<ShardSpec>> changed(std::vector<ShardSpec> specs, const ClusterChange& change) {
  const auto shard = std::find_if(specs.begin(), specs.end(),
                                  [&change](const ShardSpec& spec) { return spec.name == change.shard; });
  if (change.command == CommandId::kClusterAdd) {
    if (shard != specs.end()) return Error{fmt::format("shard '{}' exists already", change.shard)};
    return with_shard(std::move(specs), change);
  }
  if (shard == specs.end()) return Error{fmt::format("no such shard: '{}'", change.shard)};
  if (change.command == CommandId::kClusterRemove) {
    if (specs.size() == 1)
      return Error{fmt::format("'{}' is the last shard and cannot be removed", change.shard)};
    // Otherwise database 0 would be spread, although nobody has asked for that.
    if (specs.size() > 2 && std::ranges::contains(shard->databases, 0))
      return Error{fmt::format(
          R"(shard '{}' has "databases": [0]; first move that to another shard in servers.json, or delete it to spread database 0)",
          change.shard)};
    specs.erase(shard);
    return specs;
  }
  const Result<Address> address = parse_server_address(change.addresses.front());
  if (!address) return address.error();
  std::vector<Address>& replicas = shard->replicas;
  const auto found = std::find(replicas.begin(), replicas.end(), *address);
  if (change.command == CommandId::kMemberAdd) {
    if (found != replicas.end())
      return Error{fmt::format("{} is already a replica of this shard", address->text())};
    if (const Result<Address> free = free_address(specs, address->text()); !free) return free.error();
    if (replicas.size() == limits::kReplicasMax)
      return Error{
          fmt::format("shard '{}' already has {} replicas, the maximum", change.shard, limits::kReplicasMax)};
    replicas.push_back(*address);
    return specs;
  }
  if (found == replicas.end())
    return Error{fmt::format("{} is not a replica of shard '{}'", address->text(), change.shard)};
  if (replicas.size() == 1)
    return Error{fmt::format("{} is the last replica of shard '{}' and cannot be removed", address->text(),
                             change.shard)};
  replicas.erase(found);
  return specs;
}

bool has_change(const std::vector<ShardSpec>& specs, const ClusterChange& change) {
  const auto shard = std::ranges::find(specs, change.shard, &ShardSpec::name);
  const bool adds = change.command == CommandId::kClusterAdd || change.command == CommandId::kMemberAdd;
  if (shard == specs.end()) return !adds;
  if (change.command == CommandId::kClusterRemove) return false;
  return std::ranges::all_of(change.addresses, [&shard, adds](const std::string& text) {
    const Result<Address> address = parse_server_address(text);
    return address && (std::ranges::count(shard->replicas, *address) > 0) == adds;
  });
}

}  // namespace ringhold
