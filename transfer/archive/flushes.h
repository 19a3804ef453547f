// Pure functions that decide which flush entries in the shards' logs come from the same client command.
#pragma once

#include <vector>

#include "transfer/archive/volume.h"

namespace ringhold::transfer {

// True if the two flushes are at most limits::kSameFlushTime apart.
bool are_close(const Flush& one, const Flush& other);
// True if the two entries are close in time and clear the same databases. They then count as one flush, which
// reached several shards or was retried.
bool are_one_flush(const Flush& one, const Flush& other);
// Groups `entries` into flushes, and returns the first entry of each flush. Both the input and the result are
// sorted by time.
std::vector<Flush> join_flushes(const std::vector<Flush>& entries);

}  // namespace ringhold::transfer
