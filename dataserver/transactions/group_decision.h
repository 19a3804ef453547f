// GroupDecision decides the members of a group one after the other, on a shared set of copies, and adds up
// what the members require of each shard. The first participating member is decided as if it were alone.
#pragma once

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/group_writes.h"

namespace ringhold {

class GroupDecision {
 public:
  enum class Fate : std::uint8_t {
    kDeferred,  // The member conflicts with earlier members, or would exceed the group's limits.
    kAbsent,
    kAccepted,
    kRefused,
    kTooSlow,
  };
  struct Member {
    Fate fate = Fate::kDeferred;
    std::string error;             // Set if the member is refused.
    TransactionDecision decision;  // Set if the member is accepted.
  };

  // `grants` has one element for each share. Call leave_out() for every member that uses a shard which has
  // not granted its lock.
  GroupDecision(std::shared_ptr<const GroupPlan> plan, std::vector<LockGrant> grants,
                std::size_t bytes_max = limits::group_bytes_max);

  void leave_out(std::size_t member) { members_[member].fate = Fate::kAbsent; }
  // Before the call, the scratch store must contain nothing but the fetched copies. If the store is used, it
  // is empty afterwards. A script may pause during this call.
  void decide(const CopyRun::Environment& environment, const Clock& clock);

  // --- while a script is paused ---
  std::size_t running_member() const { return running_member_; }
  // Discards the running member's writes. The caller has to stop the script.
  void stop_running_member(Fate fate, std::string_view error);

  // --- after decide() ---
  Member& member(std::size_t position) { return members_[position]; }
  const std::vector<std::size_t>& accepted() const { return accepted_; }
  std::size_t bytes() const { return bytes_; }
  // Returns the number of bytes to request with a RESERVE, or 0 if the lock came with enough memory.
  std::uint64_t bytes_to_reserve(std::size_t share) const;
  // Returns the COMMIT of the accepted members. The caller adds the attempt id, the home slots and the
  // stamps.
  CommitStep take_commit();

 private:
  // What the accepted members require of one shard.
  struct Total {
    std::size_t work_bytes = 0;
    std::uint64_t growth_bytes = 0;
    std::uint64_t reply_bytes = 0;  // An estimate.
  };

  bool is_full() const;
  // Returns, for each member, whether a watched key expires between its LOCK and the group's run time.
  std::vector<bool> find_expired_watches() const;
  void accept_with_nil(std::size_t member);
  // Returns false if no more members may run on copies. The first call loads the copies.
  bool may_run(const CopyRun::Environment& environment, const Clock& clock);
  void drop_copies(Store& scratch);
  void decide_member(std::size_t member, const CopyRun::Environment& environment);
  // These two functions return nullopt if the member has to wait for the next group.
  std::optional<std::vector<std::string_view>> find_probe_replies(std::size_t member) const;
  std::optional<std::vector<std::uint64_t>> estimate_replies(std::size_t member) const;
  bool fits(std::size_t member, const TransactionDecision& decision) const;
  void accept(std::size_t member, TransactionDecision decision, std::span<const std::uint64_t> reply_bytes);
  // Adds the member's writes to the key sizes that the LOCKs measured, because later members may return those
  // keys.
  void grow_measured_keys(std::size_t member, const TransactionDecision& decision);
  TransactionOutcome::Part take_part(std::size_t share);

  std::shared_ptr<const GroupPlan> plan_;  // Shared with the attempt, which may end first.
  std::vector<LockGrant> grants_;
  std::vector<Member> members_;
  std::vector<Total> totals_;
  std::vector<std::size_t> accepted_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  GroupWrites writes_;
  std::size_t last_reader_ = 0;  // No member after this one depends on `writes_`.
  // The time limit for running on copies. Nullopt until the copies are loaded.
  std::optional<MonoTime> runs_until_;
  std::string load_error_;
  KeyCopies* running_ = nullptr;
  std::size_t running_member_ = 0;
};

}  // namespace ringhold
