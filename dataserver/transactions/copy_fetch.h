// CopyFetch fetches copies of keys that were too large to come with the LOCK answers, and loads them into a
// store. It requests the copies from each shard page by page, and then unpacks them in short time slices.
//
// Unpacking is the most expensive phase, so it starts only after all pages have arrived. A value that is too
// large to be written is refused before then. The fetch ends when a request fails, or when it is destroyed.
//
// Owned by a GroupAttempt.
#pragma once

#include <deque>

#include "dataserver/backup/backup_records.h"
#include "dataserver/transactions/copy_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

class CopyFetch {
 public:
  // Exactly one hook is called, in a later callback. The hook may destroy the fetch.
  struct Hooks {
    // Called when all copies are in the store.
    std::function<void(std::vector<LockGrant> grants)> loaded;
    // Called if a request to a shard has failed. `share` is the shard's index in GroupPlan::shares.
    std::function<void(std::size_t share, const StepAnswer& answer)> failed;
    // Called if the transactions must be refused. `error` is the reply for their clients.
    std::function<void(std::string_view error)> refused;
  };

  // All references must outlive this object.
  CopyFetch(TransactionHome& home, const GroupPlan& plan, Store& store, Hooks hooks)
      : home_(home), plan_(plan), store_(store), hooks_(std::move(hooks)) {}

  // Precondition: there is something to fetch.
  void begin(const Id128& attempt, std::vector<LockGrant> grants, CopyPlan copies);

 private:
  // The pages of copies that one shard has sent.
  struct Pages {
    std::deque<std::string> packed;  // The pages that have not been unpacked yet.
    std::size_t bytes = 0;           // The total size of all pages so far.
  };

  void request_page(std::size_t share, const CopyStep& step);
  void on_page(std::size_t share, StepAnswer answer);
  // Returns an error if the value that a RENAME or COPY fetches is already too large to be written to its
  // target.
  Result<void> check_value_fits_target() const;
  void unpack_for_time_slice();
  Result<void> unpack_next_piece(std::size_t share);

  TransactionHome& home_;
  const GroupPlan& plan_;
  Store& store_;
  Hooks hooks_;
  // The id under which the shards hold the locks.
  Id128 attempt_;
  // Each shard's answer to its LOCK.
  std::vector<LockGrant> grants_;
  // Set for a single RENAME or COPY. It names the shards of the source and the target.
  std::optional<CopyPlan::Transfer> transfer_;
  std::vector<Pages> pages_;                // The pages received from each shard.
  std::size_t unfinished_shard_count_ = 0;  // The number of shards that have more pages to send.
  std::size_t page_offset_ = 0;             // The read position in the first remaining page.
  // The value that is being unpacked, if the value was split into several pieces.
  BackupRecord partial_value_;
  Guard guard_;
};

}  // namespace ringhold
