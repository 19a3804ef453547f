// Catalog: the combined content of all indexes of an archive.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "transfer/archive/volume.h"
#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// One snapshot of a shard, together with the archived log entries that follow it without a gap. A Span points
// into the Catalog.
struct Span {
  struct Log {
    const Volume* volume = nullptr;
    const LogRecord* record = nullptr;
  };
  // Returns true if the snapshot and its log can reconstruct the shard's complete state at `time`.
  bool reaches(UnixMs time) const { return snapshot->time <= time && time < end_time; }

  const Volume* volume = nullptr;
  const SnapshotRecord* snapshot = nullptr;
  // The first log may begin before the snapshot's last entry, and consecutive logs may overlap.
  std::vector<Log> logs;
  // The arrivals and departures of slots and databases that the logs contain.
  std::vector<const UnitChange*> changes;
  raft::Position last;
  UnixMs end_time = 0;  // The time of the last entry, by the servers' clocks.
};

struct Catalog {
  // Returns the clusters that have data in the archive, with the most recently written first.
  std::vector<Id128> clusters() const;
  std::vector<Span> spans(const Id128& cluster) const;
  // Returns the cluster's flushes in ascending order of time. A flush that reached several shards appears
  // once for each shard.
  std::vector<Flush> flushes(const Id128& cluster) const;
  // Returns when `cluster` first wrote to an archive that another cluster had used before, or 0. See
  // Volume::took_over_at.
  UnixMs took_over_at(const Id128& cluster) const;
  // Returns the archive's id (see Volume::archive_id), or nullopt if the archive is empty. If several
  // archivers created the archive concurrently, each has its own id, and the last writer's id is returned.
  std::optional<std::uint64_t> archive_id() const;
  // These two functions convert between archive time, which is the servers' time, and the archiver's clock.
  // The conversion has an effect only where the two differed by more than a second.
  UnixMs time_at_clock(const Id128& cluster, UnixMs clock) const;
  UnixMs clock_at_time(const Id128& cluster, UnixMs time) const;

  std::vector<std::unique_ptr<Volume>> volumes;
  // The names of each volume's index versions, with the newest last.
  std::map<std::string, std::vector<std::string>> indexes;
  // The errors of indexes that cannot be read. Records that appear only in those indexes are missing from the
  // catalog.
  std::vector<Error> damage;
};

// Reads all indexes. An archive that does not exist yields an empty catalog. This must be called from a task.
Result<Catalog> read_catalog(Tasks& tasks, ObjectStore& store);

}  // namespace ringhold::transfer
