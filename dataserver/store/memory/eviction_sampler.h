// EvictionSampler finds the keys that a policy evicts next, regardless of the slot or database in which they
// are stored. The Evictor owns one sampler for the shard, and one for each database with a quota.
//
// Think of the keys that may be evicted as lying on a line. Each slot has a part of the line that is as long
// as its number of such keys, and a key's hash gives its position within that part. A sample is a short
// window of the line. All windows have the same length and their starts are spread evenly, so every key is
// sampled equally often, and no large slot or database is ever sampled for long. The keys of a window are
// neighbours in their tables, which makes them cheap to reach. Where few keys of a slot have a deadline, a
// volatile policy skips the others with the help of DeadlineMarks.
//
// The sampled keys with the highest ranks wait in a pool, and the highest of them is the next victim.
// tests/unit/store/memory/eviction_traces_test.cpp compares the result with an exact LRU list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

#include "dataserver/store/keyspace/tag_table.h"
#include "dataserver/store/memory/eviction.h"
#include "dataserver/store/memory/eviction_pool.h"
#include "dataserver/store/store.h"

namespace ringhold {

class EvictionSampler {
 public:
  struct Victim {
    HashedKey key;
    Place place;
  };

  // The state of one bounded round of eviction, between two of which the server handles commands.
  struct Slice {
    UnixMs now = 0;
    // The number of keys that may still be examined. This limits the duration of the round, but never
    // shortens a sample, because an unfinished sample continues in the next round.
    std::int64_t looks_left = 0;
    // The keys that this round has already chosen, but that are still in the store. They must not be chosen
    // again. May be null.
    const std::set<const Entry*>* picked = nullptr;
  };
  // Returns a value of `looks_left` that suffices for this many victims, unless few keys of a slot are
  // evictable.
  static std::int64_t looks_for(std::size_t victims);

  EvictionSampler(Store& store, Evictable which) : store_(store), evictable_(which) {}
  EvictionPolicy policy() const { return evictable_.policy; }

  // Returns the next key to evict, or nullopt if no key may be evicted or `slice.looks_left` is used up.
  std::optional<Victim> next_victim(Slice& slice);

 private:
  bool take_samples(Slice& slice, std::uint64_t keys);
  void walk_window(Slice& slice, EvictionPolicy policy);
  std::uint64_t sample_marked(Slice& slice, EvictionPolicy policy, std::uint32_t slot, TagRange tags);
  template <bool kRenewsMarks>
  void sample_tags(Slice& slice, EvictionPolicy policy, std::uint32_t slot, TagRange tags);
  std::optional<Victim> confirm(const Slice& slice, const EvictionPool::Candidate& candidate);
  bool is_excluded(const Slice& slice, std::uint32_t slot, const Entry& entry) const;
  DatabaseSet databases() const;

  Store& store_;
  Evictable evictable_;
  EvictionPool pool_;
  // The start of the latest window, as a fraction of the line in units of 2^-64.
  std::uint64_t window_start_ = 0;
  // The position at which the latest window continues, and its remaining length. Each key adds kKeyLength to
  // the line.
  std::uint64_t position_ = 0;
  std::uint64_t window_length_left_ = 0;
};

}  // namespace ringhold
