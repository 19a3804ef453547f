// Defines for each eviction policy which keys it may evict, and in which order.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/eviction_policy.h"
#include "common/base/ids.h"
#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/keyspace/random_sequence.h"

namespace ringhold {

inline constexpr unsigned kEvictionRankBits = 52;
inline constexpr std::uint64_t kEvictionRankMax = (std::uint64_t{1} << kEvictionRankBits) - 1;
// In the rank of an LFU policy, this many low bits hold the recency, and the bits above them hold the
// frequency.
inline constexpr unsigned kRecencyBits = kEvictionRankBits - 8;

// Returns the milliseconds from the key's last use to a fixed time in the year 2248, so older keys rank
// higher.
inline std::uint64_t recency_rank(const Entry& entry, UnixMs now) {
  constexpr UnixMs kFarFuture = UnixMs{1} << (kRecencyBits - 1);
  return static_cast<std::uint64_t>(kFarFuture - now + entry.idle_ms(now));
}

inline bool may_evict(const Entry& entry, EvictionPolicy policy) {
  return evicts_any_key(policy) || entry.has_deadline();
}

// The key with the highest rank is evicted first. Under LRU and TTL policies a rank does not change as time
// passes, so ranks that were computed at different times can be compared.
inline std::uint64_t eviction_rank(const Entry& entry, EvictionPolicy policy, UnixMs now,
                                   RandomSequence& chance) {
  switch (policy) {
    case EvictionPolicy::kAllKeysLru:
    case EvictionPolicy::kVolatileLru:
      return recency_rank(entry, now);
    case EvictionPolicy::kAllKeysLfu:
    case EvictionPolicy::kVolatileLfu:
      return (UINT8_MAX - std::uint64_t{entry.frequency(now)}) << kRecencyBits | recency_rank(entry, now);
    case EvictionPolicy::kVolatileTtl:
      return kEvictionRankMax - std::min(static_cast<std::uint64_t>(entry.deadline()), kEvictionRankMax);
    case EvictionPolicy::kAllKeysRandom:
    case EvictionPolicy::kVolatileRandom:
    case EvictionPolicy::kNone:
      break;
  }
  return chance.next() & kEvictionRankMax;
}

}  // namespace ringhold
