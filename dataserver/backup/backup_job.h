// BackupJob: writes the store as of one point in time to a file, while the store remains in use.
//
//   clear ─▶ create FILE.new ─▶ walk ─▶ footer ─▶ sync ─▶ read back ─▶ FILE becomes FILE.previous
//         ─▶ FILE.new becomes FILE
//
// `clear` removes the marks that an abandoned job left. The walk goes in slices: some keys, an append to the
// disk, a pause. So does the check of what was written (ReadBack).
//
// A key that changes before it was written is written at once with its old value (BackupWalk::begin), which
// is kept in memory until it is on disk. Large values are read by an ItemReader, and written in parts. The
// memory for old values is bounded: see writes_must_wait(). If anything fails, FILE.new is removed, FILE is
// unchanged, and the server continues.
//
// A flush that leaves no keys restarts the job at `create`, because deleted data should not come back. The
// new backup shows the empty store at that moment. It needs no walk, so another flush cannot disturb it.
// After any other flush the job goes on, and shows the keys as they were. So every job ends, no matter how
// often FLUSHALL or FLUSHDB is called. Later writes are left to the next job.
//
// Lives on the data server's loop. Destroying it leaves FILE.new behind, like a crash; the next job replaces
// it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/base/guard.h"
#include "common/process/backup_state.h"
#include "common/reactor/file_replacement.h"
#include "common/reactor/world.h"
#include "dataserver/backup/backup_file.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/item_reader.h"
#include "dataserver/backup/part_writer.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/store.h"

namespace ringhold {

class SnapshotThrottle;
class ReadBack;

class BackupJob final : private BackupObserver {
 public:
  struct Options {
    std::string path;
    // Returns the header's information about the server. Software, times and the seed are added here.
    std::function<BackupHeader()> about;
    // Called at the point in time that the file will show, with the complete header. May be empty.
    std::function<void(BackupHeader&)> on_point;
    // Called when that file has replaced the previous one. May be empty.
    std::function<void()> on_saved;
    std::function<UnixMs()> log_time;
    // Returns the number of commands so far, so that a gentle job pauses only while clients are active. If
    // empty, it always pauses at intervals.
    std::function<std::uint64_t()> served;
    // The file's format version, if all keys are in database 0.
    std::uint32_t version = kBackupVersionOneDatabase;
    // After FLUSHALL, the job goes on with its walk, instead of showing the moment of the flush. For
    // snapshots, whose moment must be between two turns.
    bool walk_after_flush = false;
    // Whether the store is in a state that may be saved now. If empty, it always is.
    std::function<bool()> is_settled;
    // Checks the header that was read back, as a start would. May be empty.
    std::function<Result<void>(const BackupHeader&)> check_header;
    // If set, it makes what gets the bytes in place of a file, and the job ends with the last append. `path`
    // is then only a name for the log.
    std::function<std::unique_ptr<WritableFile>()> open_stream;
    // If set, the file is written and read back in the slices that it allows.
    SnapshotThrottle* disk_share = nullptr;
  };
  BackupJob(World world, Store& store, Options options);
  ~BackupJob() override;
  BackupJob(const BackupJob&) = delete;
  BackupJob& operator=(const BackupJob&) = delete;

  enum class Pace : std::uint8_t {
    kGentle,  // with pauses, while clients are served
    kHurry,   // without pauses: no client is served, or a client or the log is waiting for the end
  };
  using Done = std::function<void(const Result<void>&)>;
  // `done` is called once, in a later turn. If a job is already running, it continues (with the faster pace
  // of the two), and its end is reported to all callers.
  void start(Pace pace, Done done);
  // The running job, if any, fails for that reason, unless its file is being put into place already.
  void cancel(const Error& why);
  // Lets the job's next steps work for so long in all, and write or read more at once. Without that, a job
  // gets about a millisecond in each turn, however long the turns of others are.
  void grant(std::chrono::microseconds time);
  bool running() const { return state_ != State::kIdle; }
  // Whether it is waiting for Options::is_settled.
  bool is_settling() const { return state_ == State::kSettling; }
  // If it is waiting for Options::is_settled, it asks again now.
  void on_settled() {
    if (state_ != State::kSettling) return;
    timer_->stop();
    go_on();
  }
  // Whether too many old values are in memory, so that writes must wait until on_room is called.
  bool writes_must_wait() {
    if (is_walking_) update_full();
    return full_;
  }
  std::function<void()> on_room;

  const std::string& path() const { return options_.path; }
  // The bytes that the present or last job has written and read back: grows while it makes progress.
  std::uint64_t handled_bytes() const;
  // About how much of the running job is done, from 0 to 1.
  double progress() const;
  // Without the figures of keys that were loaded at the start.
  BackupState figures() const;
  // The last successful backup includes at least this number of changes (Store::changes).
  std::uint64_t covered_changes() const { return changes_at_last_; }

 private:
  enum class State : std::uint8_t {
    kIdle,
    kClearing,
    kCreating,
    kSettling,
    kWalking,
    kFooter,
    kSyncing,
    kReadingBack,
    kNaming
  };

  void set_aside(const Entry& entry, Database database) override;
  void on_flush() override;

  void begin();
  bool is_store_ready() const {
    return !store_.backup_walk().is_running() && store_.backup_walk().is_cleared();
  }
  void clear_some();
  void create();
  void begin_walk();
  void end_walk();
  void on_created(Result<std::unique_ptr<WritableFile>> file);
  // Does the next piece of work, unless the disk is busy.
  void go_on();
  void go_on_soon();
  void walk_some();
  void append_pending();
  void append_slice();
  void on_slice_appended(const Result<void>& outcome);
  // Calls `next` after the pause that follows a slice, unless the job has ended by then.
  void end_slice(std::size_t bytes, void (BackupJob::*next)());
  void end_read();
  void on_appended(const Result<void>& outcome);
  void rest();
  bool may_skip_pause();
  void sync();
  void on_synced(const Result<void>& outcome);
  void read_back_some();
  void on_read(const Result<std::string>& bytes);
  void name();
  void fail(const Error& why);
  void restart();
  void end(const Result<void>& outcome);

  // Makes this moment the one that the file shows.
  void take_point();
  bool is_left_out(const Entry& entry, Database database) const;
  // The key, or fields of it, are left out if they are due at this time.
  UnixMs due_at(const Entry& entry, Database database) const;
  VisitResult write_entry(const Entry& entry, Database database);
  void write_in_parts(const Entry& entry, const BackupKey& about);
  // Writes the next part of the first pending large value.
  void write_large();
  void seal_entries();
  void pile_up();
  void drop_pending();
  void give_up_work();
  void update_full();
  std::size_t set_aside_bytes_max() const;
  // The most that a step with granted time writes or reads.
  std::size_t granted_bytes_max() const;
  // Whether a step that began then may go on beyond its usual size.
  bool has_time(MonoTime began) const;
  void spend_time(MonoTime began);
  BackupKey about_key(const Entry& entry, Database database) const;
  // Wraps `callback` so that it does nothing if the job was destroyed or restarted meanwhile.
  template <typename Callback>
  auto guarded(Callback callback);

  World world_;
  Store& store_;
  Options options_;
  State state_ = State::kIdle;
  Pace pace_ = Pace::kGentle;
  std::vector<Done> waiting_;
  std::unique_ptr<Timer> timer_;
  FileReplacement replacement_{world_.disk, options_.path};
  std::unique_ptr<WritableFile> file_;
  std::optional<ChunkWriter> writer_;
  std::unique_ptr<ReadBack> read_back_;
  bool is_walking_ = false;  // the store is running a backup for this job, and so for no other
  bool is_reading_ = false;  // the disk is reading for it
  EntriesEncoder encoder_;
  std::string pending_;            // the last bytes for the disk, after those in piled_
  std::deque<std::string> piled_;  // of kBackupAppendBytes, or somewhat more
  std::size_t piled_bytes_ = 0;
  std::size_t writing_bytes_ = 0;    // bytes of the current write
  std::string sliced_;               // those bytes, if they are written in slices
  std::size_t sliced_at_ = 0;        // where the next slice begins
  std::size_t slice_bytes_ = 0;      // of the slice that is being written
  bool restart_ = false;             // everything written so far must be discarded
  bool flushed_ = false;             // this job shows the moment of a flush
  bool soon_ = false;                // go_on() is scheduled
  int slices_ = 0;                   // since the last pause
  std::uint64_t served_before_ = 0;  // Options::served() at the last pause
  bool full_ = false;
  bool is_piled_by_grant_ = false;  // all of piled_ goes into one write
  UnixMs point_ = 0;                // the moment that the file shows
  BackupHeader header_;             // as of then
  DatabaseSet held_databases_;      // likewise: see Store::set_held
  StoppedTimes stopped_;            // likewise: see Store::stop_time
  // Large values that are being written, because it is their turn or they were about to change.
  struct Large {
    Large(std::uint64_t number, const BackupKey& about, const Entry& entry, std::size_t& held, UnixMs now)
        : parts(number, about, entry.key()), items(entry, held, now) {}
    PartWriter parts;
    ItemReader items;
  };
  std::size_t held_ = 0;  // memory held by their readers
  std::deque<Large> large_;
  std::uint64_t next_value_ = 1;
  std::uint64_t keys_ = 0;
  std::uint64_t keys_at_start_ = 0;
  std::uint64_t set_aside_keys_ = 0;
  std::uint64_t changes_at_start_ = 0;
  std::uint64_t changes_at_last_ = 0;
  MonoTime started_{};
  std::chrono::microseconds granted_{0};  // and not spent yet
  BackupState figures_;
  std::uint64_t attempt_ = 0;  // what the disk still answers to an earlier one does not count
  Guard guard_;
};

}  // namespace ringhold
