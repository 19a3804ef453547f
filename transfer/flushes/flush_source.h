// The keys that a flush has deleted, as a source. Each shard's are found by replaying its kept snapshot and
// log up to that command, so they include all writes before it, also those of the same transaction.
#pragma once

#include <memory>

#include "transfer/base/records.h"
#include "transfer/flushes/kept_flushes.h"

namespace ringhold::transfer {

// Only of `databases`, and the libraries that a load has replaced. Parts whose files are gone are left out.
std::unique_ptr<Source> make_flush_source(Tasks& tasks, KeptFlush flush, DatabaseSet databases);

}  // namespace ringhold::transfer
