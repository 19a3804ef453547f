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
    std::function<void(std::vector<LockGrant> grants)> loaded;
    std::function<void(std::size_t share, const StepAnswer& answer)> failed;
    std::function<void(std::string_view error)> refused;  // `error` is the reply for the clients.
  };

  // All references must outlive this object.
  CopyFetch(TransactionHome& home, const GroupPlan& plan, Store& store, Hooks hooks)
      : home_(home), plan_(plan), store_(store), hooks_(std::move(hooks)) {}

  // Precondition: there is something to fetch.
  void begin(const Id128& attempt, std::vector<LockGrant> grants, CopyPlan copies);

 private:
  struct Pages {
    std::deque<std::string> packed;
    std::size_t bytes = 0;
  };

  void request_page(std::size_t share, const CopyStep& step);
  void on_page(std::size_t share, StepAnswer answer);
  Result<void> check_transfer() const;
  void unpack_for_time_slice();
  Result<void> unpack_next_piece(std::size_t share);

  TransactionHome& home_;
  const GroupPlan& plan_;
  Store& store_;
  Hooks hooks_;
  Id128 attempt_;
  std::vector<LockGrant> grants_;
  std::optional<CopyPlan::Transfer> transfer_;
  std::vector<Pages> pages_;           // The pages received from each shard.
  std::size_t unfinished_shards_ = 0;  // The number of shards that have more pages to send.
  std::size_t page_offset_ = 0;        // The read position in the first remaining page.
  BackupRecord partial_value_;
  Guard guard_;
};

}  // namespace ringhold
