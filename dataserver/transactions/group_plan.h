// Pure functions that merge the plans of several transactions, so that they share one lock on each shard.
// These transactions are called the members of a group.
#pragma once

#include <map>
#include <memory>

#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// A plan together with the bytes that its views point into. It is shared, because a paused script may outlive
// the sender of the command.
struct PlannedCommand {
  std::shared_ptr<const std::string> bytes;  // The encoded arguments of the ATOMIC command.
  std::vector<std::string_view> args;
  RespVersion resp = RespVersion::k2;
  TransactionPlan plan;
  std::vector<std::string> part_checks;  // See plan_part_checks().
};
using PlannedCommandPtr = std::shared_ptr<const PlannedCommand>;

// Plans one transaction. `atomic` holds the arguments of the ATOMIC command that wraps it, encoded by
// encode_arguments(). On failure, the error's message is the reply for the client.
Result<PlannedCommandPtr> plan_command(std::shared_ptr<const std::string> atomic, RespVersion resp,
                                       TopologyPtr topology);

// A set of strings that remembers the order of insertion.
class DistinctStrings {
 public:
  // Adds `text` unless it is present, and returns its position.
  std::size_t add(std::string_view text);
  // Returns SIZE_MAX if `text` has not been added.
  std::size_t position_of(std::string_view text) const;
  const std::vector<std::string>& all() const { return texts_; }

 private:
  std::vector<std::string> texts_;
  std::map<std::string, std::size_t, std::less<>> positions_;
};

// What several transactions that share their locks need from each shard.
struct GroupPlan {
  // What the transactions together need from one shard.
  struct Share {
    Id128 shard;
    std::vector<std::size_t> members;  // The indexes of the transactions that use this shard.
    std::vector<Slot> slots;           // In ascending order.
    LockNames keys;  // The keys to lock within `slots`. Empty if the whole slots are locked.
    DiskNeed disk_need = DiskNeed::kNone;
    bool only_reads = true;             // True if all of these transactions are read-only.
    std::vector<std::string> watched;   // The watched keys, each followed by its state at the WATCH.
    std::vector<std::size_t> watchers;  // For each watched key, the index of the transaction that watches it.
    // The keys that are copied to the coordinator.
    DistinctStrings copied;
    // The encoded read commands that the shard answers together with the LOCK.
    DistinctStrings probes;
    // The keys whose sizes the shard reports, so that the size of the replies can be estimated.
    DistinctStrings measured;
  };
  // A key whose contents may appear in a transaction's reply.
  struct ReturnedKey {
    std::size_t share = 0;     // The key's shard, as an index into TransactionPlan::shares.
    std::size_t position = 0;  // An index into `measured`.
    std::size_t elements = 0;  // How many elements may be returned. 0 means possibly all.
  };
  // One transaction of the group.
  struct Member {
    PlannedCommandPtr command;
    // For each shard of the transaction's own plan, its index in GroupPlan::shares.
    std::vector<std::size_t> shares;
    // The keys whose contents may appear in the reply. Left empty if the group has only one transaction.
    std::vector<ReturnedKey> returned;
  };

  std::vector<Member> members;  // In the order of execution.
  std::vector<Share> shares;    // In the order in which locks are acquired.

  const TransactionPlan& plan_of(std::size_t member) const { return members[member].command->plan; }
  // Returns what the given transaction needs from `shard`. Precondition: the transaction uses that shard.
  const TransactionPlan::Share& share_of(std::size_t member, const Id128& shard) const;
  // Returns the number of shards from which keys are copied to the coordinator.
  std::size_t shares_with_copies() const;
  // Returns true if the coordinator has to run any command itself, on copies of the command's keys.
  bool runs_at_home() const;
};

// Merges the plans of several transactions. Precondition: `commands` is not empty, and all commands were
// planned with the same topology.
GroupPlan plan_group(const std::vector<PlannedCommandPtr>& commands);

}  // namespace ringhold
