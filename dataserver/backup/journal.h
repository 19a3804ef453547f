// Journal: records that continue a backup file. A start reads the backup, and then the records that were
// added after the point in time that the backup shows. README.md has the format.
//
//   append ─▶ queued ─▶ written to FILE.journal-N, and synced ─▶ a later backup is complete ─▶ removed
//                    └─▶ the disk fails, or takes too long: records are dropped until a later backup is
//                    complete
//
// Each backup that begins starts a new segment. A segment names the backups that it continues: the one in
// FILE, and those that may replace it. So the two files need no common commit, and a FILE that somebody has
// replaced is never combined with the records of another.
//
// Owned by the CacheJournal, on the data server's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/guard.h"
#include "common/reactor/world.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/journal_file.h"

namespace ringhold {

class Journal {
 public:
  Journal(const World& world, const std::string& backup_file);

  // Passes the records that continue this backup to `take`, and removes the segments of other backups.
  // `backup` is null if there is no file. Call it once, before the other methods. Errors say what to do.
  Result<void> open(const BackupHeader* backup, const TakeJournalRecord& take);
  // Passes the same records once more. Precondition: nothing was appended.
  Result<void> read_again(const TakeJournalRecord& take);

  void append(std::string_view record);
  // Calls `done` in a later callback, when all records so far are on disk or the journal has failed.
  using Done = std::function<void(const Result<void>&)>;
  void when_synced(Done done);

  // A backup shows the present moment. Its time is raised if it could not be told from an earlier one.
  void on_backup_point(BackupHeader& header);
  // The backup of the last point has replaced FILE.
  void on_backup_saved();

  // Calls `done` when the obsolete segments are removed, which may be at once.
  void when_removed(std::function<void()> done);

  // Why records were dropped since the last complete backup; empty if none was.
  const std::string& failure() const { return failure_; }
  // Whether a start would find a backup or a segment.
  bool has_files() const { return has_files_; }
  // The size of all segments.
  std::uint64_t bytes() const;

 private:
  struct Segment {
    std::string path;
    std::uint64_t bytes = 0;
  };
  // The records of one write, and those who wait for them.
  struct Batch {
    std::string path;
    std::optional<std::string> head;  // set if the segment has to be created
    std::vector<std::string> records = {};
    std::vector<Done> waiting = {};
  };

  // Nullopt if the segment does not continue the backup.
  Result<std::optional<Segment>> read_segment(const std::string& path, const TakeJournalRecord& take);
  void write_next();
  void write_batch();
  void on_written();
  void fail(const Error& why);
  void remove(const std::string& path);
  // Makes a callback for the disk, which calls `next` after a success.
  DiskDone then(std::function<void()> next);

  World world_;
  std::string prefix_;  // of the segments' paths
  std::string directory_;
  std::vector<BackupId> backups_;  // the one in FILE, and all that were begun after it
  std::vector<Segment> segments_;
  std::uint64_t next_number_ = 1;
  bool has_new_segment_ = false;  // the last segment was begun after the last backup point
  std::deque<Batch> batches_;     // the first one is being written
  std::unique_ptr<WritableFile> file_;
  std::uint64_t offset_ = 0;  // in file_
  bool has_files_ = false;
  std::size_t removals_ = 0;  // in progress
  std::function<void()> on_removed_;
  std::string failure_;
  bool drops_records_ = false;  // from a failure until the next backup point
  std::unique_ptr<Timer> patience_timer_;
  Guard writes_;  // ends with a failure
  Guard guard_;
};

}  // namespace ringhold
