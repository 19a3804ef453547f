// The memory limits of a transaction coordinator, which are derived from --buffer-memory. They only affect
// what the leader proposes, and applying the log never reads them. So the replicas of a shard may run with
// different flags.
#pragma once

#include <algorithm>

#include "common/base/memory_limits.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

// The memory limits of the shard that coordinates a transaction.
struct HomeLimits {
  std::size_t copy_bytes;  // The maximum total size of the key copies for one two-phase commit.
  // How many commits may hold large key copies at a time.
  std::size_t large_copy_permits;
  // How many commits may hold small key copies at a time.
  std::size_t small_copy_permits;
  // The maximum total size of the key copies for a group of transactions that share their locks.
  std::size_t group_copy_bytes;
  // The maximum total size of the commands in such a group.
  std::size_t group_bytes;
  // The coordinator runs no further commands on copies while the writes that await their commit have this
  // size.
  std::size_t decided_bytes;
  // The coordinator starts no further transactions while the committed writes that some shard has not
  // executed yet have this size.
  std::size_t outcome_bytes;
};

inline HomeLimits home_limits_for(std::size_t buffer_bytes) {
  const auto [whole, half, half_or_value] = BufferShares(buffer_bytes);
  const std::size_t copy_bytes = std::min(half_or_value, limits::kCopyBytesMax);
  return {.copy_bytes = copy_bytes,
          .large_copy_permits = std::min(half_or_value / copy_bytes, limits::kLargeCopiersMax),
          .small_copy_permits = std::min(whole / 4 / limits::small_copy_bytes, limits::kSmallCopiersMax),
          .group_copy_bytes = std::min(whole / 8, limits::group_copy_bytes),
          .group_bytes = std::min(whole / 16, limits::group_bytes_max),
          .decided_bytes = std::min(whole / 4, limits::kDecidedBytesMax),
          .outcome_bytes = std::min(half_or_value, limits::kOutcomeBytesMax)};
}

}  // namespace ringhold
