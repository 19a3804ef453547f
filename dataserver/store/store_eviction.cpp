// The part of Store that makes room. See eviction.h.
#include <algorithm>
#include <queue>
#include <set>
#include <utility>

#include "common/base/bug.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace {

bool may_evict(const Entry& entry, Evictable which) {
  return evicts_any_key(which.policy) || entry.has_deadline();
}

// The key with the highest rank goes first.
std::uint64_t eviction_rank(const Entry& entry, EvictionPolicy policy, UnixMs now, RandomSequence& chance) {
  const auto idle = static_cast<std::uint64_t>(entry.idle_ms(now));
  switch (policy) {
    case EvictionPolicy::kAllKeysLru:
    case EvictionPolicy::kVolatileLru:
      return broken(Bug::kNewestEvicted) ? ~idle : idle;
    case EvictionPolicy::kAllKeysLfu:
    case EvictionPolicy::kVolatileLfu:
      return ~std::uint64_t{entry.frequency(now)} << 48U | idle;
    case EvictionPolicy::kVolatileTtl:
      return ~static_cast<std::uint64_t>(entry.deadline());
    case EvictionPolicy::kAllKeysRandom:
    case EvictionPolicy::kVolatileRandom:
    case EvictionPolicy::kNone:
      break;
  }
  return chance.next();
}

}  // namespace

// The shard may evict a tenant's keys only if the tenant would give up any of them, too.
void Store::set_tenants(TenantTable tenants) {
  tenants_ = std::move(tenants);
  DatabaseSet kept;
  DatabaseSet counted;
  for (const Tenant& tenant : tenants_.all()) {
    if (!evicts_any_key(tenant.settings.eviction)) kept.add(tenant.all_databases());
    if (is_lfu(tenant.settings.eviction)) counted.add(tenant.all_databases());
  }
  spare_from_eviction(kept);
  count_uses_in(counted);
}

void Store::count_all_uses(bool counts) {
  counts_all_uses_ = counts;
  count_uses_in(counted_);
}

void Store::count_uses_in(DatabaseSet databases) {
  counted_ = databases;
  counts_any_uses_ = counts_all_uses_ || counted_.any();
}

// A use counts with Redis's odds at its default lfu-log-factor: 100 uses give about 10, a million 255.
Place Store::count_use(Place place, UnixMs now) {
  constexpr std::uint64_t kLogFactor = 10;
  if (!counts_uses()) {
    place.entry->touch(now);
    return place;
  }
  std::uint8_t frequency = place.entry->frequency(now);
  const auto above = static_cast<std::uint64_t>(std::max(frequency - Entry::kFirstFrequency, 0));
  if (frequency < UINT8_MAX && chance_.below(above * kLogFactor + 1) == 0) ++frequency;
  place.entry->touch(now, frequency);
  return place;
}

std::uint64_t Store::evictable_by_database(Evictable which) const {
  const bool is_any = evicts_any_key(which.policy);
  const auto count_in = [&](Database database) {
    const DatabaseFigures one = figures(database);
    return is_any ? one.keys : one.expires;
  };
  if (which.database) return count_in(*which.database);
  std::uint64_t count = is_any ? size_ : deadlines();
  spared().for_each([&](Database database) { count -= count_in(database); });
  return count;
}

bool Store::may_evict_from(std::uint32_t slot, Evictable which) const {
  if (evicts_any_key(which.policy) ? slots_[slot].table.empty() : deadlines_[slot].count == 0) return false;
  const Slot own{static_cast<std::uint16_t>(slot)};
  return !stopped_.contains(own) && (which.database || !spared().has(database_of(own)));
}

// Offers the next keys of the sweep to the pool.
void Store::sample_for_eviction(UnixMs now, Evictable which, EvictionPool& pool) {
  const std::uint32_t first = which.database ? first_slot(*which.database) : 0;
  const std::size_t end = which.database ? end_slot(*which.database) : slots_.size();
  std::size_t met = 0;
  std::size_t looks = 0;
  const auto is_enough = [&] { return met >= EvictionPool::kSamples || looks >= EvictionPool::kLooks; };
  for (std::uint32_t slots = 0; !is_enough() && slots <= end - first; ++slots) {
    ScanPosition& at = pool.sweep;
    if (at.slot < first || at.slot >= end) at = {first, 0};
    if (!may_evict_from(at.slot, which)) {
      at = at.next_slot();
      continue;
    }
    const EntryTable& table = slots_[at.slot].table;
    const std::uint64_t seed = seed_of(at.slot);
    auto* bucket = table.first_from(at.order(), seed);
    for (; bucket != nullptr && !is_enough(); bucket = table.next(bucket), ++looks) {
      const Entry& entry = *EntryTable::entry_of(*bucket);
      if (!may_evict(entry, which)) continue;
      ++met;
      pool.offer({eviction_rank(entry, which.policy, now, chance_), entry.last_used(), at.slot,
                  EntryTable::order_of(*bucket, seed)});
    }
    if (bucket != nullptr) {
      const ScanPosition next = ScanPosition::of(at.slot, EntryTable::order_of(*bucket, seed));
      // Keys that share a position are met again rather than passed over, unless that would never end.
      at = next == at ? ScanPosition{at.slot, at.hash + 1} : next;
    } else {
      at = at.next_slot();
    }
  }
}

std::optional<std::pair<HashedKey, Place>> Store::take_victim(UnixMs now, Evictable which) {
  age_keys(now);
  EvictionPool& pool = eviction_pools_[which.database];
  if (std::exchange(pool.policy, which.policy) != which.policy) pool.clear();
  sample_for_eviction(now, which, pool);
  const auto victim = pool.take();
  if (!victim || !may_evict_from(victim->slot, which)) return std::nullopt;
  const std::uint64_t seed = seed_of(victim->slot);
  auto* bucket = slots_[victim->slot].table.first_from(victim->order, seed);
  if (bucket == nullptr || EntryTable::order_of(*bucket, seed) != victim->order) return std::nullopt;
  Entry* entry = EntryTable::entry_of(*bucket);
  if (entry->last_used() != victim->last_used || !may_evict(*entry, which)) return std::nullopt;
  const Slot slot{static_cast<std::uint16_t>(victim->slot)};
  return std::pair(HashedKey{entry->key(), slot, victim->order}, Place{entry, bucket});
}

std::size_t Store::evict_slice(UnixMs now, std::uint64_t bytes_max, std::size_t keys_max, Evictable which) {
  std::size_t evicted = 0;
  // Where candidates turn out to be gone, or in use again, others take their place.
  std::size_t tries = keys_max + EvictionPool::kSize;
  while (live_bytes(which) > bytes_max && evicted < keys_max && evictable(which) > 0 && tries-- > 0) {
    const auto victim = take_victim(now, which);
    if (!victim) continue;
    erase(victim->first, victim->second, KeyEvent::kEvicted);
    ++evicted;
  }
  stats_.evicted += evicted;
  return evicted;
}

std::optional<std::uint64_t> Store::rank_of(Slot slot, const Entry& entry, UnixMs now,
                                            EvictionPolicy policy) {
  const Evictable which{policy};
  if (policy == EvictionPolicy::kNone || is_loading() || !may_evict(entry, which) ||
      !may_evict_from(slot.value, which))
    return std::nullopt;
  return eviction_rank(entry, policy, now, chance_);
}

std::uint64_t Store::evict_exactly(UnixMs now, std::uint64_t bytes_max, EvictionPolicy policy) {
  struct Victim {
    std::uint64_t rank;
    const Entry* entry;
    Slot slot;
    bool operator<(const Victim& other) const { return rank > other.rank; }
  };
  if (evictable({policy}) == 0) return 0;
  const std::uint64_t excess = live_bytes() - bytes_max;
  // The highest ranks so far that free enough, with the lowest on top.
  std::priority_queue<Victim> victims;
  std::uint64_t bytes = 0;
  for_each_place([&](Slot slot, Place place) {
    const std::optional<std::uint64_t> rank = rank_of(slot, *place.entry, now, policy);
    if (!rank || (bytes >= excess && *rank <= victims.top().rank)) return;
    victims.push({*rank, place.entry, slot});
    bytes += place.entry->bytes();
    for (; bytes - victims.top().entry->bytes() >= excess; victims.pop())
      bytes -= victims.top().entry->bytes();
  });
  const std::uint64_t lowest = bytes >= excess ? victims.top().rank : 0;
  stats_.evicted += victims.size();
  for (; !victims.empty(); victims.pop()) {
    const HashedKey key = hash_anew(victims.top().entry->key(), database_of(victims.top().slot));
    auto* bucket = slots_[key.slot.value].table.find(key.order, key.bytes);
    erase(key, {EntryTable::entry_of(*bucket), bucket}, KeyEvent::kEvicted);
  }
  return lowest;
}

std::vector<NamedKey> Store::pick_victims(UnixMs now, std::uint64_t bytes, std::size_t keys_max,
                                          Evictable which) {
  std::vector<NamedKey> keys;
  std::set<const Entry*> picked;
  std::size_t repeats = 0;
  std::uint64_t found = 0;
  std::size_t tries = keys_max + EvictionPool::kSize;
  keys_max = std::min(keys_max, evictable(which));
  while (found < bytes && keys.size() < keys_max && tries-- > 0) {
    const auto victim = take_victim(now, which);
    if (!victim) continue;
    // Where few keys may go, the sweep comes round to those that it has picked.
    if (!picked.insert(victim->second.entry).second) {
      if (++repeats > EvictionPool::kSize) break;
      continue;
    }
    found += entry_bytes(*victim->second.entry);
    keys.push_back({database_of(victim->first.slot), std::string(victim->first.bytes)});
  }
  return keys;
}

}  // namespace ringhold
