// The plan of a group: the plans of its members, merged into one LOCK for each shard. Pure.
#pragma once

#include <map>
#include <memory>

#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// A plan with all that it points into. It is shared, because a script that has paused may outlive its sender.
struct PlannedCommand {
  std::shared_ptr<const std::string> bytes;
  std::vector<std::string_view> args;
  RespVersion resp = RespVersion::k2;
  TransactionPlan plan;
};
using PlannedCommandPtr = std::shared_ptr<const PlannedCommand>;

// `atomic`: the arguments of an ATOMIC, by encode_arguments. The error is for the client.
Result<PlannedCommandPtr> plan_command(std::shared_ptr<const std::string> atomic, RespVersion resp,
                                       TopologyPtr topology);

// Distinct texts, in the order in which they were first added.
class DistinctTexts {
 public:
  // Returns the text's position.
  std::size_t add(std::string_view text);
  // SIZE_MAX unless it was added.
  std::size_t position_of(std::string_view text) const;
  const std::vector<std::string>& all() const { return texts_; }

 private:
  std::vector<std::string> texts_;
  std::map<std::string, std::size_t, std::less<>> positions_;
};

struct GroupPlan {
  struct Share {
    Id128 shard;
    std::vector<std::size_t> members;  // that name the shard
    std::vector<Slot> slots;           // ascending
    bool only_reads = true;
    std::vector<std::string> watched;   // keys, each followed by its state
    std::vector<std::size_t> watchers;  // the member of each of these keys
    DistinctTexts copied;
    DistinctTexts probes;
    DistinctTexts measured;
  };
  // A key whose contents a member's part may return.
  struct ReturnedKey {
    std::size_t share = 0;     // of the member's plan
    std::size_t position = 0;  // in `measured`
    std::size_t elements = 0;  // 0: perhaps all of them
  };
  struct Member {
    PlannedCommandPtr command;
    std::vector<std::size_t> shares;    // the group's, for each share of its plan
    std::vector<ReturnedKey> returned;  // not needed in a group of one
  };

  std::vector<Member> members;  // in the order of execution
  std::vector<Share> shares;    // in the order in which locks are waited for

  const TransactionPlan& plan_of(std::size_t member) const { return members[member].command->plan; }
  // What the member asks of that shard. Precondition: it names it.
  const TransactionPlan::Share& share_of(std::size_t member, const Id128& shard) const;
  std::size_t shares_with_copies() const;
  bool runs_at_home() const;
};

// Precondition: there is a command, and all were planned with one topology.
GroupPlan plan_group(const std::vector<PlannedCommandPtr>& commands);

}  // namespace ringhold
