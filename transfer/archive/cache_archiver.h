// CacheArchiver: takes sets of snapshots of a cluster's caches, in a task of its own. A set enters the
// archive when it has each unit of the caches: slots that move meanwhile may be in none of the first
// snapshots, and then more are taken.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "transfer/archive/shard_archiver.h"

namespace ringhold::transfer {

class CacheArchiver {
 public:
  explicit CacheArchiver(ArchiveRun& run);

  // How many it has taken.
  std::uint64_t sets() const { return sets_; }
  // Beside durable shards, the last set stands in for the caches at later times, too.
  void extend_to(UnixMs time);
  const std::optional<Error>& trouble() const { return trouble_; }
  MonoTime trouble_since() const { return trouble_since_; }

 private:
  Result<void> take_set();
  // The shards of caches that have a unit outside of `have`.
  Result<std::vector<std::pair<ShardName, ShardInfo>>> caches_with_other(const SlotSet& have);

  ArchiveRun& run_;
  std::vector<std::uint64_t> histories_;  // of the last set
  std::uint64_t sets_ = 0;
  Volume* extended_in_ = nullptr;
  std::vector<LogRecord*> extensions_;
  std::optional<Error> trouble_;
  MonoTime trouble_since_{};
  StoreFailures store_failures_;
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
