// GroupDecision: decides the members of a group one after the other, on one set of copies, and adds up what
// they ask of each shard. The first member that takes part is decided as if it were alone.
#pragma once

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/group_writes.h"

namespace ringhold {

class GroupDecision {
 public:
  enum class Fate : std::uint8_t {
    kDeferred,  // it conflicts with earlier members, or does not fit beside them
    kAbsent,
    kAccepted,
    kRefused,
    kTooSlow,
  };
  struct Member {
    Fate fate = Fate::kDeferred;
    std::string error;             // if it is refused
    TransactionDecision decision;  // if it is accepted
  };

  // `grants` has one element for each share. Members that name a shard without a lock must be left out.
  GroupDecision(std::shared_ptr<const GroupPlan> plan, std::vector<LockGrant> grants,
                std::size_t bytes_max = limits::kGroupBytesMax);

  void leave_out(std::size_t member) { members_[member].fate = Fate::kAbsent; }
  // The scratch store has only the fetched copies before, and is empty once it has been used. A script may
  // pause in this call.
  void decide(const CopyRun::Means& means, const Clock& clock);

  // --- while a script has paused ---
  std::size_t running_member() const { return running_member_; }
  // Makes its run void. The caller has to end the script.
  void stop_running_member(Fate fate, std::string_view error);

  // --- afterwards ---
  Member& member(std::size_t position) { return members_[position]; }
  const std::vector<std::size_t>& accepted() const { return accepted_; }
  std::size_t bytes() const { return bytes_; }
  // The bytes to ask for with a RESERVE; 0 if the lock has come with enough.
  std::uint64_t bytes_to_reserve(std::size_t share) const;
  // The COMMIT of the accepted members, without the attempt, their home slots and their stamps.
  CommitStep take_commit();

 private:
  // What the accepted members ask of one shard.
  struct Total {
    std::size_t work_bytes = 0;
    std::uint64_t growth_bytes = 0;
    std::uint64_t reply_bytes = 0;  // an estimate
  };

  bool is_full() const;
  // For each member, whether a key that it watches expires between its lock and the time of the group.
  std::vector<bool> find_expired_watches() const;
  void accept_with_nil(std::size_t member);
  // Loads the copies for the first member that needs them. False if no more members are to run.
  bool may_run(const CopyRun::Means& means, const Clock& clock);
  void drop_copies(Store& scratch);
  void decide_member(std::size_t member, const CopyRun::Means& means);
  // These two return nullopt if the member has to wait for the next group.
  std::optional<std::vector<std::string_view>> find_probe_replies(std::size_t member) const;
  std::optional<std::vector<std::uint64_t>> estimate_replies(std::size_t member) const;
  bool fits(std::size_t member, const TransactionDecision& decision) const;
  void accept(std::size_t member, TransactionDecision decision, std::span<const std::uint64_t> reply_bytes);
  // Adds the member's writes to the sizes that the LOCKs have measured, since later members may return them.
  void grow_measured_keys(std::size_t member, const TransactionDecision& decision);
  TransactionOutcome::Part take_part(std::size_t share);

  std::shared_ptr<const GroupPlan> plan_;  // shared with the attempt, which may end first
  std::vector<LockGrant> grants_;
  std::vector<Member> members_;
  std::vector<Total> totals_;
  std::vector<std::size_t> accepted_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  GroupWrites writes_;
  std::size_t last_reader_ = 0;         // no later member depends on `writes_`
  std::optional<MonoTime> runs_until_;  // nullopt until the copies are loaded
  std::string load_error_;
  KeyCopies* running_ = nullptr;
  std::size_t running_member_ = 0;
};

}  // namespace ringhold
