// Restorer builds keys from the records of a backup, either to fill a store or only to check the records.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "common/base/result.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/seen_keys.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Limits the memory that verifying a backup needs, because a single value may be most of the data. If the
// partly read value at `key` has reached limits::checked_value_bytes_max, the function drops the value's
// items. It keeps only the data that is needed to validate later items.
void drop_checked_items(Store& store, const HashedKey& key);

class Restorer {
 public:
  // Fills `store`, and skips the keys that have expired at `now`.
  Restorer(Store& store, UnixMs now);
  // Only checks the records. Each value is dropped when it is complete, or when it reaches
  // limits::checked_value_bytes_max. `seed` is passed to SeenKeys.
  explicit Restorer(std::uint64_t seed = 0);
  ~Restorer();
  Restorer(const Restorer&) = delete;
  Restorer& operator=(const Restorer&) = delete;

  // Adds one record of the backup to the store. TakeRecord describes the arguments.
  Result<void> take(const BackupRecord& record, bool first, bool last);
  // Frees about `steps` items of the values that a check has dropped. Returns true if there is more to free.
  bool free_dropped(std::size_t steps) {
    return scratch_store_ != nullptr && scratch_store_->free_slice(steps);
  }
  // Returns the number of keys that were skipped because they had expired.
  std::uint64_t expired() const { return expired_keys_; }

 private:
  // The temporary store that is used if the records are only checked. Otherwise null.
  std::unique_ptr<Store> scratch_store_;
  std::optional<SeenKeys> seen_keys_;  // Detects duplicate keys. Set only if the records are only checked.
  Store& store_;
  // Keys that have expired at this time are skipped.
  UnixMs now_ = 0;
  std::uint64_t value_bytes_max_ = store_.options().value_bytes_max;
  std::uint64_t expired_keys_ = 0;
};

}  // namespace ringhold
