// ShardReplay: one shard's state in this process. It is loaded from a snapshot or a cache's backup, and
// applies the shard's log by the code of a replica. For code in a task.
#pragma once

#include <memory>
#include <string>

#include "dataserver/replica/replicated_store.h"
#include "transfer/archive/log_scanner.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class ShardReplay final : private ReplyTaker {
 public:
  // The state before the log's first entry.
  ShardReplay(const World& world, const Id128& shard);

  // Takes the state beside the keys.
  Result<void> load_header(const BackupHeader& header);
  // Then the keys, from the same file.
  Result<void> load_keys(std::unique_ptr<ReadableFile> file) {
    return machine_.restore_keys(std::move(file));
  }
  // Of the last entry that the state contains.
  raft::Position position() const { return position_; }

  // The archive time that the next entry has.
  UnixMs time_of(const raft::Entry& entry) const;
  // An error if this release does not know what it says.
  Result<void> apply(const raft::Entry& entry);

  // Applies the entry, and returns the keys that its flush with this number has deleted. Afterwards the state
  // is of no more use.
  Result<std::unique_ptr<Store>> take_flushed(const raft::Entry& entry, std::uint32_t number);

  // The libraries at the moment of that flush.
  const FunctionLibraries::Codes& flushed_libraries() const { return flushed_libraries_; }

  // Moves the keys of these units into a store of their own.
  std::unique_ptr<Store> take_units(const SlotSet& units);

  LogScanner::State scanner_state() const;
  const SlotLocks& locks() const { return state_.locks(); }
  const Store& store() const { return store_; }
  // Keys that are due by then are gone.
  UnixMs log_time() const { return machine_.log_time(); }
  const LoadJobs& jobs() { return state_.loader().jobs(); }
  const FunctionLibraries::Codes& libraries() { return state_.functions().all(); }
  // Those that it has the keys of: served or fenced.
  SlotSet units() const;

 private:
  bool is_own(const BatchHead& /*head*/) override { return false; }
  void take(ReplyStatus /*status*/, std::string_view /*reply*/) override {}
  void on_topology(std::string_view /*encoded*/) override {}
  Id128 own_shard() const override { return shard_; }
  void before_flush(std::uint32_t number, const SlotSet& units) override;
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& /*why*/) override { is_stopped_ = true; }

  Id128 shard_;
  Store store_;
  ShardState state_{store_};
  ReplicatedStore machine_;
  raft::Position position_;
  TopologyPtr cache_topology_;
  bool is_stopped_ = false;
  std::optional<std::uint32_t> wanted_flush_;
  std::unique_ptr<Store> flushed_;
  FunctionLibraries::Codes flushed_libraries_;
};

// Whether a replay has the same keys, functions and users after the entry as before it.
bool changes_nothing(const raft::Entry& entry);

// Passes on the keys of some units, without the halves of large values that a load had open.
class ShardKeys final : public RecordSink {
 public:
  // Its progress is the range from `done` to `done` + `share`, of `total`.
  struct Scale {
    std::uint64_t done = 0;
    std::uint64_t share = 0;
    std::uint64_t total = 0;
  };
  ShardKeys(RecordSink& sink, const SlotSet& units, const LoadJobs& jobs, Scale scale)
      : sink_(sink), units_(units), jobs_(jobs), scale_(scale) {}

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override { return sink_.take_library(code); }
  Result<void> take_misfit(SourceDatabase database, std::string_view key, const MisfitCause& cause) override {
    return sink_.take_misfit(database, key, cause);
  }
  void advance(std::uint64_t done, std::uint64_t total) override;
  // Tells an error of the sink from one of the source.
  bool has_failed() const { return has_failed_; }

 private:
  RecordSink& sink_;
  SlotSet units_;
  const LoadJobs& jobs_;
  Scale scale_;
  bool has_failed_ = false;
};

// Yields the keys of a backup file as they stand in it. An error of the file begins with `name`.
Result<void> yield_backup(std::unique_ptr<ReadableFile> file, const std::string& name, RecordSink& sink);
// Reads its first chunk.
Result<BackupHeader> read_header_of(std::unique_ptr<ReadableFile> file, const std::string& name);

// The error if a load was filling one of these databases: they have a part of its keys. They are added
// to `found`, unless that is null.
Result<void> check_not_half_loaded(const LoadJobs& jobs, DatabaseSet databases, DatabaseSet* found = nullptr);

}  // namespace ringhold::transfer
