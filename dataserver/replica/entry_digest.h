// The digest by which replicas compare what applying a batch has done (cluster/raft_io/consistency_check.h).
//
// It is a function of the entry and of the keys as clients can see them afterwards, and is computed when the
// whole batch has been applied. So it does not matter how a replica got there (by running a script, or by its
// writes), which replies it built, how it encodes values, or which expired keys it still holds.
//
// It covers a sample, which the entry's seed chooses, within the bounds in limits.h: the keys that the batch
// writes, one other key, and the number of keys without a deadline. What it covers is part of the protocol
// between replicas: a change needs a level.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataserver/store/store.h"

namespace ringhold {

// `payload`: of PayloadKind::kCommands. `now`: the log's time. `before`: its time at the batch before.
std::uint64_t digest_after_batch(std::string_view payload, const Store& store, UnixMs now, UnixMs before);

}  // namespace ringhold
