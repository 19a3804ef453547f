// ArchiveWriter: writes snapshots and logs to an archive on behalf of one archiver. It groups them into
// volumes, each of which is a folder of objects with its own index (volume.h). It may be used only from
// tasks.
//
// A snapshot or log record is added to its volume only after its objects are stored. The record becomes
// visible to readers when publish() has written the index.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

class ArchiveWriter {
 public:
  struct Options {
    Id128 cluster;
    // True for a continuous backup (--follow).
    bool follows = false;
    // If true, objects are read back for verification. A continuous backup reads back only its snapshots.
    bool reads_back = true;
  };
  ArchiveWriter(Tasks& tasks, ObjectStore& store, Catalog catalog, const Options& options);

  ObjectStore& store() { return store_; }
  const Catalog& catalog() const { return catalog_; }
  const Id128& cluster() const { return options_.cluster; }
  std::uint64_t archive_id() const { return archive_id_; }
  std::uint64_t bytes_written() const { return bytes_written_; }

  // Returns the volume that receives new records.
  Volume& volume() { return *current_volume_; }
  // Begins a new volume (a folder of objects with its own index), unless the current volume is younger than
  // `age`. This is called before new snapshots, because retention deletes only whole volumes.
  void renew_volume(std::chrono::milliseconds age);
  // Begins a new sequence of objects, for one snapshot or log record.
  ObjectRun new_objects();
  // Stores `body` as the next object of the sequence `run`. Only logs are compressed here, because snapshots
  // are already compressed.
  Result<void> put(const Volume& volume, ObjectRun& run, std::string_view body, bool is_log);
  // Queues the objects of the sequence `run` for deletion, because no index will refer to them. This does not
  // wait.
  void abandon(const Volume& volume, const ObjectRun& run);
  // Deletes the abandoned objects, and stops at the first error. Only one task may call this at a time.
  void remove_abandoned();
  // Marks the volume's index as changed. Call this after adding or changing a record of the volume.
  void touch(const Volume& volume) { own_volumes_.at(&volume).is_changed = true; }
  // Records the offset between the servers' time and the archiver's clock. `time` was the servers' newest
  // time at some instant between the clock readings `clock_before` and `clock_after`.
  void compare_clocks(UnixMs time, UnixMs clock_before, UnixMs clock_after);

  // Writes the indexes that have changed. Only one task may call this at a time.
  Result<void> publish();
  // Returns the index of the last log entry that this writer has published for `history`, which identifies
  // one shard's log without a gap. Returns 0 if there is no such entry.
  std::uint64_t published(std::uint64_t history) const;
  // Marks this writer's volumes as finished. Called when a backup without --follow has succeeded.
  void mark_finished();

 private:
  struct OwnVolume {
    Volume* volume = nullptr;
    std::uint64_t indexes = 0;  // The number of index versions whose upload has been attempted.
    std::uint64_t removed = 0;  // The index versions up to this number have been deleted.
    bool is_changed = true;
  };

  void begin_volume();
  Result<void> publish(OwnVolume& own);

  Tasks& tasks_;
  ObjectStore& store_;
  Catalog catalog_;
  Options options_;
  std::map<const Volume*, OwnVolume> own_volumes_;
  std::vector<OwnVolume*> volumes_in_order_;  // The volumes in the order in which they were begun.
  Volume* current_volume_ = nullptr;
  MonoTime volume_begun_at_{};
  UnixMs took_over_at_ = 0;
  std::uint64_t archive_id_ = 0;
  std::vector<std::pair<const Volume*, ObjectRun>> abandoned_objects_;
  std::uint32_t object_run_count_ = 0;
  std::uint64_t bytes_written_ = 0;
  std::map<std::uint64_t, std::uint64_t> published_index_by_history_;
};

}  // namespace ringhold::transfer
