// Checks whether a running cluster was flushed after the end of its archive. `before-flush` would then choose
// an older flush, and --replace would delete everything that was written since that older flush.
#pragma once

#include "transfer/archive/archive_source.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

// Returns an error if a shard's log has a flush of `databases` that is later than the flush which restoring
// `source` would undo. Also returns an error if a shard's log no longer reaches back to the end of the
// archive. This must be called from a task.
Result<void> check_no_newer_flush(Cluster& cluster, const Layout& layout, const ArchiveSource& source,
                                  DatabaseSet databases);

}  // namespace ringhold::transfer
