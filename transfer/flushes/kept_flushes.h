// The flushes that the replicas of a cluster know of, each put together from the parts of its shards.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "dataserver/replica/flush_record.h"
#include "transfer/flushes/keeper.h"

namespace ringhold::transfer {

struct FlushPart {
  Id128 shard;
  std::string shard_name;
  raft::Position entry;
  std::uint32_t number = 0;
  FlushRecord record;
  UnixMs kept_until = 0;                         // 0: no replica has its files
  std::vector<std::shared_ptr<Keeper>> keepers;  // that may have them
};

struct KeptFlush {
  UnixMs time = 0;  // of its first part; no other flush has the same
  std::vector<FlushPart> parts;

  const FlushRecord& first() const { return parts.front().record; }
  // That it has cleared.
  DatabaseSet databases() const;
  // Those of them that had keys.
  DatabaseSet filled() const;
  // Those that its load has filled again, and those that have been brought back.
  DatabaseSet loaded() const;
  DatabaseSet undone() const;
  // That are kept with it.
  std::uint64_t libraries() const;
  // Whether no part is to keep anything.
  bool is_forgotten() const;
  // These look only at `databases`.
  std::uint64_t keys(DatabaseSet databases) const;
  // 0 if none of their keys are kept.
  UnixMs kept_until(DatabaseSet databases) const;
  // The slots or databases that no part has had; empty if there are none.
  std::string what_is_unknown(DatabaseSet databases) const;
  // Why not all of their keys can come back; empty if they can.
  std::string what_is_missing(DatabaseSet databases) const;
};

// Ascending by time. Pure.
std::vector<KeptFlush> join_parts(std::vector<FlushPart> parts);

struct KeptFlushes {
  std::vector<KeptFlush> flushes;
  // Why some replicas have not answered. One that has got its keys from a snapshot does not know the flushes
  // before it, so these may know more.
  std::vector<std::string> unheard;
  // The shortest time for which a shard with keys keeps flushes; 0 if one is a cache.
  std::chrono::milliseconds least_keep{};
};

// Within a task. Asks each leader, each other replica at its own address, and `places`: addresses or data
// directories of servers that have left. `is_partial`: a shard without a leader is no error.
Result<KeptFlushes> find_kept_flushes(Cluster& cluster, const Layout& layout,
                                      const std::vector<std::string>& places, bool is_partial);

}  // namespace ringhold::transfer
