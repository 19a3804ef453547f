// The conditions in a cluster that need an operator's attention. `ringhold status --check` and the top of the
// dashboard both show this list.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

struct ClusterWarning {
  std::string_view kind;  // A machine-readable name. README.md lists all kinds.
  std::string text;       // A human-readable sentence.
};

// Returns the warnings, most serious first. There are at most limits::kWarningsMax, plus a last warning that
// counts the rest.
std::vector<ClusterWarning> warnings_of(const ClusterStatus& status);

// Returns the zone whose loss would leave the shard without a majority. Returns an empty string if there is
// no such zone, or if the shard has only one replica. A zone with exactly half of the replicas counts only if
// it was named with --zone. A loopback address does not count as a zone.
std::string zone_of_majority(const ShardStatus& shard);

}  // namespace ringhold
