// AttemptLocks: sends the LOCKs of a group, and holds the locks until they are released or an outcome stands
// for them. Whatever is granted after that is unlocked when its answer comes.
//
// Part of a GroupAttempt.
#pragma once

#include "common/base/guard.h"
#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

class AttemptLocks {
 public:
  struct Options {
    Slot home_slot;
    bool is_for_group = false;         // see LockRequest
    std::uint64_t copy_bytes_max = 0;  // at each shard
    // If set, it asks one shard after the other, and waits in line. Else it asks all at once.
    std::optional<MonoTime> waits_until;
  };
  // They are called in later callbacks, and may call acquire() and release().
  struct Hooks {
    std::function<void(std::size_t share, const StepAnswer& answer)> answered;
    std::function<void(std::vector<LockGrant> grants)> all_answered;
    std::function<void()> unlocked;  // awaited_shards() has become shorter after a release
  };

  // `plan` outlives it.
  AttemptLocks(TransactionHome& home, const GroupPlan& plan, Hooks hooks)
      : home_(home), plan_(plan), hooks_(std::move(hooks)) {}

  // Releases what it has, and begins with a new id.
  void acquire(const Options& options);
  void release();
  // A COMMIT may have counted, so only its outcome or an ASK may end the locks.
  void leave_to_outcome();

  // None unless it is acquiring or holding locks.
  const Id128& id() const { return id_; }
  bool waits() const { return options_.waits_until.has_value(); }
  // When the first lock was granted; nullopt if it holds none.
  std::optional<MonoTime> held_since() const {
    return held_.empty() ? std::nullopt : std::optional(held_since_);
  }
  // The shards that have not answered a LOCK or a release.
  const std::multiset<Id128>& awaited_shards() const { return awaited_; }

 private:
  LockRequest request_for(const GroupPlan::Share& share) const;
  void ask(std::size_t share);
  void on_answer(std::size_t share, const Id128& id, LockGrant answer);
  void abort(const Id128& shard, const Id128& id);

  TransactionHome& home_;
  const GroupPlan& plan_;
  const Hooks hooks_;
  Options options_;
  Id128 id_;
  std::vector<LockGrant> grants_;  // for each share
  std::size_t answers_ = 0;
  std::optional<Id128> in_line_at_;  // the shard where a LOCK may be waiting
  std::vector<Id128> held_;          // shards
  MonoTime held_since_{};
  std::multiset<Id128> awaited_;
  Guard guard_;
};

}  // namespace ringhold
