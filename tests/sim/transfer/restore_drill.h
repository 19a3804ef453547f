// The second half of a drill: each cut is restored and judged; then one is restored while things go wrong.
#pragma once

#include <vector>

#include "tests/sim/transfer/backup_drill.h"

namespace ringhold::sim {

void drill_restores(Site& site, const Ledger& ledger, Bucket& bucket, const std::vector<Cut>& cuts);

}  // namespace ringhold::sim
