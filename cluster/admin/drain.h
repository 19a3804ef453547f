// CLUSTER DRAIN: which servers it means, and whether they may be stopped. `host` is a machine, a zone, the
// host of an address, or a whole address.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "common/base/result.h"

namespace ringhold {

// Their addresses. An error if there are none.
Result<std::vector<std::string>> servers_at(const ClusterStatus& status, std::string_view host);

// An error if some shard cannot do without them, however long one waits.
Result<void> check_dispensable(const ClusterStatus& status, std::string_view host);

// Empty if none of them leads, and each of their shards has a majority elsewhere that is fit to go on.
std::string why_still_needed(const ClusterStatus& status, std::string_view host);

}  // namespace ringhold
