// The replies of CLUSTER PLAN and CLUSTER BALANCE. README.md describes them.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "cluster/admin/balance.h"

namespace ringhold {

// Returns the slot migrations as JSON. CLUSTER STATUS includes this JSON too.
nlohmann::ordered_json moves_json(const std::vector<MoveStatus>& moves);

std::string move_plan_json(const MemoryForecast& forecast);
// Returns the plan together with the new servers.json. If the file has a revision and differs from `running`,
// the revision is raised so that the file will be accepted.
std::string balance_json(const Balance& balance, const Topology& running);

}  // namespace ringhold
