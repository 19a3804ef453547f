// The upper bounds on the MemoryLimits of all simulated servers. A run shrinks them as it does knobs, before
// it starts its servers. The checkers use them too, to know which commands may be refused.
#pragma once

#include "common/base/memory_limits.h"

namespace ringhold::sim {

inline constinit MemoryLimits memory_caps;

}  // namespace ringhold::sim
