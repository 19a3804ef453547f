// The plan of a transaction across shards says which slots each shard locks, and where each command runs. It
// is a pure function of the command and the topology.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "common/command/key_reach.h"
#include "common/command/pop_options.h"
#include "dataserver/replica/transaction_part.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/transactions/element_move.h"

namespace ringhold {

// The level and the memory that a shard must have in order to execute its commands of a transaction.
struct ShareNeeds {
  ReleaseLevel level = kFirstLevel;
  // True if the shard must refuse the commands when its memory is full.
  bool needs_room = false;
  std::uint64_t bytes = 0;  // The number of bytes that the commands may add.
  // The largest amount of memory that any one command may need beyond the size of its arguments
  // (Growth::extra_bytes). The shard must have room for this amount too, but does not reserve it.
  std::uint64_t largest_extra_bytes = 0;

  void raise_level(ReleaseLevel needed) { level = std::max(level, needed); }
  void add(const CommandRow& row, CommandArguments args);
  // Like add(), for a command whose growth is measured instead of estimated.
  void add_without_bytes(const Effects& effects);
};

// All string views point into the arguments of the command that was planned.
struct TransactionPlan {
  // The portion of the transaction that concerns one shard.
  struct Share {
    Id128 shard;
    std::vector<Slot> slots;
    LockNames keys;  // The keys to lock within `slots`. Empty if the whole slots are locked.

    std::vector<std::string> watched;  // The watched keys, each followed by its state at the WATCH.
    std::vector<std::string> copied;   // The keys that are copied to the coordinator.
    BareTransaction commands;          // The commands that the shard executes itself.
    ShareNeeds needs;                  // The level and memory that `commands` require.
  };
  // One command of the transaction.
  struct Command {
    const CommandRow* row = nullptr;
    CommandArguments args;
    std::vector<std::string_view> keys;
    bool runs_at_home = false;  // True if the coordinator runs the command on copies of its keys.
    // The template that combines the shards' replies. Set only if `runs_at_home` is false.
    std::string reply_shape;
  };

  TopologyPtr topology;
  std::vector<Share> shares;  // In the order in which locks are acquired.
  std::vector<Command> commands;
  const CommandRow* row = nullptr;  // The command table's row for the client's command.
  std::string_view caller;          // The user whose access rights apply. See kAsUser.
  std::optional<ElementMove> move;  // Set for LMOVE and similar commands, which need no copies.
  // Set for LMPOP and ZMPOP. Probes find the first key that has elements, and its shard executes the pop.
  std::optional<PopOptions> pop;
  // Beyond the named keys, the transaction locks all slots, and every command runs on copies.
  KeyReach reach = KeyReach::kNamedKeys;
  DiskNeed disk_need = DiskNeed::kRoom;

  bool locks_all_keys() const { return reach != KeyReach::kNamedKeys; }
  // Returns the maximum size of the commit record, which holds the commands for all shards and the replies that
  // are already known.
  std::size_t outcome_bytes_max() const;
  // Returns the encoded read that tells how many elements a key of `pop` has.
  std::string probe_of_pop(std::string_view key) const;

  // Returns the index in `shares` of the key's owner.
  std::size_t share_of(std::string_view key) const;
  // Returns the keys that the transaction may write. If `on_copies` is true, these are the keys that the
  // coordinator writes on its copies. Otherwise they are the keys that the shards write themselves. A key may
  // be listed twice. A script can write every key that its transaction copies, even a key that it has not
  // declared.
  std::vector<std::string_view> written_keys(bool on_copies) const;
  // Returns true if any key is copied to the coordinator.
  bool has_copies() const;
  // Returns true if the coordinator runs any command itself, on copies of the command's keys.
  bool runs_at_home() const;
  // Returns true if the transaction uses copies of keys, reads of elements or WATCH. These show the keys as
  // they were at the LOCK, so earlier writes under the same lock could invalidate them.
  bool depends_on_locked_state() const;
  // Returns the number by which the limit on the reply's size is divided to get each shard's limit.
  std::size_t reply_shares() const;
};

// Returns how many elements of its key the command may return, or 0 if it may return all.
std::size_t elements_returned_by(const CommandRow& row, CommandArguments args);

// `command` is the client's command, without the ATOMIC wrapper. `reach` is the least that it has to lock. On
// failure, the error's message is the reply for the client.
Result<TransactionPlan> plan_transaction(const KnownCommand& command, TopologyPtr topology,
                                         KeyReach reach = KeyReach::kNamedKeys);
// Returns the slots that a transaction locks if it reaches beyond its named keys, in ascending order.
std::vector<Slot> all_slots_within(KeyReach reach, const Topology& topology);

}  // namespace ringhold
