// What a forecast of memory means for the operator, in sentences.
#pragma once

#include <string>
#include <vector>

#include "cluster/admin/balance.h"

namespace ringhold {

// Sets ShardMemory::advice of the shards that are nearly full. `forecast` is for `running` itself.
void add_memory_advice(const Topology& running, const MemoryForecast& forecast,
                       std::vector<ShardStatus>& shards);

// Shards that would be nearly full or almost empty, quotas that do not fit, and what had to be assumed.
std::vector<std::string> plan_warnings(const MemoryForecast& forecast);

// What the new weights gain, or why there are none.
std::string balance_summary(const Balance& balance);

}  // namespace ringhold
