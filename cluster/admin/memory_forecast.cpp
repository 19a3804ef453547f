#include "cluster/admin/memory_forecast.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/tenants/database_name.h"

namespace ringhold {

namespace {

struct UnitEstimate {
  double keys = 0;
  double bytes = 0;
  bool is_exact = false;
};

// Stores in `units` the sizes of the large slots and unsharded databases that the shard has reported
// individually. Returns the average size of the shard's other slots.
UnitEstimate record_reported_sizes(const Topology& running, std::size_t index, const ShardStatus& shard,
                                   std::vector<UnitEstimate>& units) {
  UnitEstimate rest{static_cast<double>(shard.keys.value_or(0)), static_cast<double>(shard.live_bytes())};
  double slots = shard.slots;
  const auto take = [&](std::uint32_t unit, std::uint64_t keys, std::uint64_t bytes) {
    const UnitEstimate exact{static_cast<double>(keys), static_cast<double>(bytes), true};
    rest.keys -= exact.keys;
    rest.bytes -= exact.bytes;
    // The slot or database may have migrated to another shard since the report was made.
    if (unit >= running.units() || running.owner_of_unit(unit) != index) return;
    units[unit] = exact;
    if (unit < kSlotCount) --slots;
  };
  for (const DatabaseFigures& one : shard.databases) {
    if (!broken("database-counts-as-slot")) take(unit_of(one.database), one.keys, one.bytes);
  }
  if (!broken("large-slot-averaged")) {
    for (const SlotSize& one : shard.memory.large_slots) take(one.slot, one.keys, one.bytes);
  }
  slots = std::max(slots, 1.0);
  return {std::max(rest.keys, 0.0) / slots, std::max(rest.bytes, 0.0) / slots};
}

std::vector<UnitEstimate> estimate_units(const Topology& running, const std::vector<ShardStatus>& shards) {
  std::vector<UnitEstimate> units(kUnitCount);
  std::vector<UnitEstimate> averages(shards.size());
  for (std::size_t i = 0; i < shards.size(); ++i)
    averages[i] = record_reported_sizes(running, i, shards[i], units);
  for (std::uint32_t slot = 0; slot < kSlotCount; ++slot) {
    if (!units[slot].is_exact) units[slot] = averages[running.slots[slot]];
  }
  return units;
}

ShardForecast describe_shard_now(const Shard& shard, const Topology& running,
                                 const std::vector<ShardStatus>& shards) {
  const Shard* same = running.find_shard(shard.name);
  const auto by_memory_limit = [](const ShardStatus& one) {
    return std::pair(one.memory.room == 0, one.memory.room);
  };
  const ShardStatus& report = same != nullptr ? shards[static_cast<std::size_t>(same - running.shards.data())]
                                              : *std::ranges::min_element(shards, {}, by_memory_limit);
  ShardForecast forecast;
  forecast.name = shard.name;
  forecast.weight = shard.weight;
  forecast.leaves = shard.leaves;
  forecast.is_new = same == nullptr;
  forecast.evicts = report.memory.evicts;
  forecast.memory_limit = report.memory.room;
  if (forecast.is_new) {
    forecast.bytes_now = 0;
  } else if (report.keys) {
    forecast.bytes_now = report.live_bytes();
  }
  return forecast;
}

std::vector<MoveStatus> estimate_moves(const Topology& next, const std::vector<UnitEstimate>& units,
                                       const TenantTable& tenants) {
  std::map<std::pair<std::uint16_t, std::uint16_t>, std::pair<MoveStatus, UnitEstimate>> routes;
  for (std::uint32_t unit = 0; unit < next.wanted.size(); ++unit) {
    if (next.wanted[unit] == next.owner_of_unit(unit)) continue;
    auto& [move, sum] = routes[{next.owner_of_unit(unit), next.wanted[unit]}];
    ++move.slots;
    sum.keys += units[unit].keys;
    sum.bytes += units[unit].bytes;
    if (unit >= kSlotCount && units[unit].keys > 0)
      move.databases.push_back(name_of(database_of(first_slot_of(unit)), tenants));
  }
  std::vector<MoveStatus> moves;
  for (auto& [route, load] : routes) {
    MoveStatus& move = moves.emplace_back(std::move(load.first));
    move.from = next.shards[route.first].name;
    move.to = next.shards[route.second].name;
    move.keys = round_estimate(load.second.keys);
    move.bytes = round_estimate(load.second.bytes);
  }
  return moves;
}

// Subtracts the unused part of the tenants' quotas from each shard's spare memory, if the quotas fit. A
// tenant whose database is empty now may need its whole quota later.
void reserve_quotas(const Topology& next, const std::vector<UnitEstimate>& units, MemoryForecast& forecast) {
  struct Reservation {
    double bytes = 0;
    LargeUnit largest;
  };
  std::map<std::uint16_t, Reservation> by_shard;
  for (std::uint32_t unit = kSharedUnits; unit < next.units(); ++unit) {
    const Tenant* tenant = forecast.tenants.owner(database_of(first_slot_of(unit)));
    if (tenant == nullptr || tenant->is_removed) continue;
    const std::uint64_t quota = tenant->settings.memory;
    forecast.shards[next.wanted_of_unit(unit)].quotas += quota;
    Reservation& reservation = by_shard[next.wanted_of_unit(unit)];
    reservation.bytes += std::max(static_cast<double>(quota) - units[unit].bytes, 0.0);
    if (quota > reservation.largest.bytes) reservation.largest = {unit, quota};
  }
  for (const auto& [index, reservation] : by_shard) {
    ShardForecast& shard = forecast.shards[index];
    if (shard.quotas >= shard.memory_limit || reservation.bytes >= shard.spare_bytes) continue;
    shard.spare_bytes -= reservation.bytes;
    if (reservation.largest.bytes > shard.largest.bytes) shard.largest = reservation.largest;
  }
}

}  // namespace

std::uint64_t round_estimate(double estimate) {
  return static_cast<std::uint64_t>(std::round(std::clamp(estimate, 0.0, 1e19)));
}

double MemoryForecast::capacity() const {
  double per_slot = std::numeric_limits<double>::max() / kUnitCount;
  for (const ShardForecast& shard : shards) {
    if (shard.slots > 0) per_slot = std::min(per_slot, shard.spare_bytes / shard.slots);
  }
  return per_slot <= 0 ? 0 : large_slot_bytes + per_slot * kSlotCount;
}

bool MemoryForecast::fits() const {
  return std::ranges::none_of(shards, [](const ShardForecast& shard) {
    return shard.receives && round_estimate(shard.bytes) > shard.memory_limit;
  });
}

MemoryForecast forecast_memory(const Topology& running, const std::vector<ShardStatus>& shards,
                               const Topology& next) {
  INVARIANT(shards.size() == running.shards.size());
  const std::vector<UnitEstimate> units = estimate_units(running, shards);
  MemoryForecast forecast;
  forecast.tenants = TenantTable::of_users(next.users);
  forecast.moves = estimate_moves(next, units, forecast.tenants);
  for (const Shard& shard : next.shards)
    forecast.shards.push_back(describe_shard_now(shard, running, shards));
  double ordinary_bytes = 0;
  for (std::uint32_t unit = 0; unit < next.units(); ++unit) {
    const UnitEstimate& size = units[unit];
    ShardForecast& shard = forecast.shards[next.wanted_of_unit(unit)];
    shard.bytes += size.bytes;
    if (size.bytes > 0 && next.wanted_of_unit(unit) != next.owner_of_unit(unit)) shard.receives = true;
    if (size.is_exact && round_estimate(size.bytes) > shard.largest.bytes)
      shard.largest = {unit, round_estimate(size.bytes)};
    if (unit >= kSlotCount) continue;
    ++shard.slots;
    (size.is_exact ? forecast.large_slot_bytes : ordinary_bytes) += size.bytes;
  }
  for (ShardForecast& shard : forecast.shards)
    shard.spare_bytes =
        static_cast<double>(shard.memory_limit) - shard.bytes + ordinary_bytes * shard.slots / kSlotCount;
  reserve_quotas(next, units, forecast);
  return forecast;
}

}  // namespace ringhold
