// CacheArchiver: takes snapshots of all caches of a cluster, in its own task. The snapshots of one pass form
// a set. A set is added to the archive only when it covers every slot and database of the caches. A slot that
// migrates during the pass may be missing from the first snapshots, in which case more snapshots are taken.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "transfer/archive/shard_archiver.h"

namespace ringhold::transfer {

class CacheArchiver {
 public:
  explicit CacheArchiver(ArchiveRun& run);

  // Returns the number of complete sets of snapshots taken so far.
  std::uint64_t sets() const { return snapshot_sets_; }
  // Declares the last set of snapshots valid up to `time`. In a cluster that also has durable shards, this
  // allows a restore to times between two sets.
  void extend_to(UnixMs time);
  // Returns the error of the recent failed attempts, or nullopt while the archiver makes progress.
  const std::optional<Error>& trouble() const { return last_error_; }
  MonoTime trouble_since() const { return failing_since_; }

 private:
  Result<void> take_snapshot_set();
  // Returns the caches that own a slot or database that is not in `have`.
  Result<std::vector<std::pair<ShardName, ShardInfo>>> caches_with_missing_units(const SlotSet& have);

  ArchiveRun& run_;
  std::vector<std::uint64_t> histories_;  // The SnapshotRecord::history of each snapshot in the last set.
  std::uint64_t snapshot_sets_ = 0;
  // The volume that holds `extensions_`.
  Volume* extended_in_ = nullptr;
  // The log records without entries by which extend_to() extends the snapshots of the last set.
  std::vector<LogRecord*> extensions_;
  std::optional<Error> last_error_;
  MonoTime failing_since_{};
  StoreFailures store_failures_;
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
