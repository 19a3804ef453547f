// BoundedRestorer: a Restorer that keeps a cache within its memory bound, and keeps the keys that the
// eviction policy ranks best.
//
// A file is in slot order, so sampled eviction would meet the first slots again and again, and take recently
// used keys from them. Instead, whenever the store is a sixteenth above the bound, it evicts exactly.
#pragma once

#include <cstdint>
#include <set>

#include "dataserver/backup/restore.h"
#include "dataserver/backup/restorer.h"

namespace ringhold {

class BoundedRestorer {
 public:
  // `too_large` has keys that are left out, and gets the evictable ones that alone are above the bound.
  BoundedRestorer(Store& store, UnixMs now, const RestoreBound& bound, std::set<NamedKey>& too_large)
      : store_(store), now_(now), bound_(bound), too_large_(too_large) {}

  // See TakeRecord.
  Result<void> take(const BackupRecord& record, bool first, bool last);
  // Call it after the last record. Returns 0, or the memory that the keys need which may not be evicted, if
  // that is above the ceiling; then the store is incomplete.
  std::uint64_t finish();
  std::uint64_t expired() const { return restorer_.expired(); }

 private:
  bool is_dropped(const BackupRecord& record, const HashedKey& key, bool last);
  void evict();

  Store& store_;
  const UnixMs now_;
  const RestoreBound bound_;
  std::set<NamedKey>& too_large_;
  Restorer restorer_{store_, now_};
  std::set<NamedKey> growing_;                   // values that have got items, and get more parts
  std::uint64_t evicted_rank_ = UINT64_MAX;      // the lowest of the last eviction
  std::uint64_t kept_bytes_ = bound_.bytes_max;  // what that has left, but at least the bound
  std::uint64_t needed_bytes_ = 0;               // once it is not 0, keys are only measured
};

}  // namespace ringhold
