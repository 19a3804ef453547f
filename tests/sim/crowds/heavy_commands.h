// Single commands that are much work, in a cluster without faults. These functions let time pass.
#pragma once

#include "tests/sim/crowds/crowd_judge.h"

namespace ringhold::sim {

// Copies a large value to another shard: first on fast servers, then on servers so slow that it takes longer
// than a command's deadline. Both must succeed, with the same work.
void drill_large_copy(Site& site, CrowdJudge& judge);
// Writes to small documents by a path that has very many ways through them. It may be refused, but must be
// cheap.
void drill_costly_paths(Site& site, CrowdJudge& judge);

// The name of the shard that has this key of database 0.
std::string shard_of_key(Site& site, const std::string& key);

}  // namespace ringhold::sim
