// ShardReplay: reconstructs one shard's state in this process. It loads a snapshot or a cache's backup, and
// applies the shard's log with the same code as a replica. It may be used only from a task.
#pragma once

#include <memory>
#include <string>

#include "dataserver/replica/replicated_store.h"
#include "transfer/archive/log_scanner.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class ShardReplay final : private ReplyTaker {
 public:
  // Creates the empty state that precedes the log's first entry.
  ShardReplay(const World& world, const Id128& shard);

  // Loads everything except the keys.
  Result<void> load_header(const BackupHeader& header);
  // Loads the keys. Call this after load_header(), with the same file.
  Result<void> load_keys(std::unique_ptr<ReadableFile> file) {
    return machine_.restore_keys(std::move(file));
  }
  // Returns the position of the last entry that the state contains.
  raft::Position position() const { return position_; }

  // Returns the time of `entry` by the servers' clocks. `entry` must be the next entry to apply.
  UnixMs time_of(const raft::Entry& entry) const;
  // Applies the next log entry. Returns an error if this release does not understand the entry.
  Result<void> apply(const raft::Entry& entry);

  // Applies `entry`, and returns the keys that the entry's flush with this `number` deleted. The replay
  // cannot be used afterwards.
  Result<std::unique_ptr<Store>> take_flushed(const raft::Entry& entry, std::uint32_t number);

  // Returns the function libraries at the time of the flush that take_flushed() has found.
  const FunctionLibraries::Codes& flushed_libraries() const { return flushed_libraries_; }

  // Moves the keys of these slots and databases into a new store.
  std::unique_ptr<Store> take_units(const SlotSet& units);

  LogScanner::State scanner_state() const;
  const SlotLocks& locks() const { return state_.locks(); }
  const Store& store() const { return store_; }
  // Returns the time of the log. Keys whose expiry time is not later than this count as deleted.
  UnixMs log_time() const { return machine_.log_time(); }
  const LoadJobs& jobs() { return state_.loader().jobs(); }
  const FunctionLibraries::Codes& libraries() { return state_.functions().all(); }
  // Returns the slots and databases whose keys the shard has, including those that are frozen for a
  // hand-over.
  SlotSet units() const;

 private:
  bool is_own(const BatchHead& /*head*/) override { return false; }
  void take(ReplyStatus /*status*/, std::string_view /*reply*/) override {}
  void on_topology(std::string_view /*encoded*/) override {}
  Id128 own_shard() const override { return shard_; }
  void before_flush(std::uint32_t number, const SlotSet& units) override;
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& /*why*/) override { has_unknown_entry_ = true; }

  Id128 shard_;
  Store store_;
  ShardState state_{store_};
  ReplicatedStore machine_;
  raft::Position position_;
  TopologyPtr cache_topology_;
  bool has_unknown_entry_ = false;
  std::optional<std::uint32_t> wanted_flush_;
  std::unique_ptr<Store> flushed_keys_;
  FunctionLibraries::Codes flushed_libraries_;
};

// True if applying `entry` leaves the keys, functions and users unchanged.
bool changes_nothing(const raft::Entry& entry);

// A filter that forwards only the keys of the given slots and databases. It also drops the incomplete large
// values that a restore or import was still building.
class ShardKeys final : public ForwardingSink {
 public:
  // Maps this filter's progress to the range from `done` to `done + share`, out of `total`.
  struct Scale {
    std::uint64_t done = 0;
    std::uint64_t share = 0;
    std::uint64_t total = 0;
  };
  ShardKeys(RecordSink& sink, const SlotSet& units, const LoadJobs& jobs, Scale scale)
      : ForwardingSink(sink), units_(units), jobs_(jobs), scale_(scale) {}

  Result<void> take(const Record& record) override;
  void advance(std::uint64_t done, std::uint64_t total) override;
  // True if the wrapped sink has returned an error. This distinguishes the sink's errors from the source's
  // errors.
  bool has_failed() const { return has_failed_; }

 private:
  SlotSet units_;
  const LoadJobs& jobs_;
  Scale scale_;
  bool has_failed_ = false;
};

// Yields the keys of a backup file in the order in which they are stored. An error about the file begins with
// `name`.
Result<void> yield_backup(std::unique_ptr<ReadableFile> file, const std::string& name, RecordSink& sink);
// Reads the header, which is the file's first chunk.
Result<BackupHeader> read_header_of(std::unique_ptr<ReadableFile> file, const std::string& name);

// Returns an error if a restore or import was filling one of `databases`, so that the database has only some
// of its keys. The affected databases are added to `found`, unless `found` is null.
Result<void> check_not_half_loaded(const LoadJobs& jobs, DatabaseSet databases, DatabaseSet* found = nullptr);

}  // namespace ringhold::transfer
