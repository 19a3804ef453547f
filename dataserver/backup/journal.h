// Journal stores the records that continue a backup file. At startup, the server reads the backup, and then
// the records that were appended after the backup began. README.md describes the format.
//
// An appended record is queued, written to a segment file (`<backup file>.journal-N`), and synced. The
// segment is removed when a later backup is complete. If the disk fails or takes too long, the journal drops
// all records until the next backup begins. It reports the failure until that backup is complete.
//
// Each backup starts a new segment. A segment lists the backups that it continues: the backup that is in the
// backup file now, and any backup in progress that may replace it. So the backup and the journal need not be
// updated atomically. And if somebody replaces the backup file, the new file is never combined with the
// records of another backup.
//
// The CacheJournal owns the only instance, which runs on the data server's loop.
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

  // Passes the records that continue `backup` to `take`, and removes the segments of other backups. `backup`
  // is null if there is no backup file. Must be called once, before the other methods. An error includes
  // advice for the operator.
  Result<void> open(const BackupHeader* backup, const TakeJournalRecord& take);
  // Passes the same records to `take` again. Precondition: nothing has been appended.
  Result<void> read_again(const TakeJournalRecord& take);

  void append(std::string_view record);
  // Writes `mark` into the backup file once the records so far are on disk. when_synced() waits for that, too.
  // If the file cannot be changed, the record `instead` is written. Precondition: append() has just been called.
  void mark_backup_file(BackupMark mark, std::string instead);
  // Returns the backups that mark_backup_file() may not reach, because they are not in place yet. If there is
  // no backup file, the result includes the default id.
  std::vector<BackupId> unplaced_backups() const;
  // Calls `done` in a later callback, when all records so far are on disk or the journal has failed.
  using Done = std::function<void(const Result<void>&)>;
  void when_synced(Done done);

  // Called when a backup of the current state begins. Increases the header's creation time if the backup
  // would otherwise have the same id as an earlier backup.
  void on_backup_point(BackupHeader& header);
  // Called when the most recently started backup is complete and has replaced the backup file.
  void on_backup_saved();

  // Calls `done` when the obsolete segments have been removed, which may be immediately.
  void when_removed(std::function<void()> done);

  // Returns why records were dropped since the last complete backup, or an empty string if none were dropped.
  const std::string& failure() const { return failure_; }
  // Returns true if a restart would find a backup or a segment.
  bool has_files() const { return has_files_; }
  // Returns the total size of all segments.
  std::uint64_t bytes() const;

 private:
  // One file of the journal.
  struct Segment {
    std::string path;
    std::uint64_t bytes = 0;
  };
  // The records of one disk write, and the callbacks that wait for them.
  struct Batch {
    std::string path;
    // The segment's first record. It is set only if the segment has to be created first.
    std::optional<std::string> head;
    std::vector<std::string> records = {};
    // The callbacks that wait until the records are on disk.
    std::vector<Done> waiting = {};
    // The arguments of the last mark_backup_file(). The mark is 0 if there was no such call.
    BackupMark mark = 0;
    std::string instead_of_mark = {};
  };

  // Returns nullopt if the segment does not continue the backup.
  Result<std::optional<Segment>> read_segment(const std::string& path, const TakeJournalRecord& take);
  void begin_next_write();
  void write_batch();
  void write_mark();
  void on_mark_failed(const Error& why);
  void sync_names();
  void on_batch_synced();
  // Reports the error to all waiting callbacks, and drops further records until the next backup begins.
  void fail(const Error& why);
  void remove_segment_file(const std::string& path);
  void begin_next_removal();
  // Returns a disk callback that calls `next` on success, and fail() on an error.
  DiskDone on_success(std::function<void()> next);

  World world_;
  std::string backup_file_;  // After following links.
  std::string directory_;
  // The backup that is in the backup file, followed by all backups that began after it.
  std::vector<BackupId> backups_;
  std::vector<Segment> segments_;
  std::uint64_t next_segment_number_ = 1;
  // True if the last segment was started after the last backup began.
  bool has_new_segment_ = false;
  // The queue of disk writes. The first batch is being written now.
  std::deque<Batch> batches_;
  std::unique_ptr<WritableFile> file_;
  std::uint64_t offset_ = 0;  // The write position in `file_`.
  // The backup file, while its mark is being written.
  std::unique_ptr<WritableFile> marked_file_;
  // True if a restart would find a backup or a segment.
  bool has_files_ = false;
  std::deque<std::string> pending_removals_;  // The paths to remove. The first is being removed.
  // The callback of when_removed(), which waits for the removals in progress.
  std::function<void()> on_removed_;
  // The reason why records were dropped since the last complete backup, or empty.
  std::string failure_;
  // True from a failure until the next backup begins.
  bool drops_records_ = false;
  // Fails the journal if a disk write takes too long.
  std::unique_ptr<Timer> write_timer_;
  Guard write_guard_;  // Guards the callbacks of writes. A failure replaces the guard, which cancels them.
  Guard guard_;
};

}  // namespace ringhold
