// Which keys go when memory is at its bound. Each policy is a rank, and costs no memory per key.
// eviction_sampler.h says how keys with a high rank are found.
#pragma once

#include <optional>

#include "common/base/database.h"
#include "common/base/eviction_policy.h"

namespace ringhold {

// Which keys may go, and in what order.
struct Evictable {
  EvictionPolicy policy = EvictionPolicy::kAllKeysLru;
  std::optional<Database> database = {};  // nullopt: all databases that the store does not spare
};

}  // namespace ringhold
