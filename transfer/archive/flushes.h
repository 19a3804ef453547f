// Tells which flush entries in the shards' logs belong to one command of a client. Pure.
#pragma once

#include <vector>

#include "transfer/archive/volume.h"

namespace ringhold::transfer {

// Whether they are at most limits::kSameFlushTime apart.
bool are_close(const Flush& one, const Flush& other);
// Close entries that clear the same databases are one flush: it has reached several shards, or was repeated.
bool are_one_flush(const Flush& one, const Flush& other);
// The first entry of each flush. Both lists ascend by time.
std::vector<Flush> join_flushes(const std::vector<Flush>& entries);

}  // namespace ringhold::transfer
