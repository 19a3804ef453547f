#include "dataserver/store/memory/evictor.h"

#include <algorithm>
#include <memory>
#include <queue>
#include <set>
#include <utility>

#include "dataserver/store/memory/eviction_rank.h"
#include "dataserver/store/memory/eviction_sampler.h"

namespace ringhold {

Evictor::Evictor(Store& store) : store_(store) {}

Evictor::~Evictor() = default;

std::uint64_t Evictor::evictable_by_database(Evictable which) const {
  const bool is_any = evicts_any_key(which.policy);
  const auto count_in = [&](Database database) {
    const DatabaseFigures one = store_.figures(database);
    return is_any ? one.keys : one.expires;
  };
  if (which.database) return count_in(*which.database);
  std::uint64_t count = is_any ? store_.size() : store_.deadlines();
  spared().for_each([&](Database database) { count -= count_in(database); });
  return count;
}

EvictionSampler& Evictor::sampler_for(Evictable which) {
  std::unique_ptr<EvictionSampler>& sampler = samplers_[which.database];
  if (sampler == nullptr || sampler->policy() != which.policy)
    sampler = std::make_unique<EvictionSampler>(store_, which);
  return *sampler;
}

std::size_t Evictor::evict_slice(UnixMs now, std::uint64_t bytes_max, std::size_t keys_max, Evictable which) {
  if (store_.live_bytes(which) <= bytes_max) return 0;
  store_.age_keys(now);
  EvictionSampler& sampler = sampler_for(which);
  EvictionSampler::Slice slice{now, EvictionSampler::looks_for(keys_max)};
  std::size_t evicted = 0;
  for (; evicted < keys_max && store_.live_bytes(which) > bytes_max; ++evicted) {
    const auto victim = sampler.next_victim(slice);
    if (!victim) break;
    store_.erase(victim->key, victim->place, KeyEvent::kEvicted);
  }
  store_.count_evicted(evicted);
  return evicted;
}

// The key's hash breaks ties between ranks. Backups keep idle times in whole seconds, so many keys are tied,
// and the order of the slots would otherwise decide among them.
std::optional<std::uint64_t> Evictor::rank_of(Slot slot, const Entry& entry, UnixMs now,
                                              EvictionPolicy policy) {
  constexpr unsigned kHashBits = 64 - kEvictionRankBits;
  if (policy == EvictionPolicy::kNone || store_.is_loading() || !may_evict(entry, policy) ||
      store_.stopped_.has_key(entry.key(), slot) || spared().has(database_of(slot)))
    return std::nullopt;
  const std::uint64_t hash = HashOrder::of(entry.key(), store_.seed(slot)).value % (1U << kHashBits);
  return eviction_rank(entry, policy, now, store_.chance_) << kHashBits | hash;
}

std::uint64_t Evictor::evict_exactly(UnixMs now, std::uint64_t bytes_max, EvictionPolicy policy) {
  struct Victim {
    std::uint64_t rank;
    const Entry* entry;
    Slot slot;
    bool operator<(const Victim& other) const { return rank > other.rank; }
  };
  if (evictable({policy}) == 0) return 0;
  const std::uint64_t excess = store_.live_bytes() - bytes_max;
  // The highest-ranked keys so far that together free enough memory. The lowest-ranked of them is on top of
  // the heap.
  std::priority_queue<Victim> victims;
  std::uint64_t bytes = 0;
  store_.for_each_place([&](Slot slot, Place place) {
    const std::optional<std::uint64_t> rank = rank_of(slot, *place.entry, now, policy);
    if (!rank || (bytes >= excess && *rank <= victims.top().rank)) return;
    victims.push({*rank, place.entry, slot});
    bytes += place.entry->bytes();
    for (; bytes - victims.top().entry->bytes() >= excess; victims.pop())
      bytes -= victims.top().entry->bytes();
  });
  const std::uint64_t lowest = bytes >= excess ? victims.top().rank : 0;
  store_.count_evicted(victims.size());
  for (; !victims.empty(); victims.pop()) {
    const HashedKey key = store_.hash_anew(victims.top().entry->key(), database_of(victims.top().slot));
    auto* bucket = store_.slots_[key.slot.value].table.find(key.order, key.bytes);
    store_.erase(key, {EntryTable::entry_of(*bucket), bucket}, KeyEvent::kEvicted);
  }
  return lowest;
}

std::vector<NamedKey> Evictor::pick_victims(UnixMs now, std::uint64_t bytes, std::size_t keys_max,
                                            Evictable which) {
  store_.age_keys(now);
  EvictionSampler& sampler = sampler_for(which);
  std::set<const Entry*> picked;
  EvictionSampler::Slice slice{now, EvictionSampler::looks_for(keys_max), &picked};
  keys_max = std::min(keys_max, evictable(which));
  std::vector<NamedKey> keys;
  for (std::uint64_t found = 0; found < bytes && keys.size() < keys_max;) {
    const auto victim = sampler.next_victim(slice);
    if (!victim) break;
    picked.insert(victim->place.entry);
    found += store_.entry_bytes(*victim->place.entry);
    keys.push_back({database_of(victim->key.slot), std::string(victim->key.bytes)});
  }
  return keys;
}

}  // namespace ringhold
