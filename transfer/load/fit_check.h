// FitCheck: reads a source before anything is loaded. It counts the source's keys, estimates their memory,
// and finds the keys that cannot be loaded.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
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

// Counts keys by their time to live, rounded down to a power of two.
class LifeSpans {
 public:
  // Precondition: ttl_ms > 0
  void add(UnixMs ttl_ms) {
    ++counts_[static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(ttl_ms))) - 1];
  }
  // Returns the number of keys that are known to live for more than `ms`.
  std::uint64_t outliving(UnixMs ms) const {
    return std::accumulate(counts_.begin() + std::bit_width(static_cast<std::uint64_t>(ms)), counts_.end(),
                           std::uint64_t{0});
  }

 private:
  std::array<std::uint64_t, 64> counts_{};
};

// A summary of the selected part of a source.
struct Contents {
  DatabaseSet databases;  // The target databases that receive keys.
  std::uint64_t keys = 0;
  std::uint64_t expired = 0;         // How many of `keys` have expired.
  std::vector<std::uint64_t> bytes;  // For each shard, the estimated memory of its new keys.
  LifeSpans life_spans;              // Of the keys that have not expired.
  // A shard at which a key or field would expire on arrival only because the shard's clock is ahead.
  std::optional<std::size_t> early_shard;
  // For each database, a lower bound for the memory of its new keys.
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
    // Keys whose expiry time is not later than this count as expired, at a shard whose clock agrees with this
    // machine's.
    UnixMs now = 0;
    // If true, each value is built in a scratch store, which detects inconsistent values. This is used for
    // sources that Ringhold has not written.
    bool builds_values = false;
    KeyProbe* probe = nullptr;  // If set, the probe receives every key that will be loaded.
    // If set, keys whose expiry time is later than this have not expired by the source's own clock.
    std::optional<UnixMs> source_now = {};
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
  void count_life_span(const Record& record, std::size_t shard, UnixMs now);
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

// Adds the incompatible keys and each shard's estimated memory to `report`. Returns an error if there are
// incompatible keys that --skip does not cover, if a shard's clock would make keys expire, or if a tenant's
// quota is too small. `is_earlier_state` is true if Ringhold has written the source. memory_check.h checks
// the shards' memory.
Result<void> check_fit(const Contents& contents, const Selection& selection, const Target& target,
                       bool is_earlier_state, Progress& progress, Report& report);

}  // namespace ringhold::transfer
