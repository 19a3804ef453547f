// DroppedTables holds the keys of slots that were flushed or dropped before a running backup had written
// them. Clients no longer see these keys, but they stay in memory until the backup has visited them. So a
// flush neither stalls the loop nor restarts the backup.
//
// The Store owns the only instance.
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
  // Takes over a table. `first_unvisited` is the first bucket that the backup has not visited, or null.
  // `bytes` is the size of the table and its entries.
  void add(EntryTable table, const EntryTable::Bucket* first_unvisited, std::uint64_t bytes,
           Database database);
  bool empty() const { return tables_.empty(); }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t recount_bytes() const;

  // Visits up to `count` unmarked entries, and stops early if `visit` returns false. Finished tables are
  // passed to `queue` to be freed. Returns the unused part of `count`, which is 0 unless all tables are
  // finished.
  std::size_t visit_some(std::size_t count, FreeQueue& queue,
                         const std::function<bool(const Entry&, Database)>& visit);
  void give_all_to(FreeQueue& queue);

 private:
  struct DroppedTable {
    EntryTable table;
    const EntryTable::Bucket* first_unvisited;
    std::uint64_t bytes;
    Database database;
  };
  void give_last_to(FreeQueue& queue);

  std::vector<DroppedTable> tables_;
  std::uint64_t bytes_ = 0;
};

}  // namespace ringhold
