#include "dataserver/store/keyspace/dropped_tables.h"

namespace ringhold {

void DroppedTables::add(EntryTable table, const EntryTable::Bucket* first_unvisited, std::uint64_t bytes,
                        Database database) {
  tables_.push_back({table, first_unvisited, bytes, database});
  bytes_ += bytes;
}

// Entries that the backup has already seen or must not include are marked. They are skipped without being
// counted, so that newly created keys cannot keep the backup from finishing.
std::size_t DroppedTables::visit_some(std::size_t count, FreeQueue& queue,
                                      const std::function<bool(const Entry&, Database)>& visit) {
  while (!tables_.empty() && count > 0) {
    DroppedTable& dropped = tables_.back();
    if (dropped.first_unvisited == nullptr) {
      give_last_to(queue);
      continue;
    }
    const Entry& entry = *EntryTable::entry_of(*dropped.first_unvisited);
    dropped.first_unvisited = dropped.table.next(dropped.first_unvisited);
    if (!entry.marked()) count = visit(entry, dropped.database) ? count - 1 : 0;
  }
  return count;
}

void DroppedTables::give_last_to(FreeQueue& queue) {
  DroppedTable& dropped = tables_.back();
  queue.add(dropped.table.detach(), dropped.bytes);
  bytes_ -= dropped.bytes;
  tables_.pop_back();
}

void DroppedTables::give_all_to(FreeQueue& queue) {
  while (!tables_.empty()) give_last_to(queue);
  tables_.shrink_to_fit();
}

std::uint64_t DroppedTables::recount_bytes() const {
  std::uint64_t bytes = 0;
  for (const DroppedTable& dropped : tables_) {
    bytes += dropped.table.bytes();
    for (auto* bucket = dropped.table.first(); bucket != nullptr; bucket = dropped.table.next(bucket))
      bytes += EntryTable::entry_of(*bucket)->bytes();
  }
  return bytes;
}

}  // namespace ringhold
