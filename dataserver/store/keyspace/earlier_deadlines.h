// EarlierDeadlines: tells the deadlines that a store had when this object was made from those set since. A
// cache has one after its clock has jumped ahead: if the jump is undone, only the new deadlines are wrong.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_set>

#include "common/base/ids.h"
#include "dataserver/store/keyspace/key_observer.h"

namespace ringhold {

class Store;

class EarlierDeadlines final : private KeyObserver {
 public:
  // A written key takes one record, and one more for each deadline that it had.
  EarlierDeadlines(Store& store, std::size_t records_max);
  ~EarlierDeadlines() override;
  EarlierDeadlines(const EarlierDeadlines&) = delete;
  EarlierDeadlines& operator=(const EarlierDeadlines&) = delete;

  // `deadline` is that of the key or of one of its fields. Also true if too many keys were written to tell.
  bool is_new(const HashedKey& key, UnixMs deadline) const;

 private:
  void on_write(const HashedKey& key) override;
  bool is_full() const { return records_.size() >= records_max_; }

  Store& store_;
  const std::size_t records_max_;
  std::unordered_set<std::uint64_t> records_;  // checksums of keys, and their sums with deadlines
};

}  // namespace ringhold
