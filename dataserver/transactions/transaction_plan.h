// The plan of a transaction across shards: which shard locks what, and where each command runs. A pure
// function of the command and the topology.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "dataserver/replica/transaction_part.h"

namespace ringhold {

// What the commands for one shard ask of it.
struct ShareNeeds {
  ReleaseLevel level = kFirstLevel;
  bool needs_room = false;
  std::uint64_t bytes = 0;          // that they may add
  std::uint64_t largest_extra = 0;  // of Growth::extra_bytes; it must fit, too, but is not reserved

  void raise_level(ReleaseLevel needed) { level = std::max(level, needed); }
  void add(const CommandRow& row, CommandArguments args);
  // For a command whose growth is measured.
  void add_without_bytes(const Effects& effects);
};

// Views point into the arguments of the ATOMIC.
struct TransactionPlan {
  // What concerns one shard.
  struct Share {
    Id128 shard;
    std::vector<Slot> slots;
    std::vector<std::string> watched;  // keys, each followed by its state
    std::vector<std::string> copied;   // keys
    std::vector<std::string> probes;   // reads that the home needs instead of copies
    BareTransaction commands;          // that the shard executes itself
    ShareNeeds needs;                  // of those
  };
  struct Command {
    const CommandRow* row = nullptr;
    CommandArguments args;
    bool runs_at_home = false;  // on copies of its keys
    std::string reply_shape;    // unless it does
  };

  TopologyPtr topology;
  std::vector<Share> shares;  // in the order in which locks are waited for
  std::vector<Command> commands;
  const CommandRow* row = nullptr;  // of the command in the ATOMIC
  std::string_view caller;          // see kAsUser
  // If that is an LMOVE or the like, the share of each of its probes. It has no copies then.
  std::vector<std::size_t> probe_shares;

  // The position in `shares` of the key's owner.
  std::size_t share_of(std::string_view key) const;
  bool has_copies() const;
  bool runs_at_home() const;
};

// `command` is the one in the ATOMIC. The error is for the client.
Result<TransactionPlan> plan_transaction(const KnownCommand& command, TopologyPtr topology);

// The two commands, on one key each, that do what an LMOVE, an SMOVE or their kin has done to two different
// keys, when it has moved `element`: first that on the source. Empty for other commands.
std::vector<std::vector<std::string_view>> halves_of_move(const CommandRow& row, CommandArguments args,
                                                          std::string_view element);

}  // namespace ringhold
