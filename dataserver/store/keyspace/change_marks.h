// ChangeMarks answers whether a key of database 0 has changed since a mark, for reads across shards
// (common/command/marked_reads.h). It may take an unchanged key for a changed one, but never the reverse.
//
// A mark is a count of this store's changes, together with a random number, the era. It is not replicated, so a mark
// of another server or process is of another era. Nothing is recorded while no marked reads arrive.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "dataserver/store/keyspace/key_observer.h"
#include "dataserver/store/store.h"

namespace ringhold {

class ChangeMarks final : private KeyObserver {
 public:
  explicit ChangeMarks(Store& store) : store_(store) {}
  ~ChangeMarks() override { stop(); }
  ChangeMarks(const ChangeMarks&) = delete;
  ChangeMarks& operator=(const ChangeMarks&) = delete;

  // Returns the present mark. Call this before the two questions below. `random` is the number of an era that begins.
  std::string mark(std::uint64_t random, UnixMs now);
  // A key or field that has expired counts as changed for as long as it is stored.
  bool has_changed(std::string_view mark, std::string_view key, UnixMs now) const;
  // Returns true if a key has been created or removed.
  bool has_other_keys(std::string_view mark) const {
    return keys_changed_at_ > count_in(mark) || !is_known(mark);
  }
  // Call this at regular intervals.
  void stop_if_idle(UnixMs now);

  // True while a client is in MONITOR mode. A deletion of missing keys must then reach the shard as it was sent.
  bool is_monitored = false;

 private:
  // The changes of all keys whose hashes lead to one place in the table.
  struct Bucket {
    std::uint32_t fingerprint = 0;  // Identifies the key that has changed last.
    std::uint32_t changed_at = 0;
    std::uint32_t others_changed_at = 0;
  };

  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t first, std::uint32_t end) override;
  void before_drop(Slot slot) override { before_flush(slot.value, slot.value + 1U); }
  void on_ready(const HashedKey& key) override;

  bool is_known(std::string_view mark) const;
  static std::uint32_t count_in(std::string_view mark);
  std::uint32_t next_count();
  void stop();

  Store& store_;
  std::vector<Bucket> buckets_;  // Empty while nothing is recorded.
  std::uint64_t era_ = 0;
  std::uint32_t count_ = 0;
  std::uint32_t known_since_ = 0;  // Earlier marks count as changed.
  std::uint32_t keys_changed_at_ = 0;
  // The number of keys when the last mark was given out. Without a creation, only a removal can change it.
  std::uint64_t keys_at_mark_ = 0;
  UnixMs asked_at_ = 0;
};

}  // namespace ringhold
