// CacheBackups: the --backup file of a cache: restored at the start, written at intervals, on request, and at
// the end. Its journal has the large changes in between. Owned by the CacheShard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "dataserver/backup/backup_job.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/shard/cache_journal.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// What a backup of the cache says beside its keys.
BackupHeader cache_backup_header(LocalShard& shard);

class CacheBackups final : public ShardBackups {
 public:
  CacheBackups(const World& world, const DataServerOptions& options, LocalShard& shard,
               CacheIdentity& identity)
      : world_(world),
        options_(options),
        shard_(shard),
        identity_(identity),
        journal_(world, options.backup_file, shard.state(), identity) {}

  // Restores the last backup; call it before the methods below. An error leaves the file unchanged.
  // `commands` counts the commands served, by which a backup paces itself.
  Result<void> restore(std::function<std::uint64_t()> commands);
  // Passes on the backup's topology, and starts the timer. Precondition: the server's address is known.
  void begin();
  // Begins a backup that is due ahead of the interval. Call it every limits::kHousekeepingInterval.
  void tick();
  // Writes backups until nothing is unsaved or the attempts are used up. `done` is called in a later
  // callback.
  void finish(const std::function<void()>& done);
  // Leaves the file as it is: cancels the backup in progress, and begins no other.
  void close();
  // These two are false after close(). The second also looks whether the file has gone, or the last attempt
  // has failed.
  bool has_unsaved_changes() const { return !is_closed_ && job_->figures().changes_since > 0; }
  bool is_outdated();

  BackupState state() const override;
  bool start() override;
  void save(const Guard::Watch& caller, const Done& done) override {
    save_up_to(shard_.store().changes(), caller, done);
  }
  bool writes_must_wait() { return job_->writes_must_wait(); }
  // Null until restore() has succeeded.
  const BackupJob* job() const { return job_.get(); }
  CacheJournal& journal() { return journal_; }
  void report_waits(WaitReport& waits) const;

 private:
  Result<void> lock();
  Result<BackupHeader> read_file();
  Result<void> replay_journal(const BackupHeader* backup);
  BackupHeader header_of_file();
  // Whether the file should get the keys of a move or a restore, or take the journal's place, without further
  // delay.
  bool is_due_early() const;
  Result<void> take_header(const BackupHeader& header);
  void save_up_to(std::uint64_t changes, const Guard::Watch& caller, const Done& done);
  void save_last(const std::function<void()>& done);

  World world_;
  const DataServerOptions& options_;
  LocalShard& shard_;
  CacheIdentity& identity_;
  std::unique_ptr<FileLock> lock_;  // released after the journal and the job that write the files
  CacheJournal journal_;
  std::unique_ptr<BackupJob> job_;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Timer> retry_timer_;
  MonoTime rests_until_{};                 // no early backup begins before this
  bool is_due_ = false;                    // by the interval
  std::uint64_t saved_load_commands_ = 0;  // ShardState::load_commands() when the last backup began
  std::uint64_t keys_loaded_ = 0;
  std::uint64_t keys_expired_ = 0;         // and therefore not loaded
  std::optional<MonoTime> awaited_since_;  // by SAVE, the backup that is being written
  std::string lock_failure_;               // why not even the lock file could be created
  bool was_read_ = false;
  bool is_closed_ = false;
  int attempts_left_ = limits::kLastBackupAttempts;
};

}  // namespace ringhold
