// LogStore: stores a replica's vote and log durably, in the directory DATA_DIR/raft.
//
//   identity              who it is                                       identity.h
//   vote                  its term and its vote                           vote_file.h
//   log-NNNNNNNNNN.wal    the log's segments                              sector.h, record.h
//   spare.wal             the next segment, made ahead of time            spare_segment.h
//
// One per replica, on its loop. Requests become durable in the order in which they were made; those that
// arrive during a write go into the next one. Requests never fail: while the disk is full or broken they wait
// (on_stalled) and are tried again until it works (on_works).
//
// If the store is destroyed during an operation, no callback follows; the operation may or may not have taken
// effect.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft/core.h"
#include "cluster/raft_io/batch.h"
#include "cluster/raft_io/disk_room.h"
#include "cluster/raft_io/file_chores.h"
#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/log_reader.h"
#include "cluster/raft_io/log_recovery.h"
#include "cluster/raft_io/segment_writer.h"
#include "cluster/raft_io/vote_file.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

struct LogOptions {
  // Size of a segment. It is preallocated, so this much can still be written when the disk is full.
  std::uint64_t segment_bytes = limits::kLogSegmentBytes;
  // The most bytes of waiting requests that are written together.
  std::size_t write_bytes_max = limits::kLogWriteBytesMax;
  std::chrono::microseconds retry_pause = limits::kLogRetryPause;
  // On a full disk, segments are halved down to this size, which still holds 512 writes.
  std::uint64_t segment_bytes_min = 256 * limits::kKiB;
};

// Callbacks must not destroy the store.
struct LogCallbacks {
  std::function<void(std::uint64_t number)> on_persisted;
  std::function<void(const std::string& why)> on_stalled;  // at first also while it is being opened
  std::function<void()> on_works;                          // called before the delayed requests are persisted
  std::function<void(const std::string& text)> on_damage;  // entries that were durable cannot be read
};

struct LogFigures {
  std::uint64_t bytes_on_disk = 0;
  std::uint64_t segments = 0;
  std::uint64_t writes = 0;         // each of as many requests as waited
  std::uint64_t syncs = 0;          // of the log
  std::uint64_t bytes_written = 0;  // to it: whole sectors
  std::uint64_t entries = 0;        // written
};

class LogStore {
 public:
  using Apply = std::function<void(const raft::Entry&)>;
  using Opened = std::function<void(Result<raft::Recovered>)>;

  // Precondition: the directory exists, and has the identity file.
  LogStore(const World& world, std::string directory, Identity identity, LogOptions options,
           LogCallbacks callbacks);

  // Call it once. Reads the log (blocking), and calls `apply` for the committed entries after `newest`, the
  // newest snapshot. `done` is called in a later turn, when everything that was found is durable. Errors say
  // what is damaged or missing, and what to do; the store and the applied entries must not be used then.
  //
  // For a new replica (its identity says that it has no log), a log is created that begins after `newest`: at
  // position 0 with the first members of a new shard, or without members for a replica that waits to be
  // contacted. The log keeps the first members until there is a snapshot: until then `newest` has none.
  void open(const raft::SnapshotMeta& newest, Apply apply, Opened done);

  // Precondition of all that follows: open() has succeeded.
  //
  // Requests must come in the order of their numbers. on_persisted may be called only for the last of
  // several.
  void persist(raft::Persist request);
  // Restarts the log after a durable snapshot. `done` is called when that is durable, after all earlier
  // requests.
  void reset(const raft::SnapshotMeta& snapshot, std::function<void()> done);
  // Removes segments whose entries are all before `keep_from`. Preconditions: the snapshot is durable, and
  // `keep_from` is at most the first entry after it.
  void compact(const raft::SnapshotMeta& snapshot, raft::LogIndex keep_from);
  // Reads durable entries from `from` on, up to `bytes_max` but at least one. `done` is called in a later
  // turn, without entries if `from` is no longer on disk.
  void read(raft::LogIndex from, std::size_t bytes_max, LogReader::Done done);

  // The size of the segments that have `from` or later entries.
  std::uint64_t bytes_from(raft::LogIndex from) const;
  // The segment in which the entry stands; nullopt if it is not on disk.
  std::optional<std::uint32_t> segment_of(raft::LogIndex index) const;
  // The first segment that a reader needs who begins with that entry; nullopt likewise.
  std::optional<std::uint32_t> first_segment_from(raft::LogIndex index) const;
  LogFigures figures() const;
  std::uint64_t bytes_written() const { return writer_.bytes_written(); }
  LogDiskUsage room() const;
  // Gives LogDiskUsage::lendable_bytes back to the file system, in the background.
  void lend_room() { writer_.halve_spare(); }
  // The index from which compact() would keep only the current segment.
  raft::LogIndex after_finished_segments() const;

 private:
  // log_store_open.cpp
  void open_new(const raft::SnapshotMeta& newest, Opened done);
  void open_found(const raft::SnapshotMeta& newest, Apply apply, Opened done);
  void refuse(const Error& error, Opened done);
  Result<void> check_found() const;
  void write_first(const LogWrite& first, std::function<void(const Written&)> next);
  void note_log(std::function<void()> next);
  void make_room_to_open();

  void begin_later();
  void begin();
  void begin_batch();
  void begin_reset();
  void save_vote(std::function<void()> next);
  void save_segment(std::function<void()> next);
  void write_records();
  void batch_written(const Written& written);
  void batch_done();
  void cut_to_used(Segment& segment);
  void remove_before(std::uint32_t segment);
  void note_segment(const Written& written);
  void note_entries(const std::vector<EntryAt>& entries, const Written& written);
  void trouble(const std::string& why);
  void works();
  void retry(std::function<void()> what);

  World world_;
  std::string directory_;
  Identity identity_;
  LogOptions options_;
  LogCallbacks callbacks_;

  IdentitySaver identity_saver_;
  VoteFile vote_file_;
  LogIndexMap index_;
  SegmentWriter writer_;
  LogReader reader_;
  FileChores chores_;
  std::vector<Segment> segments_;  // ascending; the last one is being written

  std::deque<Request> queue_;
  Batch batch_;        // under way
  bool busy_ = false;  // a request, or opening, is under way
  bool begins_later_ = false;
  LogTail tail_;
  raft::Vote vote_;
  std::uint32_t segment_in_vote_ = 0;         // the segment that the vote file names
  std::optional<std::uint64_t> found_bytes_;  // while a log is opened: RecoveredLog::valid_bytes
  bool stalled_ = false;
  std::unique_ptr<Timer> retry_timer_;
  std::function<void()> retried_;
  LogFigures figures_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
