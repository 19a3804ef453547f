// Whether a running cluster was flushed after its archive ends. `before-flush` would then choose an older
// flush, and --replace would delete all that was written since.
#pragma once

#include "transfer/archive/archive_source.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

// Within a task. An error if a shard's log has a later flush of `databases` than the one behind the source's
// cut, or does not reach back to the archive.
Result<void> check_no_newer_flush(Cluster& cluster, const Layout& layout, const ArchiveSource& source,
                                  DatabaseSet databases);

}  // namespace ringhold::transfer
