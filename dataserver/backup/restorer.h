// Restorer: makes keys of a backup's records: for a store, or only to see that they can be made.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "common/base/result.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/seen_keys.h"
#include "dataserver/store/store.h"

namespace ringhold {

// For a check: drops what a value has so far if that is limits::kCheckedValueBytesMax or more, except what
// its next items are checked against. A single value may be most of the data.
void drop_checked_items(Store& store, const HashedKey& key);

class Restorer {
 public:
  // Fills `store`, without the keys that have expired at `now`.
  Restorer(Store& store, UnixMs now);
  // Only checks: each value is dropped when it is whole, or has limits::kCheckedValueBytesMax. `seed`: see
  // SeenKeys.
  explicit Restorer(std::uint64_t seed = 0);
  ~Restorer();
  Restorer(const Restorer&) = delete;
  Restorer& operator=(const Restorer&) = delete;

  // See TakeRecord.
  Result<void> take(const BackupRecord& record, bool first, bool last);
  // Frees about `steps` items of the values that a check has dropped; true while there are more.
  bool free_dropped(std::size_t steps) { return scratch_ != nullptr && scratch_->free_slice(steps); }
  std::uint64_t expired() const { return expired_; }

 private:
  std::unique_ptr<Store> scratch_;  // null: the keys are kept
  std::optional<SeenKeys> seen_;    // of a check
  Store& store_;
  UnixMs now_ = 0;
  std::uint64_t value_bytes_max_ = store_.options().value_bytes_max;
  std::uint64_t expired_ = 0;
};

}  // namespace ringhold
