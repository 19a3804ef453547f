// Evictor chooses the keys that have to go when memory is at its limit, and removes them. Each Store owns
// one.
//
// eviction_rank.h defines the order of each policy, and eviction_sampler.h explains how keys with a high rank
// are found.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "dataserver/store/memory/eviction.h"
#include "dataserver/store/store.h"

namespace ringhold {

class EvictionSampler;

class Evictor {
 public:
  explicit Evictor(Store& store);
  ~Evictor();

  // Returns how many keys may be evicted.
  std::uint64_t evictable(Evictable which) const {
    if (store_.is_loading(which.database.value_or(Database())) || which.policy == EvictionPolicy::kNone)
      return 0;
    if (which.database || spared().any()) return evictable_by_database(which);
    return evicts_any_key(which.policy) ? store_.size() : store_.deadlines();
  }
  // Evicts up to `keys_max` keys, until Store::live_bytes(which) is at most `bytes_max`. Returns how many
  // keys it has evicted.
  std::size_t evict_slice(UnixMs now, std::uint64_t bytes_max, std::size_t keys_max, Evictable which = {});
  // Ranks all keys, and evicts them in the policy's exact order until Store::live_bytes() is at most
  // `bytes_max`. Returns the lowest rank that was evicted, or 0 if the evictable keys were not enough.
  // Precondition: Store::live_bytes() > bytes_max.
  std::uint64_t evict_exactly(UnixMs now, std::uint64_t bytes_max, EvictionPolicy policy);
  // Returns the key's rank, or nullopt if the policy may not evict the key. The key with the highest rank is
  // evicted first. Keys that the policy does not tell apart are ranked by their hash.
  std::optional<std::uint64_t> rank_of(Slot slot, const Entry& entry, UnixMs now, EvictionPolicy policy);
  // Returns the keys that evict_slice() would remove to free `bytes`, but does not remove them.
  std::vector<NamedKey> pick_victims(UnixMs now, std::uint64_t bytes, std::size_t keys_max,
                                     Evictable which = {});

  // From now on, keys of these databases are evicted only if an Evictable names their database.
  void spare(DatabaseSet databases) { spared_ = databases; }
  // Returns the databases that were passed to spare(), and those that are being loaded.
  DatabaseSet spared() const { return DatabaseSet(spared_.bits() | store_.loading_.bits()); }

 private:
  std::uint64_t evictable_by_database(Evictable which) const;
  EvictionSampler& sampler_for(Evictable which);

  Store& store_;
  DatabaseSet spared_;
  // One sampler for each database with a quota, and one (under nullopt) for the whole shard.
  std::map<std::optional<Database>, std::unique_ptr<EvictionSampler>> samplers_;
};

}  // namespace ringhold
