// GroupDecision decides what the shards have to execute for a group of transactions that share their locks.
// The transactions are called members. It handles the members one after the other, on a shared set of key
// copies, and adds up what they require of each shard. The limits of the group do not apply to the first
// member, so that member is never deferred because of its size.
#pragma once

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/group_writes.h"

namespace ringhold {

class GroupDecision {
 public:
  // The result of the decision for one transaction.
  enum class Fate : std::uint8_t {
    // The transaction must wait for the next group, because it conflicts with earlier ones or would exceed a
    // size limit.
    kDeferred,
    kAbsent,    // The transaction takes no part. See leave_out().
    kAccepted,  // The transaction will be committed.
    kRefused,   // The transaction gets an error, and writes nothing.
    kTooSlow,   // The transaction's script ran too long, and has to try again alone.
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

  // Excludes a transaction from the decision.
  void leave_out(std::size_t member) { members_[member].fate = Fate::kAbsent; }
  // Decides the fate of each transaction. Before the call, `environment.scratch` must contain nothing but the
  // fetched copies. If any command runs on that store, the store is empty afterwards. A script may pause
  // during this call.
  void decide(const CopyRun::Environment& environment, const Clock& clock);

  // --- while a script is paused ---
  // Returns the index of the transaction whose script is paused.
  std::size_t running_member() const { return running_member_; }
  // Discards the writes of the transaction whose script is paused. The caller has to stop the script.
  void stop_running_member(Fate fate, std::string_view error);

  // --- after decide() ---
  Member& member(std::size_t position) { return members_[position]; }
  // Returns the indexes of the transactions that will be committed.
  const std::vector<std::size_t>& accepted() const { return accepted_members_; }
  // Returns the total size of the commands, replies and Pub/Sub messages of the accepted transactions.
  std::size_t bytes() const { return accepted_bytes_; }
  // Returns the number of bytes that must still be reserved on a shard, or 0 if the lock came with enough
  // memory.
  std::uint64_t bytes_to_reserve(std::size_t share) const;
  // Returns the commit record of the accepted transactions. The caller adds the attempt id, and each
  // transaction's `home_slot` and stamp.
  CommitStep take_commit();

 private:
  // What the accepted transactions together require of one shard.
  struct ShardTotals {
    std::size_t command_bytes = 0;   // The encoded size of the commands that the shard has to execute.
    std::uint64_t growth_bytes = 0;  // The amount of memory that those commands may add.
    std::uint64_t reply_bytes = 0;   // The estimated total size of the replies.
  };

  // Returns true if the accepted transactions have reached the size limit, so that all others are deferred.
  bool is_full() const;
  // Returns, for each transaction, whether a watched key expires between its shard's lock and the time at
  // which the transactions run.
  std::vector<bool> find_expired_watches() const;
  // Accepts a transaction without any writes and with the reply nil, because a watched key has expired.
  void accept_with_nil(std::size_t member);
  // Returns false if no more transactions may run on the key copies. The first call loads the copies.
  bool may_run_on_copies(const CopyRun::Environment& environment, const Clock& clock);
  // Frees the copies of keys, both in the LOCK answers and in the store `scratch`.
  void drop_copies(Store& scratch);
  // Computes the writes of one transaction, and accepts, defers or refuses the transaction.
  void decide_member(std::size_t member, const CopyRun::Environment& environment);
  // Returns the replies to the probes that a transaction has sent with its LOCK requests. Returns nullopt
  // if the transaction has to be committed later, under new locks.
  std::optional<std::vector<std::string_view>> find_probe_replies(std::size_t member) const;
  // Estimates the size of the transaction's reply from each of its shards. Returns nullopt if a shard has no
  // room for that reply, so that the transaction has to be committed later.
  std::optional<std::vector<std::uint64_t>> estimate_replies(std::size_t member) const;
  // Returns true if the accepted transactions stay within the size limits when this transaction is added.
  bool fits_in_group(std::size_t member, const TransactionDecision& decision) const;
  void accept_member(std::size_t member, TransactionDecision decision,
                     std::span<const std::uint64_t> reply_bytes);
  // Adds the transaction's writes to the key sizes in the LOCK answers, because the replies of later
  // transactions may contain those keys.
  void grow_measured_keys(std::size_t member, const TransactionDecision& decision);
  // Removes and returns the commands of all accepted transactions for one shard.
  TransactionOutcome::Part take_part(std::size_t share);

  // Shared with the GroupAttempt, which may be destroyed before this object.
  std::shared_ptr<const GroupPlan> plan_;
  // Each shard's answer to its LOCK.
  std::vector<LockGrant> grants_;
  std::vector<Member> members_;
  std::vector<ShardTotals> shard_totals_;
  std::vector<std::size_t> accepted_members_;  // See accepted().
  std::size_t bytes_max_;           // The limit for `accepted_bytes_`, and for the growth of each shard.
  std::size_t accepted_bytes_ = 0;  // See bytes().
  // The keys that the accepted transactions write.
  GroupWrites written_keys_;
  // The index of the last transaction that uses copies, reads of elements or WATCH. The writes of later
  // transactions cannot cause a conflict, so they are not added to `written_keys_`.
  std::size_t last_dependent_member_ = 0;
  // The time after which no further transaction may start to run on key copies. Nullopt until the copies are
  // loaded.
  std::optional<MonoTime> copy_run_deadline_;
  // The reply for the clients if the copies could not be unpacked, or an empty string.
  std::string load_error_;
  // The CopyRun that is executing commands, or null.
  KeyCopies* running_copies_ = nullptr;
  // The index of the transaction that is being decided.
  std::size_t running_member_ = 0;
};

}  // namespace ringhold
