// The limits of a home that are derived from its --buffer-memory. They only affect what the leader proposes,
// and applying the log never reads them. So the replicas of a shard may run with different flags.
#pragma once

#include <algorithm>

#include "common/base/memory_limits.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

struct HomeLimits {
  std::size_t copy_bytes;  // The most bytes of copies that one attempt may hold.
  std::size_t large_copiers;
  std::size_t small_copiers;
  std::size_t group_copy_bytes;
  std::size_t group_bytes;
  std::size_t decided_bytes;
  std::size_t outcome_bytes;
};

inline HomeLimits home_limits_for(std::size_t buffer_bytes) {
  const auto [whole, half, half_or_value] = BufferShares(buffer_bytes);
  const std::size_t copy_bytes = std::min(half_or_value, limits::kCopyBytesMax);
  return {.copy_bytes = copy_bytes,
          .large_copiers = std::min(half_or_value / copy_bytes, limits::kLargeCopiersMax),
          .small_copiers = std::min(whole / 4 / limits::small_copy_bytes, limits::kSmallCopiersMax),
          .group_copy_bytes = std::min(whole / 8, limits::group_copy_bytes),
          .group_bytes = std::min(whole / 16, limits::group_bytes_max),
          .decided_bytes = std::min(whole / 4, limits::kDecidedBytesMax),
          .outcome_bytes = std::min(half_or_value, limits::kOutcomeBytesMax)};
}

}  // namespace ringhold
