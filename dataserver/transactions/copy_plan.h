// Computes which keys the coordinator has to copy from other shards once it holds their locks, from the sizes
// in the LOCK answers. These functions are pure.
#pragma once

#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"

namespace ringhold {

// The keys that the coordinator still has to fetch from the shards that it has locked.
struct CopyPlan {
  // The keys to fetch from one shard.
  struct Share {
    // The keys whose values are fetched in full.
    std::vector<std::string> keys;
    // The keys whose values no command reads. For each of them, the shard sends only a placeholder of the
    // same type with one element.
    std::vector<std::string> replaced;
    // The number of bytes that the shard frees when the `replaced` keys are overwritten. This is 0 unless the
    // transaction is a single command.
    std::uint64_t freed_bytes = 0;
  };
  // Describes a command that writes everything it fetches from one shard to another shard, as RENAME does.
  // Both fields are indexes into `shares`.
  struct Transfer {
    std::size_t from = 0;
    std::size_t to = 0;
  };

  std::vector<Share> shares;  // One entry for each shard, in the order of GroupPlan::shares.
  std::uint64_t bytes = 0;    // The size of all copies, including those that came with the LOCK answers.
  // The name of the largest key to fetch. Empty if no shard has reported sizes.
  std::string largest_key;
  // The index in `shares` of the shard that has `largest_key`.
  std::size_t share_of_largest = 0;
  // Set if the transaction is a single RENAME or COPY that is certain to write its target.
  std::optional<Transfer> transfer;
};

// Returns the index in `command.keys` of a key that the command may overwrite but never reads, such as the
// target of a RENAME. Returns nullopt if the command has no such key.
std::optional<std::size_t> replaced_key_of(const TransactionPlan::Command& command);

// Decides which keys to fetch. `grants` holds each shard's LOCK answer, in the order of `plan.shares`.
CopyPlan plan_fetch(const GroupPlan& plan, std::span<const LockGrant> grants);

}  // namespace ringhold
