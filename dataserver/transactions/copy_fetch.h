// CopyFetch: brings the copies that were too large for the answers to LOCKs into a store, in slices.
//
//   COPY to each shard, page by page ─▶ unpack ─▶ loaded
//
// Unpacking costs most, so it begins when all pages have come: a value that is too large to be written is
// refused before that. It ends at the first step that fails, or when it is destroyed.
//
// Part of a GroupAttempt.
#pragma once

#include <deque>

#include "dataserver/backup/backup_records.h"
#include "dataserver/transactions/copy_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

class CopyFetch {
 public:
  // One of them is called, in a later callback. It may destroy the fetch.
  struct Hooks {
    std::function<void(std::vector<LockGrant> grants)> loaded;
    std::function<void(std::size_t share, const StepAnswer& answer)> failed;
    std::function<void(std::string_view error)> refused;  // the error is for the clients
  };

  // All references outlive it.
  CopyFetch(TransactionHome& home, const GroupPlan& plan, Store& store, Hooks hooks)
      : home_(home), plan_(plan), store_(store), hooks_(std::move(hooks)) {}

  // Precondition: there is something to fetch.
  void begin(const Id128& attempt, std::vector<LockGrant> grants, CopyPlan copies);

 private:
  struct Pages {
    std::deque<std::string> packed;
    std::size_t bytes = 0;
  };

  void ask(std::size_t share, const CopyStep& step);
  void on_page(std::size_t share, StepAnswer answer);
  Result<void> check_transfer() const;
  void unpack_slice();
  Result<void> unpack_next_piece(std::size_t share);

  TransactionHome& home_;
  const GroupPlan& plan_;
  Store& store_;
  Hooks hooks_;
  Id128 attempt_;
  std::vector<LockGrant> grants_;
  std::optional<CopyPlan::Transfer> transfer_;
  std::vector<Pages> pages_;  // for each share
  std::size_t awaited_ = 0;   // shares with more pages
  std::size_t offset_ = 0;    // in the first page that is left
  BackupRecord open_value_;
  Guard guard_;
};

}  // namespace ringhold
