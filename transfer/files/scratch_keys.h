// ScratchKeys: holds the keys of a Redis while its append-only file is replayed. Keys never expire here.
//
// A Store has 16 selectable databases, but a Redis may have any number. Each source database is therefore
// mapped to a database in one of several stores, and SWAPDB changes only that mapping.
//
// A key that does not fit is represented by a placeholder, which is a stream with marks that no real stream
// has. The placeholder can be renamed, moved, overwritten and deleted like any key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/store/store.h"
#include "transfer/files/aof_log.h"

namespace ringhold::transfer {

// Every 16 databases need another Store, whose tables take about 2 MB.
inline constexpr std::size_t kScratchDatabasesMax = 1024;

class ScratchKeys {
 public:
  struct Key {
    SourceDatabase database;
    std::string_view name;
  };

  explicit ScratchKeys(UnixMs now) : now_(now) {}

  // Returns the store that holds `database`, with that database selected. Fails if more than
  // kScratchDatabasesMax databases are in use.
  Result<Store*> select(SourceDatabase database);
  Result<void> swap(SourceDatabase one, SourceDatabase other);
  void flush_all();

  // Adds a record. The first part of a key replaces any existing value.
  Result<void> add(const Record& record);
  // Returns false if `from` does not exist, or if `to` exists and `replaces` is false.
  Result<bool> copy(Key from, Key to, bool replaces);
  static void erase(Store& store, std::string_view key, UnixMs now);

  // mark_incompatible() and incompatibility() use the selected database of `store`.
  void mark_incompatible(Store& store, std::string_view key, const Incompatibility& cause,
                         UnixMs deadline = kNoDeadline);
  const Incompatibility* incompatibility(const Store& store, std::string_view key) const;
  bool may_have_incompatible_keys() const { return !causes_.empty(); }

  std::uint64_t bytes() const;
  // Returns the size of the largest value. This visits every key.
  std::uint64_t largest_value_bytes() const;
  // Passes all records and incompatible keys to `sink`. The order depends only on the operations that were
  // performed.
  Result<void> yield(RecordSink& sink, const OnProgress& on_progress) const;

 private:
  class Renumbering;
  const Incompatibility* cause_of(const Entry* entry) const;

  UnixMs now_;
  std::vector<std::unique_ptr<Store>> stores_;
  // For each source database in use: 16 times the index of its store, plus its number in that store.
  std::map<SourceDatabase, std::size_t> locations_;
  std::size_t next_location_ = kSelectableDatabases;
  std::vector<Incompatibility> causes_;  // Contains no duplicates.
  std::vector<std::string> items_;
};

}  // namespace ringhold::transfer
