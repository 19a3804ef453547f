// Stale keys: those of one master that a write has changed in a way that cannot be repeated here. The
// stream's commands on them are dropped, and they are fetched from the master instead.
//
//   such a write ─▶ stale ─ DUMP, then INFO for the offset ─▶ fetched ─ the stream reaches that offset ─▶
//   exact
//                     ▲────────── another command on the key, or a failover ──────┘
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "transfer/load/fit_check.h"
#include "transfer/redis/key_reader.h"
#include "transfer/redis/whole_values.h"

namespace ringhold::transfer {

// For a key that is fetched: a place in the stream that its value is not newer than.
using StaleKeys = std::map<SourceKey, std::optional<StreamMark>>;

// For code in one task. The references must outlive it.
class StaleKeyFetcher {
 public:
  using Load = std::function<Result<void>(const SourceKey& key, const WholeValue& value)>;

  StaleKeyFetcher(Tasks& tasks, RedisSource& source, std::size_t master)
      : tasks_(&tasks), source_(&source), master_(master) {}

  bool is_due() const { return tasks_->now() >= due_at_; }
  // Fetches keys in turn for limits::kFetchSlice, and removes those that are exact at `applied`. The error is
  // that of `load`, which must not change `keys`.
  Result<void> work(StaleKeys& keys, const StreamMark& applied, const Load& load);
  // Why the master has not given the last keys; empty if it has.
  const std::string& trouble() const { return trouble_; }

 private:
  Result<void> fetch(StaleKeys& keys, SourceDatabase database, const KeyReader::Keys& names,
                     std::string_view history, const Load& load);

  Tasks* tasks_;
  RedisSource* source_;
  std::size_t master_;
  std::optional<KeyReader> reader_;
  SourceKey next_;
  MonoTime due_at_{};
  std::string trouble_;
};

}  // namespace ringhold::transfer
