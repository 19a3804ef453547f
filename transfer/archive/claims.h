// A claim makes a shard keep its log until an archive has stored it. This file computes the ids of claims,
// and releases claims.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dataserver/replica/entry_codec.h"
#include "transfer/base/progress.h"
#include "transfer/cluster/cluster.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

Id128 id_of_text(const std::string& text);

// Returns the id under which an archive asks the shards to keep their logs (its claim). `archive_id`
// distinguishes archives with the same name, and `name` distinguishes a copy of an archive from the original.
// A one-time backup and a continuous backup use different claims, so that they do not displace each other.
Id128 claim_id(const std::string& name, std::uint64_t archive_id, bool follows);

// Sends `acks` to all shards, and returns the last error. This must be called from a task.
Result<void> send_acks(Cluster& cluster, const std::vector<ShardName>& shards,
                       const std::vector<ArchiveAck>& acks, const std::string& note = {});

// Tells the shards to stop keeping their logs for this archive, and to stop expecting a continuous backup. If
// `is_forced` is true or the archive no longer exists, this applies to every archive with the same name that
// has no running archiver. This must be called from a task.
Result<void> release_claims(Cluster& cluster, ObjectStore& store, Progress& progress, bool is_forced);

}  // namespace ringhold::transfer
