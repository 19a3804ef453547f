#include "cluster/topology/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cluster/topology/server_address.h"
#include "common/base/limits.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"
#include "common/tenants/tenants.h"

namespace ringhold {

namespace {

// Versions only count up, from 1: one that is near the end of its type was never reached by counting.
constexpr std::uint64_t kVersionMax = std::uint64_t{1} << 62;

bool is_version(const TopologyVersion& version) {
  const auto counted = [](std::uint64_t n) { return n >= 1 && n <= kVersionMax; };
  return counted(version.generation) && counted(version.epoch.value);
}

Result<void> check_shard(const Shard& shard) {
  const auto fail = [&](std::string_view what) {
    return Error{fmt::format("shard '{}' has {}", printable(shard.name), what)};
  };
  if (!is_shard_name(shard.name)) return fail("a bad name");
  for (const std::string& tenant : shard.tenants) {
    if (!check_tenant_name(tenant)) return fail("a bad tenant");
  }
  if (shard.id.is_none()) return fail("no id");
  if (shard.weight < 1 || shard.weight > limits::kWeightMax) return fail("a bad weight");
  if (shard.replicas.empty() || shard.replicas.size() > limits::kReplicasMax) {
    return fail("too few or too many replicas");
  }
  for (const Address& address : shard.replicas) {
    const auto parsed = parse_server_address(address.text());
    if (!parsed || *parsed != address) return fail("a bad address");
  }
  return {};
}

}  // namespace

std::string TopologyVersion::text() const {
  return fmt::format("{}.{}", generation, epoch.value);
}

const Shard* Topology::find_shard(std::string_view name) const {
  const auto before = [](const Shard& shard, std::string_view other) { return shard.name < other; };
  const auto found = std::lower_bound(shards.begin(), shards.end(), name, before);
  return found != shards.end() && found->name == name ? &*found : nullptr;
}

std::optional<Slot> Topology::first_slot(const Shard& shard) const {
  const auto index = static_cast<std::uint16_t>(&shard - shards.data());
  const auto found = std::find(slots.begin(), slots.end(), index);
  if (found == slots.end()) return std::nullopt;
  return Slot{static_cast<std::uint16_t>(found - slots.begin())};
}

bool Topology::has_one_owner() const {
  return std::ranges::adjacent_find(slots, std::not_equal_to()) == slots.end();
}

bool Topology::serves(const Shard& shard) const {
  const auto index = static_cast<std::uint16_t>(&shard - shards.data());
  return first_slot(shard) || contains(databases, index);
}

const Shard* Topology::find_shard_at(const Address& address) const {
  return find_where(shards, [&address](const Shard& shard) { return contains(shard.replicas, address); });
}

const Shard* Topology::find_shard(const Id128& id) const {
  return find_by(shards, &Shard::id, id);
}

bool Topology::is_at_rest() const {
  return wanted.empty() && edited.is_none() && !paused &&
         std::none_of(shards.begin(), shards.end(),
                      [](const Shard& shard) { return shard.leaves || !shard.settled.is_none(); });
}

std::uint32_t Topology::slots_to_move() const {
  std::uint32_t count = 0;
  for (std::uint32_t unit = 0; unit < wanted.size(); ++unit)
    count += wanted[unit] != owner_of_unit(unit) ? 1 : 0;
  return count;
}

std::uint32_t Topology::slots_of(std::string_view name) const {
  const Shard* shard = find_shard(name);
  if (shard == nullptr) return 0;
  const auto index = static_cast<SlotTable::value_type>(shard - shards.data());
  return static_cast<std::uint32_t>(std::count(slots.begin(), slots.end(), index));
}

SlotSet Topology::units_of(const Shard* shard) const {
  if (shard == nullptr) return {};
  const auto index = shard - shards.data();
  return units_where(units(), [&](std::uint32_t unit) { return owner_of_unit(unit) == index; });
}

std::vector<ShardSpec> Topology::specs() const {
  std::vector<ShardSpec> specs;
  for (const Shard& shard : shards) {
    if (!shard.leaves)
      specs.push_back({shard.name, shard.weight, shard.replicas, shard.databases, shard.tenants});
  }
  return specs;
}

namespace {

Result<void> check_slots(const Topology& topology) {
  const std::vector<Shard>& shards = topology.shards;
  for (std::size_t slot = 0; slot < kSlotCount; ++slot) {
    if (topology.slots[slot] >= shards.size()) return Error{fmt::format("slot {} has no owner", slot)};
  }
  const std::vector<std::uint16_t>& databases = topology.databases;
  const auto is_shard = [&shards](std::uint16_t index) { return index < shards.size(); };
  if ((!databases.empty() && databases.size() < TenantTable::of_users(topology.users).databases_in_use()) ||
      !std::all_of(databases.begin(), databases.end(), is_shard))
    return Error{"a database has no owner"};
  if (topology.wanted.empty()) return {};
  if (topology.wanted.size() != topology.units()) return Error{"not every slot is wanted by a shard"};
  for (std::size_t slot = 0; slot < topology.units(); ++slot) {
    const std::uint16_t wanted = topology.wanted[slot];
    if (wanted < shards.size() && !shards[wanted].leaves) continue;
    return Error{fmt::format("slot {} is wanted by no shard that stays", slot)};
  }
  return {};
}

}  // namespace

Result<void> check_topology(const Topology& topology) {
  const std::vector<Shard>& shards = topology.shards;
  if (topology.cluster.is_none()) return Error{"the topology has no cluster id"};
  if (!is_version(topology.version)) {
    return Error{fmt::format("the topology has the impossible version {}", topology.version.text())};
  }
  if (shards.empty() || shards.size() > limits::kShardsMax) {
    return Error{fmt::format("the topology has {} shards", shards.size())};
  }
  std::set<Id128> ids;
  std::set<Address> addresses;
  std::set<std::uint8_t> databases;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    if (auto good = check_shard(shards[i]); !good) return good;
    if (i > 0 && shards[i - 1].name >= shards[i].name) return Error{"the shards are not ascending by name"};
    if (!ids.insert(shards[i].id).second) return Error{"two shards have one id"};
    for (const Address& address : shards[i].replicas) {
      if (addresses.insert(address).second) continue;
      return Error{fmt::format("two replicas have the address {}", address.text())};
    }
    for (const std::uint8_t number : shards[i].databases) {
      if (number > kSharedDatabases || !databases.insert(number).second)
        return Error{fmt::format("database {} is wanted where it cannot be", number)};
    }
  }
  if (Result<void> good = check_slots(topology); !good) return good;
  if (topology.find_shard(topology.authority) == nullptr) {
    return Error{"the authority is not one of the shards"};
  }
  return {};
}

}  // namespace ringhold
