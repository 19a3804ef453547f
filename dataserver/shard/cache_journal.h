// CacheJournal records the changes that a cache with a backup file must not lose in a crash: keys that arrive
// from other shards, flushes, topologies, and the jobs of exports. Other writes are saved only by the next backup.
//
// CacheBackups owns the only instance. The records are listed in dataserver/backup/README.md.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "dataserver/backup/journal.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/store/keyspace/flush_witness.h"

namespace ringhold {

class CacheJournal final : private FlushWitness {
 public:
  CacheJournal(const World& world, const std::string& backup_file, ShardState& state, CacheIdentity& identity)
      : journal_(world, backup_file), state_(state), identity_(identity) {}
  ~CacheJournal() override;
  CacheJournal(const CacheJournal&) = delete;
  CacheJournal& operator=(const CacheJournal&) = delete;

  // Applies the records that follow the backup, and then starts recording. `backup` is null if there is no
  // backup, and `mark` is the mark of its file. `make_room` is called whenever keys may have been added.
  Result<void> replay(const BackupHeader* backup, BackupMark mark, const std::function<void()>& make_room);

  // Records a step of an incoming slot migration after the step has been applied to the shard's state.
  void record_arrival(std::string_view payload);
  // Records a topology that this cache has decided as the authority, before any server acts on it. `done` is
  // called in a later callback even if the write fails, because a full disk must not prevent the edit that
  // would relieve it.
  void record_decision(const Topology& next, const std::function<void()>& done);
  // Returns true if a decided topology is being recorded. A backup taken now would not contain that topology.
  bool is_deciding() const { return is_deciding_; }
  void when_synced(Journal::Done done) { journal_.when_synced(std::move(done)); }
  // Calls `done` when a crash can no longer undo the flushes so far. Its argument is empty then, and otherwise the
  // error for the client of the flush.
  void when_flushes_recorded(std::function<void(const std::string& error)> done);
  // Calls `done` in a later callback, when nothing is left to write or to remove.
  void finish(const std::function<void()>& done) {
    when_synced([this, done](const Result<void>& /*outcome*/) { journal_.when_removed(done); });
  }
  // Records the function libraries that remain after a FUNCTION FLUSH.
  void record_function_flush();
  // Records the jobs by which exports have closed this cache, if they have changed.
  void record_exports();
  // Makes the next start ignore the flushes of this process. Used by SHUTDOWN NOSAVE, which discards unsaved
  // writes.
  void discard_flushes();
  // Returns the number of flushes since the process started.
  std::uint64_t flushes() const { return flush_count_; }

  // Called when a backup of the current state begins. See Journal::on_backup_point.
  void on_backup_point(BackupHeader& header);
  void on_backup_saved() { journal_.on_backup_saved(); }
  // Returns true if keys have arrived from another shard since the last backup began.
  bool has_arrived_keys() const { return has_arrived_keys_; }
  bool has_files() const { return journal_.has_files(); }
  bool had_files_at_start() const { return had_files_at_start_; }
  std::uint64_t bytes() const { return journal_.bytes(); }
  const std::string& failure() const { return journal_.failure(); }

 private:
  void before_flush(DatabaseSet databases) override;
  void record_topology(const Topology& topology, const Id128& shard);
  // Precedes the record of a flush, and ties that flush to the backup file that is in place now.
  void record_mark();
  // Returns a random number that distinguishes this process from earlier processes.
  std::uint64_t process_id() const { return state_.store().options().seed; }

  Journal journal_;
  ShardState& state_;
  CacheIdentity& identity_;
  // The slots and unsharded databases that replaying the journal would leave empty. Flushing them again needs
  // no record.
  SlotSet flushed_units_;
  std::uint64_t flush_count_ = 0;
  // The mark that the backup file had when this process started.
  BackupMark mark_at_start_ = 0;
  // The result of encode_export_jobs() that a restart would arrive at.
  std::string recorded_exports_;
  bool has_arrived_keys_ = false;
  // True while a topology that this cache has decided is being written to the journal.
  bool is_deciding_ = false;
  bool had_files_at_start_ = false;
};

}  // namespace ringhold
