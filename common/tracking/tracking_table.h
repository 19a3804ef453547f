// TrackingTable: records which readers have read each key. At a shard the readers are links, and at the
// client's process they are clients. A disconnected reader stays in the table until its keys are removed.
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
    std::uint64_t mark = 0;  // Identifies the reader's last read of the key. See ReplyQueue::mark.
  };
  struct Entry {
    std::string key;
    Slot slot;
    std::vector<Reader> readers;  // Sorted by id.
  };
  using SlotTest = std::function<bool(Slot)>;
  // A callback for an entry that is being removed. It must not modify the table.
  using Report = std::function<void(const Entry&)>;

  // `on_evicted` is called for the oldest entries when the table is full.
  explicit TrackingTable(Report on_evicted) : on_evicted_(std::move(on_evicted)) {}

  bool empty() const { return entries_.empty(); }
  void add(Database database, std::string_view key, Reader reader);
  // Returns null if no reader has read the key. The pointer is valid until the table changes.
  const Entry* find(Database database, std::string_view key) const;
  void remove(const Entry& entry);
  void remove_if(const SlotTest& test, const Report& report);

  // Charges the table to `memory`. The share for tracking is divided equally among `tables` tables.
  void count_in(BufferMemory& memory, std::size_t tables);
  // Limits the number of keys, in addition to limits::tracking_table_bytes_max. 0 means no limit.
  void set_keys_max(std::size_t keys);
  std::size_t keys_max() const { return keys_max_; }

  std::size_t keys() const { return entries_.size(); }
  std::size_t items() const { return reader_count_; }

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
  std::list<Entry> entries_;  // Oldest first.
  std::unordered_map<Name, std::list<Entry>::iterator, NameHash> index_;
  std::size_t keys_max_ = 1'000'000;  // The maximum number of keys. The default matches Redis.
  std::size_t bytes_max_ = SIZE_MAX;
  std::optional<BufferMemory::Reservation> reservation_;
  std::size_t key_bytes_ = 0;
  std::size_t reader_count_ = 0;  // The total number of readers in all entries.
};

}  // namespace ringhold
