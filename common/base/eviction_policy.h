// Eviction policies, which decide which keys are removed when memory reaches its limit. The names match
// Redis.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/text.h"

namespace ringhold {

// The order matters: each policy may evict every key that the policies before it may evict.
enum class EvictionPolicy : std::uint8_t {
  kNone,  // Commands that add data are refused.
  kVolatileTtl,
  kVolatileLfu,
  kVolatileLru,
  kVolatileRandom,
  kAllKeysLfu,
  kAllKeysLru,
  kAllKeysRandom,
};

// Indexed by EvictionPolicy.
inline constexpr std::array<std::string_view, 8> kEvictionPolicyNames = {
    "noeviction",      "volatile-ttl", "volatile-lfu", "volatile-lru",
    "volatile-random", "allkeys-lfu",  "allkeys-lru",  "allkeys-random"};

constexpr std::string_view name_of(EvictionPolicy policy) {
  return kEvictionPolicyNames[static_cast<std::size_t>(policy)];
}

// Returns the policy with this name, ignoring case, or nullopt if there is none.
inline std::optional<EvictionPolicy> parse_eviction_policy(std::string_view name) {
  for (std::size_t i = 0; i < kEvictionPolicyNames.size(); ++i) {
    if (equals_ignore_case(name, kEvictionPolicyNames[i])) return static_cast<EvictionPolicy>(i);
  }
  return std::nullopt;
}

// Returns true if the policy may also evict keys that have no expiry.
constexpr bool evicts_any_key(EvictionPolicy policy) {
  return policy >= EvictionPolicy::kAllKeysLfu;
}

// Returns true if the policy can evict anything from a store in which `expires` keys have an expiry.
constexpr bool evicts_some_key(EvictionPolicy policy, std::uint64_t expires) {
  return evicts_any_key(policy) || (policy != EvictionPolicy::kNone && expires > 0);
}

// Returns true if the policy needs to know how often keys are used.
constexpr bool is_lfu(EvictionPolicy policy) {
  return policy == EvictionPolicy::kVolatileLfu || policy == EvictionPolicy::kAllKeysLfu;
}

}  // namespace ringhold
