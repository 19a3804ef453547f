// Helpers for CLUSTER DRAIN, which find the servers to drain and check whether they may be stopped. `host` is
// a machine, a zone, the host part of an address, or a whole address.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "common/base/result.h"

namespace ringhold {

// Returns the addresses of the servers at `host`, or an error if there are none.
Result<std::vector<std::string>> servers_at(const ClusterStatus& status, std::string_view host);

// Returns an error if some shard would have no majority without the servers at `host`. Waiting for the drain
// cannot help in that case.
Result<void> check_majorities_survive(const ClusterStatus& status, std::string_view host);

// Returns why the servers at `host` cannot be stopped yet. The result is empty if none of them is a leader,
// and each of their shards has a healthy majority elsewhere.
std::string why_still_needed(const ClusterStatus& status, std::string_view host);

}  // namespace ringhold
