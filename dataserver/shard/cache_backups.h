// CacheBackups manages the --backup file of a cache. The file is restored at startup, and is written
// periodically, on request and at shutdown. Between backups, a journal records large changes, such as flushes
// and slot migrations. The CacheShard owns the only instance.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "dataserver/backup/backup_job.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/shard/cache_journal.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// Returns the header for an archive's copy of the cache, which holds the shard's state other than its keys.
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

  // Restores the last backup. Must be called before the methods below. On an error, the file is left
  // unchanged. `commands` returns the number of commands served so far, which later backups use to pace
  // themselves.
  Result<void> restore(std::function<std::uint64_t()> commands);
  // Passes the backup's topology to the Placement, and starts the backup timer. Precondition: the server's
  // address is known.
  void begin();
  // Starts a backup if one is due, which may be before the interval has passed. Must be called every
  // limits::kHousekeepingInterval.
  void tick();
  // Writes backups until all changes are saved or too many attempts have failed. `done` is called in a later
  // callback.
  void finish(const std::function<void()>& done);
  // Cancels the backup in progress and prevents further backups, so that the file stays as it is.
  void close();
  // Both functions return false after close(). is_outdated() also returns true if the file has been deleted,
  // or if the last attempt to write it has failed.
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
  // Returns the last topology that was applied to the keys, even before a restart, or null.
  const TopologyPtr& topology() const { return identity_.topology(); }
  // Returns the encoded users that the cache has outside a cluster. After restore(), they are the backup's.
  const std::string& own_users() const { return own_users_; }
  // Sets the users for the following backups. Other users than before make the file outdated.
  void set_own_users(const std::string& users);
  CacheJournal& journal() { return journal_; }
  void report_waits(WaitReport& waits) const;

 private:
  Result<void> lock_backup_file();
  Result<BackupHeader> read_file();
  Result<void> replay_journal(const BackupHeader* backup);
  // Unlike an archive's copy, the backup file also holds the keys that are arriving from other shards, and it
  // names the shard to which the keys belong (see CacheIdentity).
  BackupHeader make_file_header();
  // Returns true if a backup should start before the interval has passed, either to save the keys of a slot
  // migration or a restore, or to replace a journal that is too large or has failed.
  bool is_due_early() const;
  Result<void> apply_header(const BackupHeader& header);
  // Writes backups until the file contains the first `changes` changes of the store, and then calls `done`.
  void save_up_to(std::uint64_t changes, const Guard::Watch& caller, const Done& done);
  void save_final_backup(const std::function<void()>& done);

  World world_;
  const DataServerOptions& options_;
  LocalShard& shard_;
  CacheIdentity& identity_;
  // Declared before the journal and the job, so that the lock is released after they have stopped writing.
  std::unique_ptr<FileLock> lock_;
  CacheJournal journal_;
  // Writes the backups. Null until restore() has succeeded.
  std::unique_ptr<BackupJob> job_;
  std::unique_ptr<Timer> interval_timer_;
  std::unique_ptr<Timer> retry_timer_;
  // No early backup starts before this time.
  MonoTime next_early_backup_at_{};
  // True if the backup interval has passed and the file is outdated.
  bool is_backup_due_ = false;
  // The value of ShardState::load_commands() when the last backup began.
  std::uint64_t saved_load_commands_ = 0;
  // The number of keys that were restored from the file at startup.
  std::uint64_t keys_loaded_ = 0;
  // The number of keys in the file that were not loaded because they had expired.
  std::uint64_t keys_expired_ = 0;
  // The time since which a SAVE has been waiting for the backup in progress.
  std::optional<MonoTime> save_waiting_since_;
  std::string own_users_;
  // The reason why the lock file could not be created, or empty.
  std::string lock_failure_;
  // True if a backup file existed at startup and was restored.
  bool was_file_read_ = false;
  bool is_closed_ = false;
  // The number of further times that the backup at shutdown may be tried.
  int final_attempts_left_ = limits::kLastBackupAttempts;
};

}  // namespace ringhold
