// GroupDecision decides what the shards have to execute for a group of transactions that share their locks.
// It handles the transactions, called members, one after the other, on a shared set of key copies, and adds
// up what they require of each shard. The first participating member is decided as if it were alone.
#pragma once

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/group_writes.h"

namespace ringhold {

class GroupDecision {
 public:
  enum class Fate : std::uint8_t {
    // The transaction must wait for the next group, because it conflicts with earlier ones or would exceed a
    // size limit.
    kDeferred,
    kAbsent,
    kAccepted,
    kRefused,
    kTooSlow,
  };
  struct Member {
    Fate fate = Fate::kDeferred;
    std::string error;             // The reply for the client. Set if `fate` is kRefused.
    TransactionDecision decision;  // Set if `fate` is kAccepted.
  };

  // `grants` holds each shard's LOCK answer. Call leave_out() for every transaction that uses a shard which
  // has not granted its lock.
  GroupDecision(std::shared_ptr<const GroupPlan> plan, std::vector<LockGrant> grants,
                std::size_t bytes_max = limits::group_bytes_max);

  void leave_out(std::size_t member) { members_[member].fate = Fate::kAbsent; }
  // Before the call, the scratch store must contain nothing but the fetched copies. If the store is used, it
  // is empty afterwards. A script may pause during this call.
  void decide(const CopyRun::Environment& environment, const Clock& clock);

  // --- while a script is paused ---
  std::size_t running_member() const { return running_member_; }
  // Discards the writes of the transaction whose script is paused. The caller has to stop the script.
  void stop_running_member(Fate fate, std::string_view error);

  // --- after decide() ---
  Member& member(std::size_t position) { return members_[position]; }
  const std::vector<std::size_t>& accepted() const { return accepted_; }
  std::size_t bytes() const { return bytes_; }
  // Returns the number of bytes that must still be reserved on a shard, or 0 if the lock came with enough
  // memory.
  std::uint64_t bytes_to_reserve(std::size_t share) const;
  // Returns the commit record of the accepted transactions. The caller adds the attempt id, and each
  // transaction's `home_slot` and stamp.
  CommitStep take_commit();

 private:
  // What the accepted transactions together require of one shard.
  struct ShardTotals {
    std::size_t work_bytes = 0;
    std::uint64_t growth_bytes = 0;
    std::uint64_t reply_bytes = 0;  // The estimated total size of the replies.
  };

  bool is_full() const;
  // Returns, for each transaction, whether a watched key expires between its shard's lock and the time at
  // which the transactions run.
  std::vector<bool> find_expired_watches() const;
  void accept_with_nil(std::size_t member);
  // Returns false if no more transactions may run on the key copies. The first call loads the copies.
  bool may_run_on_copies(const CopyRun::Environment& environment, const Clock& clock);
  void drop_copies(Store& scratch);
  void decide_member(std::size_t member, const CopyRun::Environment& environment);
  // These two functions return nullopt if the transaction has to be committed later, under new locks.
  std::optional<std::vector<std::string_view>> find_probe_replies(std::size_t member) const;
  std::optional<std::vector<std::uint64_t>> estimate_replies(std::size_t member) const;
  bool fits_in_group(std::size_t member, const TransactionDecision& decision) const;
  void accept_member(std::size_t member, TransactionDecision decision,
                     std::span<const std::uint64_t> reply_bytes);
  // Adds the transaction's writes to the key sizes in the LOCK answers, because the replies of later
  // transactions may contain those keys.
  void grow_measured_keys(std::size_t member, const TransactionDecision& decision);
  TransactionOutcome::Part take_part(std::size_t share);

  // Shared with the GroupAttempt, which may be destroyed before this object.
  std::shared_ptr<const GroupPlan> plan_;
  std::vector<LockGrant> grants_;
  std::vector<Member> members_;
  std::vector<ShardTotals> shard_totals_;
  std::vector<std::size_t> accepted_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  GroupWrites writes_;
  // The index of the last transaction that has to be checked against `writes_`.
  std::size_t last_dependent_member_ = 0;
  // The time after which no further transaction may start to run on key copies. Nullopt until the copies are
  // loaded.
  std::optional<MonoTime> copy_run_deadline_;
  std::string load_error_;
  KeyCopies* running_copies_ = nullptr;
  std::size_t running_member_ = 0;
};

}  // namespace ringhold
