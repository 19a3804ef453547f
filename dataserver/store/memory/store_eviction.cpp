// The part of Store that makes room. See eviction.h.
#include <algorithm>
#include <memory>
#include <queue>
#include <set>
#include <utility>

#include "dataserver/store/memory/eviction_rank.h"
#include "dataserver/store/memory/eviction_sampler.h"
#include "dataserver/store/store.h"

namespace ringhold {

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

const OccupiedSlots& Store::slots_with_deadlines() {
  if (with_deadlines_ == nullptr) {
    with_deadlines_ = std::make_unique<OccupiedSlots>();
    for (std::size_t slot = 0; slot < deadlines_.size(); ++slot)
      with_deadlines_->add(Slot{static_cast<std::uint16_t>(slot)}, deadlines_[slot].count);
  }
  return *with_deadlines_;
}

EvictionSampler& Store::sampler_for(Evictable which) {
  std::unique_ptr<EvictionSampler>& sampler = samplers_[which.database];
  if (sampler == nullptr || sampler->policy() != which.policy)
    sampler = std::make_unique<EvictionSampler>(*this, which);
  return *sampler;
}

std::size_t Store::evict_slice(UnixMs now, std::uint64_t bytes_max, std::size_t keys_max, Evictable which) {
  if (live_bytes(which) <= bytes_max) return 0;
  age_keys(now);
  EvictionSampler& sampler = sampler_for(which);
  EvictionSampler::Slice slice{now, EvictionSampler::looks_for(keys_max)};
  std::size_t evicted = 0;
  for (; evicted < keys_max && live_bytes(which) > bytes_max; ++evicted) {
    const auto victim = sampler.next_victim(slice);
    if (!victim) break;
    erase(victim->key, victim->place, KeyEvent::kEvicted);
  }
  stats_.evicted += evicted;
  return evicted;
}

// Backups keep idle times in whole seconds, so many keys are tied. Without the hash, the order of the slots
// would decide among them.
std::optional<std::uint64_t> Store::rank_of(Slot slot, const Entry& entry, UnixMs now,
                                            EvictionPolicy policy) {
  constexpr unsigned kHashBits = 64 - kEvictionRankBits;
  if (policy == EvictionPolicy::kNone || is_loading() || !may_evict(entry, policy) ||
      stopped_.contains(slot) || spared().has(database_of(slot)))
    return std::nullopt;
  const std::uint64_t hash = HashOrder::of(entry.key(), seed(slot)).value % (1U << kHashBits);
  return eviction_rank(entry, policy, now, chance_) << kHashBits | hash;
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
  age_keys(now);
  EvictionSampler& sampler = sampler_for(which);
  std::set<const Entry*> picked;
  EvictionSampler::Slice slice{now, EvictionSampler::looks_for(keys_max), &picked};
  keys_max = std::min(keys_max, evictable(which));
  std::vector<NamedKey> keys;
  for (std::uint64_t found = 0; found < bytes && keys.size() < keys_max;) {
    const auto victim = sampler.next_victim(slice);
    if (!victim) break;
    picked.insert(victim->place.entry);
    found += entry_bytes(*victim->place.entry);
    keys.push_back({database_of(victim->key.slot), std::string(victim->key.bytes)});
  }
  return keys;
}

}  // namespace ringhold
