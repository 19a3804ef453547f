// TrackedKeys: the keys that the clients of one loop may have cached. Owned by the loop's Router.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "common/tracking/tracking_table.h"

namespace ringhold {

class TrackedKeys {
 public:
  // The interface of a client that uses CLIENT TRACKING. Its methods must not call back into TrackedKeys.
  class Cache {
   public:
    // `mark` identifies the client's last read of the key (see ReplyQueue::mark).
    virtual void invalidate(std::string_view key, std::uint64_t mark) = 0;
    virtual void invalidate_all() = 0;

   protected:
    ~Cache() = default;
  };

  void join(std::uint64_t client, Cache& cache) { caches_[client] = &cache; }
  void leave(std::uint64_t client);
  void add(Database database, std::string_view key, TrackingTable::Reader client) {
    table_.add(database, key, client);
  }

  // Handles invalidations from a shard, encoded as in invalidations.h.
  void on_invalidations(std::string_view encoded);
  // Invalidates all keys in the slots that pass `test`. Use it when changes in those slots might go
  // unreported.
  void invalidate_slots(const TrackingTable::SlotTest& test) { table_.remove_if(test, notify_readers_); }
  void count_in(BufferMemory& memory, std::size_t tables) { table_.count_in(memory, tables); }
  void set_keys_max(std::size_t keys) { table_.set_keys_max(keys); }
  const TrackingTable& table() const { return table_; }

 private:
  void notify_reader(std::string_view key, TrackingTable::Reader client) const;
  void clear();

  const TrackingTable::Report notify_readers_ = [this](const TrackingTable::Entry& entry) {
    for (const TrackingTable::Reader& client : entry.readers) notify_reader(entry.key, client);
  };
  TrackingTable table_{notify_readers_};
  std::map<std::uint64_t, Cache*> caches_;
};

}  // namespace ringhold
