// CacheJournal: the changes that a cache with a backup file must not lose in a crash. These are the keys that
// arrive from other shards, flushes, and topologies. Clients' other writes wait for the next backup.
//
// Owned by the CacheBackups. dataserver/backup/README.md lists the records.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "dataserver/backup/journal.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/store/flush_witness.h"

namespace ringhold {

class CacheJournal final : private FlushWitness {
 public:
  CacheJournal(const World& world, const std::string& backup_file, ShardState& state, CacheIdentity& identity)
      : journal_(world, backup_file), state_(state), identity_(identity) {}
  ~CacheJournal() override;
  CacheJournal(const CacheJournal&) = delete;
  CacheJournal& operator=(const CacheJournal&) = delete;

  // Applies the records that continue the backup, which is null if there is none, and begins to record.
  // `make_room` is called whenever keys may have been added.
  Result<void> replay(const BackupHeader* backup, const std::function<void()>& make_room);

  // Records a step of a move that the shard's state has taken.
  void record_arrival(std::string_view payload);
  // Records a topology that this cache has decided, before anybody acts on it. `done` is called in a later
  // callback, also if the disk fails: a full disk must not prevent the edit that would relieve it.
  void record_decision(const Topology& next, const std::function<void()>& done);
  // Whether a decision is recorded but not applied yet. A backup would not have it.
  bool is_deciding() const { return is_deciding_; }
  void when_synced(Journal::Done done) { journal_.when_synced(std::move(done)); }
  // Calls `done` in a later callback, when nothing is left to write or to remove.
  void finish(const std::function<void()>& done) {
    when_synced([this, done](const Result<void>& /*outcome*/) { journal_.when_removed(done); });
  }
  // Records the functions as FUNCTION FLUSH has left them.
  void record_function_flush();
  // For SHUTDOWN NOSAVE, which discards this process's unsaved writes: the next start leaves out its flushes.
  void discard_flushes();
  // The number of flushes since the start.
  std::uint64_t flushes() const { return flushes_; }

  void on_backup_point(BackupHeader& header);
  void on_backup_saved() { journal_.on_backup_saved(); }
  // Whether keys have arrived after the last backup began.
  bool has_arrived_keys() const { return has_arrived_keys_; }
  bool has_files() const { return journal_.has_files(); }
  bool had_files_at_start() const { return had_files_at_start_; }
  std::uint64_t bytes() const { return journal_.bytes(); }
  const std::string& failure() const { return journal_.failure(); }

 private:
  void before_flush(DatabaseSet databases) override;
  void record_topology(const Topology& topology, const Id128& shard);
  struct Replay {
    std::set<std::uint64_t> discarded;  // the processes whose flushes are left out
    TopologyPtr decided;                // a decision that has not been applied
  };
  // False if the record is malformed.
  bool apply(std::string_view record, Replay& replay);
  // Tells this process from earlier ones.
  std::uint64_t process() const { return state_.store().options().seed; }

  Journal journal_;
  ShardState& state_;
  CacheIdentity& identity_;
  SlotSet flushed_;  // a replay would leave these units empty, so another flush of them needs no record
  std::uint64_t flushes_ = 0;
  bool has_arrived_keys_ = false;
  bool is_deciding_ = false;
  bool had_files_at_start_ = false;
};

}  // namespace ringhold
