// Computes the digest by which replicas compare the effect of applying a batch
// (cluster/raft_io/consistency_check.h).
//
// The digest depends only on the entry and on the keys as clients see them after the whole batch. So it does
// not matter whether a replica has run a script or applied the script's writes, which replies it has built,
// how it encodes values, or which expired keys it still holds.
//
// The digest covers a sample that the entry's seed selects, within the bounds in limits.h: keys that the
// batch writes, one other key, and the number of keys without an expiry. The choice of the sample is part of
// the protocol between replicas, so changing it needs a new level.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataserver/store/store.h"

namespace ringhold {

// Returns the digest of the store after the batch in `payload`, which must be of PayloadKind::kCommands.
// `now` is the log's time after this batch, and `before` is its time after the previous batch.
std::uint64_t digest_after_batch(std::string_view payload, const Store& store, UnixMs now, UnixMs before);

}  // namespace ringhold
