// A flush, then anything, then `ringhold undo-flush`.
#pragma once

#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

// Precondition: the site has durable shards, and no keys.
void drill_flush(Site& site);

}  // namespace ringhold::sim
