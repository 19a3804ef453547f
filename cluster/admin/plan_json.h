// The replies of CLUSTER PLAN and CLUSTER BALANCE. docs/client.md describes them.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "cluster/admin/balance.h"

namespace ringhold {

// Also a part of CLUSTER STATUS.
nlohmann::ordered_json moves_json(const std::vector<MoveStatus>& moves);

std::string move_plan_json(const MemoryForecast& forecast);
// The plan, with the file. A file that has a revision, and differs from `running`, gets one that is accepted.
std::string balance_json(const Balance& balance, const Topology& running);

}  // namespace ringhold
