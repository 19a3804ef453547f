// A drill of `import --follow`: a Redis keeps changing while both sides and the importer fail. After the
// cut-over the cluster must have the same keys.
#pragma once

#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

void drill_import(Site& site);

}  // namespace ringhold::sim
