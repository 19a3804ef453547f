// ArchiveWriter: the volumes that one archiver writes, on top of what the archive had. For code in tasks.
//
// A record enters its volume only when its objects are stored, and counts only when publish() has written the
// index.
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
    bool follows = false;
    bool reads_back = true;
  };
  ArchiveWriter(Tasks& tasks, ObjectStore& store, Catalog catalog, const Options& options);

  ObjectStore& store() { return store_; }
  const Catalog& catalog() const { return catalog_; }
  const Id128& cluster() const { return options_.cluster; }
  std::uint64_t archive_id() const { return archive_id_; }
  std::uint64_t bytes_written() const { return bytes_written_; }

  // The one for new records.
  Volume& volume() { return *current_; }
  // Retention deletes whole volumes, so new snapshots begin one, unless the present one is younger than
  // `age`.
  void renew_volume(std::chrono::milliseconds age);
  ObjectRun new_objects();
  // Stores the next object of the run. Snapshots are compressed already.
  Result<void> put(const Volume& volume, ObjectRun& run, std::string_view body, bool is_log);
  // No index will name these objects. It does not wait.
  void abandon(const Volume& volume, const ObjectRun& run);
  // Removes them, as far as the store allows. One task at a time.
  void remove_abandoned();
  // Call it when a record of the volume was added or changed.
  void touch(const Volume& volume) { own_.at(&volume).is_changed = true; }
  // `time` was the newest archive time at some moment between the two readings of the clock.
  void compare_clocks(UnixMs time, UnixMs clock_before, UnixMs clock_after);

  // Writes the indexes that have changed. One task at a time.
  Result<void> publish();
  // The last entry of the history that a stored index names; 0 if there is none of this archiver.
  std::uint64_t published(std::uint64_t history) const;
  // A single backup has succeeded.
  void mark_finished();

 private:
  struct Own {
    Volume* volume = nullptr;
    std::uint64_t indexes = 0;  // that it has tried to write
    std::uint64_t removed = 0;  // those up to here are gone
    bool is_changed = true;
  };

  void begin_volume();
  Result<void> publish(Own& own);

  Tasks& tasks_;
  ObjectStore& store_;
  Catalog catalog_;
  Options options_;
  std::map<const Volume*, Own> own_;
  std::vector<Own*> order_;  // as they were begun
  Volume* current_ = nullptr;
  MonoTime begun_at_{};
  UnixMs took_over_at_ = 0;
  std::uint64_t archive_id_ = 0;
  std::vector<std::pair<const Volume*, ObjectRun>> abandoned_;
  std::uint32_t runs_ = 0;
  std::uint64_t bytes_written_ = 0;
  std::map<std::uint64_t, std::uint64_t> published_;
};

}  // namespace ringhold::transfer
