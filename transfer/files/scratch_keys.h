// ScratchKeys: the keys of a Redis while its append-only file is replayed. Nothing expires here.
//
// A Store has 16 databases, and a Redis any number. So each database of the source is mapped to one of a
// store, and SWAPDB changes only that map.
//
// A key that does not fit is there as a stand-in: a stream with marks that no other has. So it is renamed,
// moved, overwritten and deleted like any key.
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

// Each 16 databases take a store, which has about 2 MB of tables.
inline constexpr std::size_t kScratchDatabasesMax = 1024;

class ScratchKeys {
 public:
  struct Key {
    SourceDatabase database;
    std::string_view name;
  };

  explicit ScratchKeys(UnixMs now) : now_(now) {}

  // Its store, with it selected. Errors: there are more than kScratchDatabasesMax.
  Result<Store*> select(SourceDatabase database);
  Result<void> swap(SourceDatabase one, SourceDatabase other);
  void flush_all();

  // A first part replaces the key.
  Result<void> add(const Record& record);
  // False: there is no `from`, or `to` is taken.
  Result<bool> copy(Key from, Key to, bool replaces);
  static void erase(Store& store, std::string_view key, UnixMs now);

  // These two are about the selected database of `store`.
  void set_misfit(Store& store, std::string_view key, const MisfitCause& cause,
                  UnixMs deadline = kNoDeadline);
  const MisfitCause* misfit(const Store& store, std::string_view key) const;
  bool may_have_misfits() const { return !causes_.empty(); }

  std::uint64_t bytes() const;
  // Looks at every key.
  std::uint64_t largest_value_bytes() const;
  // Records and misfits, in an order that depends on nothing but what was done here.
  Result<void> yield(RecordSink& sink, const OnProgress& on_progress) const;

 private:
  class Renumbering;
  const MisfitCause* cause_of(const Entry* entry) const;

  UnixMs now_;
  std::vector<std::unique_ptr<Store>> stores_;
  // For each database in use: 16 times its store's index, and its number there.
  std::map<SourceDatabase, std::size_t> places_;
  std::size_t next_place_ = kSelectableDatabases;
  std::vector<MisfitCause> causes_;  // each once
  std::vector<std::string> items_;
};

}  // namespace ringhold::transfer
