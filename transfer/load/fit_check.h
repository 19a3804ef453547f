// FitCheck: reads a source before anything is loaded. It counts the source's keys, estimates their memory,
// and finds the keys that cannot be loaded.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "dataserver/commands/function_libraries.h"
#include "transfer/base/progress.h"
#include "transfer/base/report.h"
#include "transfer/load/selection.h"
#include "transfer/load/target.h"

namespace ringhold {
class ScriptEngine;
}

namespace ringhold::transfer {

class KeyProbe;

using SourceKey = std::pair<SourceDatabase, std::string>;

struct IncompatibleKey {
  SourceDatabase database = 0;
  std::string key;  // The key, or the name of a function library.
  IncompatibilityKind reason = IncompatibilityKind::kTooLarge;
  std::string detail;
};

// A summary of the selected part of a source.
struct Contents {
  DatabaseSet databases;  // The target databases that receive keys.
  std::uint64_t keys = 0;
  std::uint64_t expired = 0;             // How many of `keys` have expired.
  std::vector<std::uint64_t> bytes;      // For each shard, the estimated memory of its new keys.
  std::vector<std::uint64_t> min_bytes;  // For each shard, a lower bound for the memory of its new keys.
  std::array<std::uint64_t, kWholeDatabases + 1> min_bytes_by_database{};
  std::array<std::uint64_t, kWholeDatabases + 1> keys_by_database{};  // Excludes expired keys.
  FunctionLibraries::Codes libraries;
  // The number of keys that cannot be loaded, by reason.
  std::map<IncompatibilityKind, std::uint64_t> incompatible_keys;
  // The number of keys of each type that Ringhold lacks, by the type's name (ForeignType::plural_name).
  std::map<std::string, std::uint64_t> foreign_keys;
  // The incompatible keys that the report lists: the first limits::kIncompatibleKeysNamedMax, and the first
  // for each reason.
  std::vector<IncompatibleKey> named;
  // The keys to skip: all keys that are too large, and up to limits::kIncompatibleKeysKeptMax other
  // incompatible keys.
  std::set<SourceKey> left_out;
  // False if `left_out` lacks some incompatible keys, because there are too many.
  bool has_all_left_out = true;
};

class FitCheck final : public RecordSink {
 public:
  struct Options {
    UnixMs now = 0;  // Keys whose expiry time is not later than this count as expired.
    // If true, each value is built in a scratch store, which detects inconsistent values. This is used for
    // sources that Ringhold has not written.
    bool builds_values = false;
    KeyProbe* probe = nullptr;  // If set, the probe receives every key that will be loaded.
  };
  // The referenced objects must outlive the FitCheck.
  FitCheck(Tasks& tasks, Progress& progress, const Selection& selection, const Target& target,
           const Options& options);
  ~FitCheck() override;

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override;
  void warn(std::string_view text) override { progress_.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override;

  Contents& contents() { return contents_; }

 private:
  void add_incompatible_key(SourceDatabase database, std::string_view key, const Incompatibility& cause);
  bool is_too_large(const Record& record, std::size_t bytes, const ShardInfo& shard);
  Result<void> build_in_scratch_store(const Record& record);

  Tasks& tasks_;
  Progress& progress_;
  const Selection& selection_;
  const Target& target_;
  Options options_;
  Contents contents_;
  // For each value that is split into several records, the number of bytes seen so far.
  std::map<SourceKey, std::uint64_t> bytes_of_split_values_;
  std::unique_ptr<Store> scratch_store_;
  std::vector<std::string> items_;  // A buffer that build_in_scratch_store() reuses.
  std::unique_ptr<ScriptEngine> scripts_;
};

// Adds the incompatible keys and each shard's memory requirement to `report`. Returns an error if a shard is
// much too small, or if there are incompatible keys that --skip does not cover. The error names the first of
// those keys. `replaced` is the set of databases whose current keys will be deleted.
Result<void> check_fit(const Contents& contents, const Selection& selection, const Target& target,
                       DatabaseSet replaced, Progress& progress, Report& report);
// Returns an error if a shard is probably too small. Only a dry run checks this. Without --dry-run, the keys
// are loaded until the memory runs out.
Result<void> check_estimated_memory(const Contents& contents, const Target& target, DatabaseSet replaced);

}  // namespace ringhold::transfer
