// A Source that yields the keys that a flush has deleted. It replays each shard's kept snapshot and log up to
// the flush command. The result includes all earlier writes, even those in the same transaction as the flush.
#pragma once

#include <memory>

#include "transfer/base/records.h"
#include "transfer/flushes/kept_flushes.h"

namespace ringhold::transfer {

// The source yields the keys of `databases`, and the function libraries that a load has replaced. Shards
// whose kept files are gone are skipped.
std::unique_ptr<Source> make_flush_source(Tasks& tasks, KeptFlush flush, DatabaseSet databases);

}  // namespace ringhold::transfer
