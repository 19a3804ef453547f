// BoundedRestorer restores a backup into a cache without exceeding the cache's memory limit. It keeps the
// keys that the eviction policy values most.
//
// A backup is in slot order, so sampled eviction would examine the first slots again and again, and evict
// recently used keys from them. Instead, whenever the store is a sixteenth above the limit, this class ranks
// all keys and evicts exactly the least valuable.
#pragma once

#include <cstdint>
#include <set>

#include "dataserver/backup/restore.h"
#include "dataserver/backup/restorer.h"

namespace ringhold {

class BoundedRestorer {
 public:
  // The restorer skips the keys in `too_large`. If it finds an evictable value that exceeds the limit by
  // itself, it adds the key to `too_large`.
  BoundedRestorer(Store& store, UnixMs now, const RestoreBound& bound, std::set<NamedKey>& too_large)
      : store_(store), now_(now), bound_(bound), oversized_keys_(too_large) {}

  // Adds one record of the backup to the store. TakeRecord describes the arguments.
  Result<void> take(const BackupRecord& record, bool first, bool last);
  // Must be called after the last record. Returns 0 on success. The restore fails if the keys that may not be
  // evicted need more than RestoreBound::ceiling. The function then returns the number of bytes that these
  // keys need, and the store is incomplete.
  std::uint64_t finish();
  // Returns the number of keys that were skipped because they had expired.
  std::uint64_t expired() const { return restorer_.expired(); }

 private:
  bool belongs_to_evicted_value(const BackupRecord& record, const HashedKey& key, bool last);
  void evict_to_limit();

  Store& store_;
  const UnixMs now_;
  // The cache's memory limit and eviction policy.
  const RestoreBound bound_;
  // The keys that are skipped because each of them alone exceeds the memory limit.
  std::set<NamedKey>& oversized_keys_;
  Restorer restorer_{store_, now_};
  // The keys of the large values that have been read only partly so far.
  std::set<NamedKey> partial_keys_;
  // The lowest eviction rank among the keys that the last eviction removed.
  std::uint64_t evicted_rank_ = UINT64_MAX;
  // The size of the store after the last eviction, but at least the limit.
  std::uint64_t bytes_after_eviction_ = bound_.bytes_max;
  // The memory that the unevictable keys need, once they exceed the ceiling. From then on, keys are only
  // measured and not kept.
  std::uint64_t needed_bytes_ = 0;
};

}  // namespace ringhold
