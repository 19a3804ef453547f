#include "common/tracking/tracking_table.h"

#include <algorithm>

#include "common/tracking/limits.h"

namespace ringhold {

std::size_t TrackingTable::bytes() const {
  constexpr std::size_t kNodeBytes = 80;  // The overhead of a list node and an index node.
  return key_bytes_ + entries_.size() * (sizeof(Entry) + kNodeBytes) + reader_count_ * 2 * sizeof(Reader);
}

void TrackingTable::add(Database database, std::string_view key, Reader reader) {
  auto found = index_.find({database, key});
  if (found == index_.end()) {
    const auto entry = entries_.insert(entries_.end(), {std::string(key), slot_of(key, database), {}});
    found = index_.emplace(Name{database, entry->key}, entry).first;
    key_bytes_ += key.size();
  }
  std::vector<Reader>& readers = found->second->readers;
  const auto place = std::lower_bound(readers.begin(), readers.end(), reader.id,
                                      [](const Reader& one, std::uint64_t id) { return one.id < id; });
  if (place != readers.end() && place->id == reader.id) {
    *place = reader;
    return;
  }
  readers.insert(place, reader);
  ++reader_count_;
  evict();
}

void TrackingTable::count_in(BufferMemory& memory, std::size_t tables) {
  bytes_max_ = limits::tracking_share(memory.limit(), tables);
  reservation_.emplace(memory);
}

void TrackingTable::set_keys_max(std::size_t keys) {
  keys_max_ = keys;
  evict();
}

void TrackingTable::evict() {
  while (bytes() > std::min(limits::tracking_table_bytes_max, bytes_max_) ||
         (keys_max_ != 0 && keys() > keys_max_)) {
    on_evicted_(entries_.front());
    remove(entries_.front());
  }
  if (reservation_) reservation_->resize(bytes());
}

const TrackingTable::Entry* TrackingTable::find(Database database, std::string_view key) const {
  const auto found = index_.find({database, key});
  return found == index_.end() ? nullptr : &*found->second;
}

void TrackingTable::remove(const Entry& entry) {
  key_bytes_ -= entry.key.size();
  reader_count_ -= entry.readers.size();
  entries_.erase(index_.extract(Name{database_of(entry.slot), entry.key}).mapped());
  if (reservation_) reservation_->resize(bytes());
}

void TrackingTable::remove_if(const SlotTest& test, const Report& report) {
  for (auto next = entries_.begin(); next != entries_.end();) {
    const Entry& entry = *next++;
    if (!test(entry.slot)) continue;
    report(entry);
    remove(entry);
  }
}

}  // namespace ringhold
