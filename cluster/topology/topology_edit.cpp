// Creating and editing topologies.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "cluster/topology/topology.h"
#include "common/base/linear_search.h"
#include "common/reactor/draw_id.h"
#include "common/tenants/database_name.h"
#include "common/tenants/tenants.h"

namespace ringhold {

namespace {

std::vector<RingShard> ring_shards(const Topology& topology) {
  std::vector<RingShard> shards;
  for (const Shard& shard : topology.shards) shards.push_back({shard.name, shard.weight});
  return shards;
}

// Returns the shard that each slot should be on, given where the slots are now.
SlotTable wanted_slots(const Topology& topology, SlotTable present) {
  for (const Shard& shard : topology.shards) {
    if (!std::ranges::contains(shard.databases, 0)) continue;
    present.fill(static_cast<std::uint16_t>(&shard - topology.shards.data()));
    return present;
  }
  return rebalance_slots(present, ring_shards(topology));
}

bool ascending(const std::vector<ShardSpec>& specs) {
  const auto out_of_order = [](const ShardSpec& a, const ShardSpec& b) { return a.name >= b.name; };
  return std::adjacent_find(specs.begin(), specs.end(), out_of_order) == specs.end();
}

std::vector<std::string> placed_databases(const ShardSpec& spec) {
  std::vector<std::string> names;
  names.reserve(spec.databases.size());
  for (const std::uint8_t number : spec.databases) names.push_back(name_of(Database{number}));
  return names;
}

// "127.0.0.1:9501 127.0.0.1:9502 weight 1"
std::string describe(const ShardSpec& spec) {
  std::string text;
  for (const Address& address : spec.replicas) text += address.text() + " ";
  text += fmt::format("weight {}", spec.weight);
  if (!spec.tenants.empty()) text += fmt::format(" tenants {}", fmt::join(spec.tenants, " "));
  return spec.databases.empty()
             ? text
             : fmt::format("{} databases {}", text, fmt::join(placed_databases(spec), " "));
}

// "weight 1 -> 2, + 127.0.0.1:9505"; empty if nothing has changed.
std::string describe_change(const ShardSpec& from, const ShardSpec& to) {
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : ", ") + part; };
  if (from.weight != to.weight) add(fmt::format("weight {} -> {}", from.weight, to.weight));
  for (const Address& address : to.replicas) {
    if (!contains(from.replicas, address)) add("+ " + address.text());
  }
  for (const Address& address : from.replicas) {
    if (!contains(to.replicas, address)) add("- " + address.text());
  }
  const auto list = [](const auto& items) {
    return items.empty() ? "any" : fmt::format("{}", fmt::join(items, " "));
  };
  if (from.databases != to.databases)
    add(fmt::format("databases {} -> {}", list(placed_databases(from)), list(placed_databases(to))));
  if (from.tenants != to.tenants) add(fmt::format("tenants {} -> {}", list(from.tenants), list(to.tenants)));
  return text;
}

// Which shard each address belongs to.
std::map<Address, std::string_view> address_holders(const Topology& topology) {
  std::map<Address, std::string_view> holders;
  for (const Shard& shard : topology.shards) {
    for (const Address& address : shard.replicas) holders.emplace(address, shard.name);
  }
  return holders;
}

// The cache that brings keys to the shard of that name; null if there is none.
const ShardFounder* cache_with_keys(const std::vector<ShardFounder>& founders, std::string_view name) {
  return find_where(founders, [name](const ShardFounder& founder) {
    return founder.shard_name == name && founder.replica.is_none();
  });
}

// A server's data belongs to its shard: listing it under another name would silently lose the data.
Result<void> check_addresses(const Topology& current, const std::vector<ShardSpec>& specs,
                             const ShardNews& news) {
  const std::map<Address, std::string_view> holders = address_holders(current);
  for (const ShardSpec& spec : specs) {
    // The cache itself has moved, and may have taken the address of another.
    if (cache_with_keys(news.founders, spec.name) != nullptr) continue;
    for (const Address& address : spec.replicas) {
      const auto holder = holders.find(address);
      if (holder == holders.end() || holder->second == spec.name) continue;
      return Error{fmt::format(
          "{0} is listed for shard '{1}', but belongs to shard '{2}'; shards cannot be renamed: keep the "
          "name '{2}', or remove the server from '{2}' in one edit and add it to '{1}' in the next",
          address.text(), spec.name, holder->second)};
    }
  }
  return {};
}

// A table of `from` with the positions in `to`; slots of shards that are gone have no owner.
template <typename Table>
Table carry_over(const Table& slots, const std::vector<Shard>& from, const Topology& to) {
  std::vector<std::uint16_t> position;
  for (const Shard& shard : from) {
    const Shard* same = to.find_shard(shard.name);
    position.push_back(same == nullptr ? kNoOwner : static_cast<std::uint16_t>(same - to.shards.data()));
  }
  Table carried = slots;
  for (std::uint16_t& owner : carried) owner = position[owner];
  return carried;
}

// The shard that servers.json names for the tenant, which may be null; or kNoOwner.
std::uint16_t named_shard(const Topology& topology, const Tenant* tenant) {
  for (std::size_t i = 0; tenant != nullptr && i < topology.shards.size(); ++i) {
    const std::vector<std::string>& names = topology.shards[i].tenants;
    if (std::count(names.begin(), names.end(), tenant->name) > 0) return static_cast<std::uint16_t>(i);
  }
  return kNoOwner;
}

// The shard for a database of the tenant: with its database 0, or where tenants have the fewest for its
// weight. `places` has the shards of the databases so far, or kNoOwner.
std::uint16_t choose_shard(const Topology& topology, std::span<const std::uint16_t> places,
                           const Tenant* tenant) {
  const std::size_t home = tenant != nullptr ? tenant->home().number - 1U : places.size();
  if (home < places.size() && places[home] != kNoOwner) return places[home];
  const auto rank = [&](std::uint16_t index) {
    const Shard& shard = topology.shards[index];
    const auto count =
        static_cast<double>(std::count(places.begin() + kSharedDatabases, places.end(), index));
    return std::tuple(shard.leaves, !shard.is_durable(), !shard.tenants.empty(), (count + 1) / shard.weight);
  };
  std::uint16_t best = 0;
  for (std::size_t i = 1; i < topology.shards.size(); ++i) {
    if (const auto index = static_cast<std::uint16_t>(i); rank(index) < rank(best)) best = index;
  }
  return best;
}

// Completes `places`, which has a shard or kNoOwner for each whole database.
void deal_tenants(const Topology& topology, std::span<std::uint16_t> places) {
  const TenantTable tenants = TenantTable::of_users(topology.users);
  for (std::size_t at = kSharedDatabases; at < places.size(); ++at) {
    const Tenant* tenant = tenants.owner({static_cast<std::uint8_t>(at + 1)});
    if (const std::uint16_t named = named_shard(topology, tenant); named != kNoOwner) places[at] = named;
    if (places[at] == kNoOwner) places[at] = choose_shard(topology, places, tenant);
  }
}

// Whole databases go where the file wants them. Each other that has no owner goes to the shard that has the
// fewest; of several, to the first by name.
void deal_databases(Topology& topology) {
  if (topology.databases.empty()) {
    // The format of a topology without databases has no place for them.
    for (Shard& shard : topology.shards) {
      shard.databases.clear();
      shard.tenants.clear();
    }
    return;
  }
  for (std::size_t i = 0; i < topology.shards.size(); ++i) {
    for (const std::uint8_t number : topology.shards[i].databases) {
      if (number != 0) topology.databases[number - 1U] = static_cast<std::uint16_t>(i);
    }
  }
  deal_tenants(topology, topology.databases);
  std::vector<std::size_t> count(topology.shards.size());
  for (const std::uint16_t owner : topology.databases) {
    if (owner != kNoOwner) ++count[owner];
  }
  for (std::uint16_t& owner : topology.databases) {
    if (owner != kNoOwner) continue;
    const auto fewest = std::min_element(count.begin(), count.end());
    owner = static_cast<std::uint16_t>(fewest - count.begin());
    ++*fewest;
  }
}

// The owners of all units.
std::vector<std::uint16_t> all_owners(const Topology& topology) {
  std::vector<std::uint16_t> owners(topology.slots.begin(), topology.slots.end());
  owners.insert(owners.end(), topology.databases.begin(), topology.databases.end());
  return owners;
}

// `next` has slots and databases where they are wanted. Those of shards in `keepers` stay where they are, and
// so do the shards.
void keep_in_place(const Topology& current, const std::set<std::string_view>& keepers, Topology& next) {
  const std::vector<Shard> listed = next.shards;
  for (const Shard& shard : current.shards) {
    if (!keepers.contains(shard.name) || (!current.serves(shard) && !shard.leaves) ||
        find_by(listed, &Shard::id, shard.id) != nullptr)
      continue;
    next.shards.push_back(shard);
    next.shards.back().leaves = true;
    next.shards.back().databases.clear();
    next.shards.back().tenants.clear();
  }
  std::sort(next.shards.begin(), next.shards.end(),
            [](const Shard& a, const Shard& b) { return a.name < b.name; });
  const std::vector<std::uint16_t> wanted = carry_over(all_owners(next), listed, next);
  const std::vector<std::uint16_t> present = carry_over(all_owners(current), current.shards, next);
  for (std::uint32_t unit = 0; unit < next.units(); ++unit) {
    // A database that has just got its place has no keys.
    const bool is_kept =
        unit < current.units() && keepers.contains(current.shards[current.owner_of_unit(unit)].name);
    next.owner_of_unit(unit) = is_kept ? present[unit] : wanted[unit];
  }
  if (all_owners(next) != wanted) next.wanted = wanted;
}

// Whether the shard can replace an authority that is being removed: it stays, and has answered before.
bool can_succeed(const Topology& current, const Shard& shard, const ShardNews& news) {
  if (shard.leaves || current.find_shard(shard.name) == nullptr) return false;
  if (!shard.is_durable()) return contains(news.caches, shard.name);
  return find_by(news.founders, &ShardFounder::shard, shard.id) != nullptr;
}

// The name of the authority after an edit, one of the shards in `next`. The present one remains even if it is
// being removed, until another shard can take over: see settle_hand_overs().
std::string choose_authority(const Topology& current, const Topology& next, const ShardNews& news) {
  const Shard* same = next.find_shard(current.authority);
  if (same != nullptr && !same->leaves) return same->name;
  const Shard* successor = nullptr;
  for (const Shard& shard : next.shards) {
    const bool is_better = successor == nullptr || (shard.is_durable() && !successor->is_durable());
    if (can_succeed(current, shard, news) && is_better) successor = &shard;
  }
  if (successor != nullptr && (same == nullptr || successor->is_durable() || !same->is_durable()))
    return successor->name;
  if (same != nullptr) return same->name;
  const auto stays = [&current](const Shard& shard) {
    return shard.is_durable() && current.find_shard(shard.name) != nullptr;
  };
  const auto founded = std::find_if(next.shards.begin(), next.shards.end(), stays);
  return founded != next.shards.end() ? founded->name : next.shards.front().name;
}

// Shards whose slots can leave only with their keys, by name.
std::set<std::string_view> keepers_of(const Topology& topology, const ShardNews& news) {
  std::set<std::string_view> keepers;
  for (const Shard& shard : topology.shards) {
    const bool is_cache =
        news.keys_can_move && (contains(news.caches, shard.name) || contains(news.absent_caches, shard.name));
    const bool is_gone = shard.name == news.forgotten && (shard.leaves || shard.name == topology.authority);
    if (!is_gone && (shard.is_durable() ? !is_never_founded(shard, news.founders) : is_cache))
      keepers.insert(shard.name);
  }
  return keepers;
}

// Whether a shard should hand over slots, or leave, and no longer can.
bool waits_for_nobody(const Topology& topology, const std::set<std::string_view>& keepers) {
  const auto is_lost = [&keepers](const Shard& shard) {
    return shard.leaves && !keepers.contains(shard.name);
  };
  if (std::any_of(topology.shards.begin(), topology.shards.end(), is_lost)) return true;
  for (std::uint32_t unit = 0; unit < topology.wanted.size(); ++unit) {
    const std::uint16_t owner = topology.owner_of_unit(unit);
    if (topology.wanted[unit] != owner && !keepers.contains(topology.shards[owner].name)) return true;
  }
  return false;
}

// Those of the `ready` shards that were to leave, and serve nothing any more, are gone.
void drop_empty_leavers(Topology& topology, const std::set<Id128>& ready) {
  const std::vector<Shard> before = topology.shards;
  std::vector<bool> serves(before.size());
  for (const std::uint16_t owner : all_owners(topology)) serves[owner] = true;
  topology.shards.clear();
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (serves[i] || !before[i].leaves || !ready.contains(before[i].id)) topology.shards.push_back(before[i]);
  }
  topology.slots = carry_over(topology.slots, before, topology);
  topology.databases = carry_over(topology.databases, before, topology);
  topology.wanted = carry_over(topology.wanted, before, topology);
  if (topology.slots_to_move() == 0) topology.wanted.clear();
}

// For each unit, the position in `first` of the shard that has had it in `origin`, or kNoOwner.
Result<std::vector<std::uint16_t>> owners_by_origin(const Topology& first, const Topology& origin) {
  std::vector<std::uint16_t> position;
  for (const Shard& shard : origin.shards) {
    const Shard* holder = first.find_shard(shard.id);
    position.push_back(holder == nullptr ? kNoOwner
                                         : static_cast<std::uint16_t>(holder - first.shards.data()));
    if (holder != nullptr || !origin.serves(shard)) continue;
    return Error{
        fmt::format("the caches have started from the backups of a cluster, but none has the keys of its "
                    "shard '{}': list a "
                    "server with that shard's backup file; or, if that is lost, start all servers without "
                    "their files, and "
                    "load those with `ringhold restore --partial`",
                    shard.name)};
  }
  std::vector<std::uint16_t> owners = all_owners(origin);
  for (std::uint16_t& owner : owners) owner = position[owner];
  owners.resize(std::max(first.units(), origin.units()), kNoOwner);
  return owners;
}

}  // namespace

Topology found_topology(const ServersFile& file, Rng& rng, bool has_databases) {
  INVARIANT(!file.servers.empty() && ascending(file.servers));
  Topology first;
  first.cluster = draw_id(rng);
  first.version = {1, Epoch{1}};
  for (const ShardSpec& spec : file.servers) {
    first.shards.push_back({spec.name, draw_id(rng), spec.weight, spec.replicas});
    first.shards.back().databases = spec.databases;
    first.shards.back().tenants = spec.tenants;
  }
  first.slots.fill(kNoOwner);
  first.slots = wanted_slots(first, first.slots);
  if (has_databases) first.databases.assign(kSharedDatabases, kNoOwner);
  deal_databases(first);
  first.authority = first.shards.front().name;
  if (has_databases) first.revision = file.revision.value_or(0);
  return first;
}

Result<Topology> found_topology_on_caches(const ServersFile& file, Rng& rng,
                                          const std::vector<ShardFounder>& founders, const Topology* origin) {
  Topology first = found_topology(file, rng, /*has_databases=*/true);
  std::vector<std::uint16_t> holders;
  for (Shard& shard : first.shards) {
    const ShardFounder* cache = cache_with_keys(founders, shard.name);
    if (cache == nullptr) continue;
    holders.push_back(static_cast<std::uint16_t>(&shard - first.shards.data()));
    // The cache recognises its shard by the id.
    if (!cache->shard.is_none()) shard.id = cache->shard;
  }
  std::vector<std::uint16_t> present(first.units(), kNoOwner);
  if (origin != nullptr) {
    Result<std::vector<std::uint16_t>> owners = owners_by_origin(first, *origin);
    if (!owners) return owners.error();
    present = std::move(*owners);
    first.users = origin->users;
    first.settings = origin->settings;
    fit_settings_to_shards(first, *origin);
  }
  // A cache that has run alone may have keys anywhere.
  if (holders.size() == 1) present.assign(present.size(), holders.front());
  std::copy_n(present.begin(), kSlotCount, first.slots.begin());
  first.slots = wanted_slots(first, first.slots);
  if (origin != nullptr) first.databases.assign(present.begin() + kSlotCount, present.end());
  deal_databases(first);
  const std::vector<std::uint16_t> wanted = all_owners(first);
  for (std::uint32_t unit = 0; unit < first.units(); ++unit) {
    if (present[unit] != kNoOwner) first.owner_of_unit(unit) = present[unit];
  }
  if (all_owners(first) != wanted) first.wanted = wanted;
  if (const Result<void> good = check_topology(first); !good) return good.error();
  return first;
}

Result<Topology> edit_topology(const Topology& current, const ServersFile& file, Rng& rng,
                               bool new_generation, const ShardNews& news) {
  INVARIANT(!file.servers.empty() && ascending(file.servers));
  const std::set<std::string_view> keepers = keepers_of(current, news);
  const bool is_stuck = news.keys_can_move && waits_for_nobody(current, keepers);
  const bool gets_databases = news.know_databases && current.databases.empty();
  const bool has_databases = gets_databases || !current.databases.empty();
  const std::uint64_t revision = has_databases ? std::max(current.revision, file.revision.value_or(0)) : 0;
  if (describe_difference(current.specs(), file.servers).empty() && !is_stuck && !gets_databases &&
      revision == current.revision)
    return current;
  if (names_tenants(file.servers) && current.users.empty() && !names_tenants(current.shards))
    return Error{"it names tenants, but the cluster has none: add them first, and save the file again"};
  if (auto free = check_addresses(current, file.servers, news); !free) return free.error();
  Topology next;
  next.cluster = current.cluster;
  next.version = {current.version.generation + (new_generation ? 1 : 0),
                  Epoch{current.version.epoch.value + 1}};
  // A server that returns with its old log may still send outdated hand-overs.
  const TopologyVersion number = current.is_at_rest() ? TopologyVersion{} : next.version;
  next.edited = number;
  next.paused = current.paused;
  next.revision = revision;
  next.users = current.users;
  next.settings = current.settings;
  for (const ShardSpec& spec : file.servers) {
    const Shard* same = current.find_shard(spec.name);
    next.shards.push_back({spec.name, same == nullptr ? draw_id(rng) : same->id, spec.weight, spec.replicas,
                           same == nullptr ? Id128{} : same->founder,
                           same == nullptr ? number : same->settled});
    next.shards.back().databases = spec.databases;
    next.shards.back().tenants = spec.tenants;
  }
  next.slots = wanted_slots(next, carry_over(current.slots, current.shards, next));
  next.databases = carry_over(current.databases, current.shards, next);
  if (gets_databases) next.databases.assign(kSharedDatabases, kNoOwner);
  deal_databases(next);
  keep_in_place(current, keepers, next);
  next.authority = choose_authority(current, next, news);
  fit_settings_to_shards(next, current);
  return next;
}

void set_users(Topology& next, std::string users) {
  const TenantTable before = TenantTable::of_users(std::exchange(next.users, std::move(users)));
  const TenantTable tenants = TenantTable::of_users(next.users);
  std::vector<std::uint16_t> wanted = next.wanted.empty() ? all_owners(next) : next.wanted;
  wanted.resize(std::max(next.units(), kSlotCount + tenants.databases_in_use()), kNoOwner);
  deal_tenants(next, std::span(wanted).subspan(kSlotCount));
  // A shard's first unit must come by a move, which waits for its replicas and brings the functions.
  while (next.units() < wanted.size()) {
    const std::uint16_t place = wanted[next.units()];
    next.databases.push_back(next.serves(next.shards[place]) ? place : next.slots.front());
  }
  next.wanted = wanted == all_owners(next) ? std::vector<std::uint16_t>() : wanted;
  // A hand-over that is under way has keys of the dropped tenant, and must not count.
  tenants.cleared_since(before).for_each([&next](Database database) {
    next.shards[next.owner_of_unit(unit_of(database))].settled = next.version;
  });
}

std::string why_revision_refused(const Topology& current, const ServersFile& file) {
  if (!file.revision || *file.revision > current.revision) return {};
  const std::vector<std::string> difference = describe_difference(current.specs(), file.servers);
  if (difference.empty()) return {};
  return fmt::format(
      "it has revision {}, but the cluster runs {}; to apply it all the same ({}), give it revision {}",
      *file.revision,
      *file.revision == current.revision ? "that revision with other content"
                                         : fmt::format("revision {}", current.revision),
      fmt::join(difference, ", "), current.revision + 1);
}

std::vector<bool> shards_in_moves(const Topology& topology) {
  std::vector<bool> is_in_move(topology.shards.size());
  for (std::uint32_t unit = 0; unit < topology.wanted.size(); ++unit) {
    const std::uint16_t owner = topology.owner_of_unit(unit);
    if (topology.wanted[unit] != owner) is_in_move[owner] = is_in_move[topology.wanted[unit]] = true;
  }
  return is_in_move;
}

bool are_to_move(const Topology& topology, const SlotSet& slots, const Id128& from, const Id128& to) {
  for (std::uint32_t unit = 0; unit < kUnitCount; ++unit) {
    if (!slots[unit]) continue;
    if (unit >= topology.units() || topology.shards[topology.owner_of_unit(unit)].id != from ||
        topology.shards[topology.wanted_of_unit(unit)].id != to)
      return false;
  }
  return true;
}

std::optional<Topology> settle_hand_overs(const Topology& current, const std::vector<HandOver>& hand_overs) {
  Topology next = current;
  ++next.version.epoch.value;
  next.edited = current.edited_at();
  bool any = false;
  std::set<Id128> ready;
  for (const HandOver& one : hand_overs) {
    const Shard* from = next.find_shard(one.from);
    if (from == nullptr || from->settled != one.number) continue;
    any = true;
    if (!one.stays) ready.insert(one.from);
    next.shards[static_cast<std::size_t>(from - next.shards.data())].settled = next.version;
    const Shard* to = one.to.is_none() ? nullptr : next.find_shard(one.to);
    if (to == nullptr || !are_to_move(next, one.slots, one.from, one.to)) continue;
    for (std::uint32_t unit = 0; unit < next.units(); ++unit) {
      if (one.slots[unit]) next.owner_of_unit(unit) = static_cast<std::uint16_t>(to - next.shards.data());
    }
    const Shard& authority = *next.find_shard(next.authority);
    if (authority.leaves && (to->is_durable() || !authority.is_durable())) next.authority = to->name;
  }
  if (!any) return std::nullopt;
  drop_empty_leavers(next, ready);
  return next;
}

bool name_founders(Topology& topology, const std::vector<ShardFounder>& founders) {
  bool any = false;
  for (Shard& shard : topology.shards) {
    const ShardFounder* founder = find_by(founders, &ShardFounder::shard_name, shard.name);
    if (shard.is_durable() || founder == nullptr || founder->replica.is_none()) continue;
    // A server that has kept the directory of another shard cannot found this one.
    const bool is_of_another =
        std::any_of(topology.shards.begin(), topology.shards.end(), [&](const Shard& other) {
          const bool holds_it = !founder->shard.is_none() && other.id == founder->shard;
          return &other != &shard && (holds_it || other.founder == founder->replica);
        });
    if (is_of_another) continue;
    shard.founder = founder->replica;
    if (!founder->shard.is_none()) shard.id = founder->shard;
    any = true;
  }
  return any;
}

bool is_never_founded(const Shard& shard, const std::vector<ShardFounder>& founders) {
  return shard.is_durable() &&
         std::any_of(founders.begin(), founders.end(), [&shard](const ShardFounder& founder) {
           return founder.replica == shard.founder && !founder.shard.is_none() && founder.shard != shard.id;
         });
}

std::string shards_of_one_founder(const std::vector<ShardFounder>& founders) {
  for (auto one = founders.begin(); one != founders.end(); ++one) {
    const auto twin = std::find_if(one + 1, founders.end(), [one](const ShardFounder& other) {
      return other.replica == one->replica && !one->replica.is_none();
    });
    if (twin == founders.end()) continue;
    return fmt::format(
        "shards '{}' and '{}' are listed at the same server, under two spellings of its address: remove one "
        "of them",
        one->shard_name, twin->shard_name);
  }
  return {};
}

Result<ServersFile> resolve_short_form(const Topology& current, ServersFile file) {
  if (!file.short_form) return file;
  const std::map<Address, std::string_view> holders = address_holders(current);
  for (ShardSpec& spec : file.servers) {
    const auto holder = holders.find(spec.replicas.front());
    if (holder != holders.end()) spec.name = holder->second;
  }
  std::sort(file.servers.begin(), file.servers.end(),
            [](const ShardSpec& a, const ShardSpec& b) { return a.name < b.name; });
  const auto twice =
      std::adjacent_find(file.servers.begin(), file.servers.end(),
                         [](const ShardSpec& a, const ShardSpec& b) { return a.name == b.name; });
  if (twice != file.servers.end()) {
    return Error{
        fmt::format("two addresses belong to shard '{}'; a shard with replicas needs the long form, "
                    "{{\"servers\": [{{\"name\": \"{}\", \"replicas\": [...]}}]}}",
                    twice->name, twice->name)};
  }
  file.short_form = false;
  return file;
}

std::vector<std::string> describe_difference(const std::vector<ShardSpec>& from,
                                             const std::vector<ShardSpec>& to) {
  std::vector<std::string> lines;
  auto a = from.begin();
  auto b = to.begin();
  while (a != from.end() || b != to.end()) {
    if (b == to.end() || (a != from.end() && a->name < b->name)) {
      lines.push_back(fmt::format("- {} {}", a->name, describe(*a)));
      ++a;
    } else if (a == from.end() || b->name < a->name) {
      lines.push_back(fmt::format("+ {} {}", b->name, describe(*b)));
      ++b;
    } else {
      const std::string change = describe_change(*a++, *b);
      if (!change.empty()) lines.push_back(fmt::format("~ {} {}", b->name, change));
      ++b;
    }
  }
  return lines;
}

}  // namespace ringhold
