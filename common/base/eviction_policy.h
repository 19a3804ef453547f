// Eviction policies: which keys are removed when memory is at its bound. The names are Redis's.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/text.h"

namespace ringhold {

// A later policy may remove every key that an earlier one may.
enum class EvictionPolicy : std::uint8_t {
  kNone,  // commands that add data are refused
  kVolatileTtl,
  kVolatileLfu,
  kVolatileLru,
  kVolatileRandom,
  kAllKeysLfu,
  kAllKeysLru,
  kAllKeysRandom,
};

// By EvictionPolicy.
inline constexpr std::array<std::string_view, 8> kEvictionPolicyNames = {
    "noeviction",      "volatile-ttl", "volatile-lfu", "volatile-lru",
    "volatile-random", "allkeys-lfu",  "allkeys-lru",  "allkeys-random"};

constexpr std::string_view name_of(EvictionPolicy policy) {
  return kEvictionPolicyNames[static_cast<std::size_t>(policy)];
}

// Case does not matter.
inline std::optional<EvictionPolicy> parse_eviction_policy(std::string_view name) {
  for (std::size_t i = 0; i < kEvictionPolicyNames.size(); ++i) {
    if (equals_ignore_case(name, kEvictionPolicyNames[i])) return static_cast<EvictionPolicy>(i);
  }
  return std::nullopt;
}

// Whether keys without a deadline may be evicted, too.
constexpr bool evicts_any_key(EvictionPolicy policy) {
  return policy >= EvictionPolicy::kAllKeysLfu;
}

// Whether it finds something to evict in a store where `expires` keys have a deadline.
constexpr bool evicts_some_key(EvictionPolicy policy, std::uint64_t expires) {
  return evicts_any_key(policy) || (policy != EvictionPolicy::kNone && expires > 0);
}

// Whether the policy needs to know how often keys are used.
constexpr bool is_lfu(EvictionPolicy policy) {
  return policy == EvictionPolicy::kVolatileLfu || policy == EvictionPolicy::kAllKeysLfu;
}

}  // namespace ringhold
