// The plan of a transaction across shards: which shard locks what, and where each command runs. A pure
// function of the command and the topology.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "dataserver/replica/transaction_part.h"
#include "dataserver/transactions/element_move.h"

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
    BareTransaction commands;          // that the shard executes itself
    ShareNeeds needs;                  // of those
  };
  struct Command {
    const CommandRow* row = nullptr;
    CommandArguments args;
    std::vector<std::string_view> keys;
    bool runs_at_home = false;  // on copies of its keys
    std::string reply_shape;    // unless it does
  };

  TopologyPtr topology;
  std::vector<Share> shares;  // in the order in which locks are waited for
  std::vector<Command> commands;
  const CommandRow* row = nullptr;  // of the command in the ATOMIC
  std::string_view caller;          // see kAsUser
  std::optional<ElementMove> move;  // if it is an LMOVE or the like; it has no copies then

  // The position in `shares` of the key's owner.
  std::size_t share_of(std::string_view key) const;
  // The keys that may be written on copies, or else by parts; some may be listed twice. A script can reach
  // every key that its transaction copies, also one that it has not declared.
  std::vector<std::string_view> written_keys(bool on_copies) const;
  bool has_copies() const;
  bool runs_at_home() const;
  // Whether its decision depends on keys as they were at the LOCK: by copies, probes or WATCH.
  bool reads_at_lock() const;
};

// `command` is the one in the ATOMIC. The error is for the client.
Result<TransactionPlan> plan_transaction(const KnownCommand& command, TopologyPtr topology);

}  // namespace ringhold
