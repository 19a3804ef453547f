// Turns a memory forecast into advice for the operator.
#pragma once

#include <string>
#include <vector>

#include "cluster/admin/balance.h"

namespace ringhold {

// Sets ShardMemory::advice for the shards that are nearly full. `forecast` must be the forecast for `running`
// without any edit.
void add_memory_advice(const Topology& running, const MemoryForecast& forecast,
                       std::vector<ShardStatus>& shards);

// Returns warnings about shards that would be nearly full or almost empty, about quotas that do not fit, and
// about the assumptions of the forecast.
std::vector<std::string> plan_warnings(const MemoryForecast& forecast);

// Returns a sentence that says what the new weights gain, or why the weights stay unchanged.
std::string balance_summary(const Balance& balance);

}  // namespace ringhold
