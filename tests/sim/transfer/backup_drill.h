// The first half of a drill: a cluster is backed up while clients write to it, and things go wrong.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/transfer/bucket.h"
#include "tests/sim/transfer/ledger.h"

namespace ringhold::sim {

// What the archive claims to have.
struct Cut {
  std::string to;  // Request::to
  CutBounds bounds;
  std::optional<Database> only;  // to be restored
  bool is_in_load = false;       // another database was being loaded
};

// `skew_ms`: how wrong the servers' clocks may be. The result has at least one cut, unless the run has
// failed.
std::vector<Cut> drill_backups(Site& site, Ledger& ledger, Bucket& bucket, std::int64_t skew_ms);

}  // namespace ringhold::sim
