// Finds the flushes that a cluster's replicas know of, and joins the reports of different shards about the
// same flush.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "dataserver/replica/flush_record.h"
#include "transfer/flushes/keeper.h"

namespace ringhold::transfer {

// One shard's share of a flush.
struct FlushPart {
  Id128 shard;
  std::string shard_name;
  // The log entry that contains the flush.
  raft::Position entry;
  // Identifies the flush among the flushes in that entry.
  std::uint32_t number = 0;
  FlushRecord record;
  UnixMs kept_until = 0;                         // When the files expire, or 0 if no replica has the files.
  std::vector<std::shared_ptr<Keeper>> keepers;  // The replicas that may have the files.
};

// A flush of one or more shards, whose deleted keys the replicas may still keep.
struct KeptFlush {
  UnixMs time = 0;  // The time at the first shard, adjusted so that it is unique among the flushes.
  std::vector<FlushPart> parts;

  const FlushRecord& first() const { return parts.front().record; }
  // Returns the databases that this flush cleared.
  DatabaseSet databases() const;
  // Returns the cleared databases that had keys.
  DatabaseSet filled() const;
  // Returns the databases that were refilled by the restore or import that caused this flush.
  DatabaseSet loaded() const;
  // Returns the databases for which this flush has been undone.
  DatabaseSet undone() const;
  // Returns the number of function libraries that are kept with this flush.
  std::uint64_t libraries() const;
  // Returns true if, at every shard, the flush has been forgotten or has deleted nothing.
  bool is_forgotten() const;
  // Returns the number of deleted keys. This and the following functions consider only `databases`.
  std::uint64_t keys(DatabaseSet databases) const;
  // Returns when the first of the kept files expires, or 0 if no keys are kept.
  UnixMs kept_until(DatabaseSet databases) const;
  // Describes the slots or databases for which no shard has reported this flush. Returns an empty string if
  // there are none.
  std::string describe_unknown(DatabaseSet databases) const;
  // Returns the reason why some keys cannot be brought back, or an empty string if all can.
  std::string describe_missing(DatabaseSet databases) const;
};

// Groups the shards' reports into flushes, in ascending order of time. This function is pure.
std::vector<KeptFlush> join_parts(std::vector<FlushPart> parts);

struct KeptFlushes {
  std::vector<KeptFlush> flushes;
  // The errors of the replicas that have not answered. Those replicas may know more flushes, because a
  // replica that was initialised from a snapshot does not know earlier flushes.
  std::vector<std::string> replica_errors;
  // The shortest time for which a shard with keys keeps its flushes. It is 0 if any such shard is a cache.
  std::chrono::milliseconds min_keep_time{};
};

// Asks each leader, every other replica at its own address, and `places`, which are addresses or data
// directories of servers that have left. If `is_partial` is true, a shard without a leader is not an error.
// This must be called from a task.
Result<KeptFlushes> find_kept_flushes(Cluster& cluster, const Layout& layout,
                                      const std::vector<std::string>& places, bool is_partial);

}  // namespace ringhold::transfer
