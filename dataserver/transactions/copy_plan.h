// Computes which keys the coordinator has to copy from other shards once it holds their locks, from the sizes
// in the LOCK answers. These functions are pure.
#pragma once

#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"

namespace ringhold {

struct CopyPlan {
  struct Share {
    std::vector<std::string> keys;
    // Keys whose values no command reads, so the shard sends only a one-element placeholder of the same type.
    std::vector<std::string> replaced;
    // The size of the `replaced` keys, if any write to this shard is certain to delete them.
    std::uint64_t freed_bytes = 0;
  };
  // Describes a command that writes everything it fetches from one shard to another shard, as RENAME does.
  // Both fields are indexes into `shares`.
  struct Transfer {
    std::size_t from = 0;
    std::size_t to = 0;
  };

  std::vector<Share> shares;
  std::uint64_t bytes = 0;  // The size of all copies, including those that came with the LOCK answers.
  std::string largest_key;  // Empty if no shard has reported sizes.
  std::size_t share_of_largest = 0;
  std::optional<Transfer> transfer;
};

// If the command has a key whose value it may replace but never reads, returns the index of that key in
// `command.keys`.
std::optional<std::size_t> replaced_key_of(const TransactionPlan::Command& command);

// `grants` holds each shard's LOCK answer, in the order of `plan.shares`.
CopyPlan plan_fetch(const GroupPlan& plan, std::span<const LockGrant> grants);

}  // namespace ringhold
