// A key is stale if a master has changed it with a write that Ringhold cannot reproduce. The stream's
// commands on a stale key are dropped, and its value is fetched from the master instead.
//
// 1. An unsupported write makes the key stale.
// 2. The importer fetches the key with DUMP, and then reads the master's offset with INFO.
// 3. When the stream reaches that offset, the key is exact again.
//
// If another command on the key or a failover comes before step 3, the key must be fetched again.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "transfer/load/fit_check.h"
#include "transfer/redis/key_reader.h"
#include "transfer/redis/whole_values.h"

namespace ringhold::transfer {

// The stale keys. A key that has been fetched maps to a stream position that is at least as new as the
// fetched value.
using StaleKeys = std::map<SourceKey, std::optional<StreamMark>>;

// Fetches one master's stale keys. It may be used by only one task. The referenced objects must outlive the
// fetcher.
class StaleKeyFetcher {
 public:
  using Load = std::function<Result<void>(const SourceKey& key, const WholeValue& value)>;

  StaleKeyFetcher(Tasks& tasks, RedisSource& source, std::size_t master)
      : tasks_(&tasks), source_(&source), master_(master) {}

  bool is_due() const { return tasks_->now() >= due_at_; }
  // Fetches keys in rotation for limits::kFetchSlice, and removes from `keys` those that are exact at the
  // position `applied`. Only errors of `load` are returned. `load` must not change `keys`.
  Result<void> work(StaleKeys& keys, const StreamMark& applied, const Load& load);
  // Returns the reason why the last fetch from the master failed, or an empty string if it succeeded.
  const std::string& trouble() const { return last_error_; }

 private:
  Result<void> fetch(StaleKeys& keys, SourceDatabase database, const KeyReader::Keys& names,
                     std::string_view history, const Load& load);

  Tasks* tasks_;
  RedisSource* source_;
  std::size_t master_;
  std::optional<KeyReader> reader_;
  SourceKey next_key_;
  MonoTime due_at_{};
  std::string last_error_;
};

}  // namespace ringhold::transfer
