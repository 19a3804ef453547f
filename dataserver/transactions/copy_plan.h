// What a group has to fetch once it holds its locks, by the sizes that their answers tell. Pure.
#pragma once

#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"

namespace ringhold {

struct CopyPlan {
  struct Share {
    std::vector<std::string> keys;
    std::vector<std::string> replaced;  // no command reads their values, so stand-ins will do
    std::uint64_t freed_bytes = 0;      // of those, if the shard gets no write without losing them
  };
  // All that is fetched from one share will be written to another.
  struct Transfer {
    std::size_t from = 0;
    std::size_t to = 0;
  };

  std::vector<Share> shares;
  std::uint64_t bytes = 0;  // of all copies, also those that have come with their locks
  std::string largest_key;  // empty if no shard has told sizes
  std::size_t share_of_largest = 0;
  std::optional<Transfer> transfer;
};

// The position among its keys of one whose value the command replaces or leaves alone, but never reads.
std::optional<std::size_t> replaced_key_of(const TransactionPlan::Command& command);

// `grants` has one element for each share.
CopyPlan plan_fetch(const GroupPlan& plan, std::span<const LockGrant> grants);

}  // namespace ringhold
