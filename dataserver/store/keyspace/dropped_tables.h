// DroppedTables: the keys of slots that were flushed or dropped before a running backup has seen them. They
// are gone for clients, and stay in memory unchanged until the backup has visited them; then they are freed.
// So a flush neither stalls the loop nor makes the backup begin again.
//
// Owned by the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "common/base/database.h"
#include "dataserver/store/keyspace/entry_table.h"
#include "dataserver/store/memory/free_queue.h"

namespace ringhold {

class DroppedTables {
 public:
  // `unseen`: the first bucket that the backup has not passed, or null. `bytes`: of the table and its
  // entries.
  void add(EntryTable table, const EntryTable::Bucket* unseen, std::uint64_t bytes, Database database);
  bool empty() const { return tables_.empty(); }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t recount_bytes() const;

  // Visits up to `count` entries that are not marked, until `visit` returns false. Tables that
  // are done go to `queue`. Returns what is left of `count`, which is 0 unless all are done.
  std::size_t visit_some(std::size_t count, FreeQueue& queue,
                         const std::function<bool(const Entry&, Database)>& visit);
  void give_all_to(FreeQueue& queue);

 private:
  struct Dropped {
    EntryTable table;
    const EntryTable::Bucket* unseen;
    std::uint64_t bytes;
    Database database;
  };
  void give_last_to(FreeQueue& queue);

  std::vector<Dropped> tables_;
  std::uint64_t bytes_ = 0;
};

}  // namespace ringhold
