// Implements `ringhold restore --shard`, which loads only what a lost shard had when the cluster gave it up.
#pragma once

#include <optional>

#include "cluster/topology/lost_shard.h"
#include "transfer/archive/source_users.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

// Asks the proxy about the shard that --shard names. Returns nullopt without that option.
Result<std::optional<LostShard>> find_lost_shard(const Context& context);

// Restricts `selection` to the slots and databases of `lost`. It adds a tenant of the backup only for its
// databases that `lost` had, and only if the cluster still has that tenant. `is_of_this_cluster` is true if
// the backup is known to be of the target, so that a tenant's id identifies the tenant.
void select_lost_shard(const LostShard& lost, const SourceUsers& users, const Layout& layout,
                       bool is_of_this_cluster, Selection& selection);

}  // namespace ringhold::transfer
