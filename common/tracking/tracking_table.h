// TrackingTable: who has read which key. At a shard the readers are links, at the other end clients. Readers
// that have gone stay in it until their keys leave.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/database.h"
#include "common/base/slot.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

class TrackingTable {
 public:
  struct Reader {
    std::uint64_t id = 0;
    std::uint64_t mark = 0;  // of its last read: see ReplyQueue::mark
  };
  struct Entry {
    std::string key;
    Slot slot;
    std::vector<Reader> readers;  // ascending by id
  };
  using SlotTest = std::function<bool(Slot)>;
  // Gets an entry that leaves the table. It must not change the table.
  using Report = std::function<void(const Entry&)>;

  // `on_evicted` gets the oldest entries when the table is full.
  explicit TrackingTable(Report on_evicted) : on_evicted_(std::move(on_evicted)) {}

  bool empty() const { return entries_.empty(); }
  void add(Database database, std::string_view key, Reader reader);
  // Null if nobody has read it. Valid until the next change.
  const Entry* find(Database database, std::string_view key) const;
  void remove(const Entry& entry);
  void remove_if(const SlotTest& test, const Report& report);

  // Makes the table count in `memory`, where it shares the room for tracking with so many tables in all.
  void count_in(BufferMemory& memory, std::size_t tables);
  // It holds beside limits::kTrackingTableBytesMax. 0 is no limit.
  void set_keys_max(std::size_t keys);
  std::size_t keys_max() const { return keys_max_; }

  std::size_t keys() const { return entries_.size(); }
  std::size_t items() const { return items_; }

 private:
  using Name = std::pair<Database, std::string_view>;
  struct NameHash {
    std::size_t operator()(const Name& name) const {
      return std::hash<std::string_view>()(name.second) + name.first.number;
    }
  };

  std::size_t bytes() const;
  void evict();

  Report on_evicted_;
  std::list<Entry> entries_;  // the oldest first
  std::unordered_map<Name, std::list<Entry>::iterator, NameHash> index_;
  std::size_t keys_max_ = 1'000'000;  // as in Redis
  std::size_t bytes_max_ = SIZE_MAX;
  std::optional<BufferMemory::Reservation> reserved_;
  std::size_t key_bytes_ = 0;
  std::size_t items_ = 0;  // readers of all entries
};

}  // namespace ringhold
