// ShardArchiver: archives the log and the snapshots of one durable shard, in its own task.
//
// 1. It asks the shard to keep its log until the archive has stored it (claims.h).
// 2. It continues the shard's archived log, or begins a new sequence of entries (a history) with a snapshot.
// 3. Whenever the Archiver asks, it acknowledges what is stored, fetches new entries, and uploads them.
//
// If the shard no longer has the next entry, it returns to step 2. It retries after every failure until the
// Archiver ends. The pauses grow while the store is failing.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "transfer/archive/snapshot_copy.h"
#include "transfer/archive/upload_pace.h"
#include "transfer/base/progress.h"

namespace ringhold::transfer {

// The state that the tasks of one archiver share.
struct ArchiveRun {
  // Copies a snapshot of the shard into the archive. Waits while limits::kSnapshotsAtOnce other copies are
  // running.
  Result<CopiedSnapshot> copy(const ShardName& shard, const ShardInfo& info, bool is_new,
                              StoreFailures& failures);
  // Records a failure of the store, and returns `why`. The failure ends a one-time backup immediately, and
  // ends a continuous backup if it lasts for `give_up_after`.
  Error store_failed(const Error& why, StoreFailures& failures);
  // Records that a change with this time was fetched. The archive is up to date once it can restore that time
  // or a later time.
  void record_change(UnixMs time);

  Cluster& cluster;
  ArchiveWriter& writer;
  Progress& progress;
  // The template for acknowledgements to the shards, with the archive's id, the token and the kind of backup.
  // `claim.time` is the newest time of any shard's log so far.
  ArchiveAck claim;
  bool no_snapshot = false;
  std::chrono::milliseconds snapshot_interval{};
  std::chrono::milliseconds cache_interval{};
  std::chrono::milliseconds give_up_after{};

  // The number of the current poll. Incrementing it makes every shard's archiver acknowledge and fetch once.
  std::uint64_t round = 0;
  // The latest value of `round` in which the shards' archivers must also upload.
  std::uint64_t upload_round = 0;
  std::size_t buffer_bytes = 0;  // A shard uploads early when it has buffered this many bytes.
  std::size_t copies = 0;        // The number of running snapshot copies.
  // For each shard, the number of bytes of its snapshot that are copied so far, and the snapshot's size.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> copied;
  UnixMs changed_at = 0;  // The time of the newest change, by the servers' clocks. See record_change().
  MonoTime change_seen_at{};
  bool lacks_room = false;  // True if the store has been full since the last attempt to delete old backups.
  std::optional<Error> fatal;  // If set, the archiver ends with this error.
  std::string note = {};       // An encoded ArchiveNote that is appended to each acknowledgement, or empty.
};

class ShardArchiver {
 public:
  // `last` is the archived snapshot and log to continue, or null. It is only read during this call.
  // `may_have_joined_late` is true if the shard may have joined the cluster after the archive began.
  ShardArchiver(ArchiveRun& run, ShardName shard, const ShardInfo& info, const Span* last,
                bool may_have_joined_late);

  // Returns the last poll (ArchiveRun::round) that this archiver has completed.
  std::uint64_t round() const { return completed_round_; }
  // Returns true once the archive has a starting point from which this shard's log is being archived.
  bool has_history() const { return scanner_.has_value(); }
  bool has_left() const { return task_->has_ended(); }
  // Returns the error of the recent failed attempts, or nullopt while the archiver makes progress.
  const std::optional<Error>& trouble() const { return last_error_; }
  MonoTime trouble_since() const { return failing_since_; }

 private:
  struct LastLog {
    std::string state_name;
    LogRecord record;
  };

  void run();
  Result<void> step();
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  Result<void> acknowledge();
  Result<void> resume_history(const LastLog& last);
  Result<void> begin_history();
  void add_snapshot(CopiedSnapshot copied);
  Result<void> fetch();
  Result<void> end_history();
  Result<void> upload();
  void renew_claim_forever();
  void take_snapshot_if_due();

  ArchiveRun& run_;
  Tasks& tasks_;
  ShardLink link_;
  ShardInfo info_;
  bool may_have_joined_late_;
  std::optional<LastLog> log_to_resume_;
  bool has_claimed_ = false;
  bool has_shard_left_ = false;
  std::uint64_t completed_round_ = 0;
  std::uint64_t uploaded_round_ = 0;
  std::optional<Error> last_error_;
  MonoTime failing_since_{};
  StoreFailures store_failures_;

  // The id of the current history, which is a sequence of the shard's log entries without a gap.
  std::uint64_t history_ = 0;
  std::uint64_t history_begin_ = 0;  // The shard may discard the entries up to and including this index.
  std::optional<LogScanner> scanner_;
  ByteBuffer fetched_entries_;  // Entries that are fetched and scanned, but not uploaded yet.
  LogRecord fetched_record_;    // Describes `fetched_entries_`. Its field `last` is kept after an upload.
  Volume* volume_ = nullptr;
  // The record that the next upload extends, or null to begin a new record.
  LogRecord* open_record_ = nullptr;
  std::string stored_scanner_state_;

  // The next three fields describe the shard's newest archived snapshot.
  UnixMs snapshot_time_ = 0;
  std::uint64_t snapshot_bytes_ = 0;
  ReleaseLevel snapshot_level_ = kOwnLevel;
  // The number of bytes of log that were uploaded since that snapshot.
  std::uint64_t log_bytes_since_snapshot_ = 0;
  MonoTime next_snapshot_attempt_{};
  std::unique_ptr<Task> snapshot_task_;
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
