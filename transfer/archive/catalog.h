// Catalog: all that the indexes of an archive say.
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

// A snapshot, with all entries of its history that follow it. It points into the catalog.
struct Span {
  struct Log {
    const Volume* volume = nullptr;
    const LogRecord* record = nullptr;
  };
  // Whether it has the shard's whole state at that time.
  bool reaches(UnixMs time) const { return snapshot->time <= time && time < end_time; }

  const Volume* volume = nullptr;
  const SnapshotRecord* snapshot = nullptr;
  std::vector<Log> logs;  // the first may begin before the snapshot's end, and one may overlap the next
  std::vector<const UnitChange*> changes;
  raft::Position last;
  UnixMs end_time = 0;  // of the last entry
};

struct Catalog {
  // The clusters of its volumes, the one that was written last first.
  std::vector<Id128> clusters() const;
  std::vector<Span> spans(const Id128& cluster) const;
  // Ascending by time. A flush on several shards is there several times.
  std::vector<Flush> flushes(const Id128& cluster) const;
  // See Volume::took_over_at.
  UnixMs took_over_at(const Id128& cluster) const;
  // See Volume::archive_id; nullopt if there is no volume. Archivers that began an archive at the same moment
  // have drawn one each, and the last one to write counts.
  std::optional<std::uint64_t> archive_id() const;
  // Between the archive's time and the archiver's clock, where these differ by more than a second.
  UnixMs time_at_clock(const Id128& cluster, UnixMs clock) const;
  UnixMs clock_at_time(const Id128& cluster, UnixMs time) const;

  std::vector<std::unique_ptr<Volume>> volumes;
  // By volume: the names of its indexes, the newest last. An archiver that is killed may leave two.
  std::map<std::string, std::vector<std::string>> indexes;
  // Indexes that cannot be read. What only they name is missing here.
  std::vector<Error> damage;
};

// Within a task. An archive that does not exist is empty.
Result<Catalog> read_catalog(Tasks& tasks, ObjectStore& store);

}  // namespace ringhold::transfer
