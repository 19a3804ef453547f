// FitCheck: reads a source before anything is loaded, and finds what it has and what of that does not fit.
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

struct NamedMisfit {
  SourceDatabase database = 0;
  std::string key;  // or a library's name
  Misfit reason = Misfit::kTooLarge;
  std::string detail;
};

// What a source has, of what is selected.
struct Contents {
  DatabaseSet databases;  // of the target, that get keys
  std::uint64_t keys = 0;
  std::uint64_t expired = 0;               // among them
  std::vector<std::uint64_t> bytes;        // by shard: an estimate of the memory that they take
  std::vector<std::uint64_t> least_bytes;  // likewise: what they take at least
  std::array<std::uint64_t, kWholeDatabases + 1> least_by_database{};
  std::array<std::uint64_t, kWholeDatabases + 1> keys_by_database{};  // that have not expired
  FunctionLibraries::Codes libraries;
  std::map<Misfit, std::uint64_t> misfits;
  std::map<std::string, std::uint64_t> foreign_keys;  // those of Misfit::kModule, by ForeignType::many
  std::vector<NamedMisfit> named;                     // the first limits::kMisfitsNamedMax
  std::set<SourceKey> left_out;  // keys that are too large, and up to limits::kMisfitsKeptMax other misfits
  bool has_all_left_out = true;
};

class FitCheck final : public RecordSink {
 public:
  struct Options {
    UnixMs now = 0;  // keys that are due by then count as expired
    // Builds each value, and so finds one that contradicts itself. For sources that Ringhold has not written.
    bool builds_values = false;
    KeyProbe* probe = nullptr;  // if set, it gets the keys that will be loaded
  };
  // The references must outlive it.
  FitCheck(Tasks& tasks, Progress& progress, const Selection& selection, const Target& target,
           const Options& options);
  ~FitCheck() override;

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_misfit(SourceDatabase database, std::string_view key, const MisfitCause& cause) override;
  void warn(std::string_view text) override { progress_.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override;

  Contents& contents() { return contents_; }

 private:
  void add_misfit(SourceDatabase database, std::string_view key, const MisfitCause& cause);
  bool is_too_large(const Record& record, std::size_t bytes, const ShardInfo& shard);
  Result<void> build(const Record& record);

  Tasks& tasks_;
  Progress& progress_;
  const Selection& selection_;
  const Target& target_;
  Options options_;
  Contents contents_;
  std::map<SourceKey, std::uint64_t> open_;  // values in parts: their bytes so far
  std::unique_ptr<Store> scratch_;
  std::vector<std::string> items_;  // scratch
  std::unique_ptr<ScriptEngine> scripts_;
};

// Adds the misfits to a report, and the memory that each shard needs. The error if a misfit is not skipped,
// or a shard is much too small; its text names the first. `replaced`: the databases whose keys will be gone.
Result<void> judge_fit(const Contents& contents, const Selection& selection, const Target& target,
                       DatabaseSet replaced, Progress& progress, Report& report);
// For a dry run: the error if a shard is probably too small. A real run tries that, and then stops halfway.
Result<void> check_estimated_memory(const Contents& contents, const Target& target, DatabaseSet replaced);

}  // namespace ringhold::transfer
