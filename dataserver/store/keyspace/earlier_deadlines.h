// EarlierDeadlines distinguishes the expiry times that existed when this object was created from those that
// were set later. A cache creates one after its clock has jumped ahead. If the jump is undone, only the later
// expiry times have to be corrected.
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
  // Each key that is written takes one record, plus one record for each expiry time that it had before.
  EarlierDeadlines(Store& store, std::size_t records_max);
  ~EarlierDeadlines() override;
  EarlierDeadlines(const EarlierDeadlines&) = delete;
  EarlierDeadlines& operator=(const EarlierDeadlines&) = delete;

  // Returns true if `deadline`, which belongs to the key or to one of its fields, was set after this object
  // was created. Also returns true if too many keys were written to know.
  bool is_new(const HashedKey& key, UnixMs deadline) const;

 private:
  void on_write(const HashedKey& key) override;
  bool is_full() const { return records_.size() >= records_max_; }

  Store& store_;
  const std::size_t records_max_;
  // Holds the checksum of each written key, and the sum of that checksum and each of the key's earlier expiry
  // times.
  std::unordered_set<std::uint64_t> records_;
};

}  // namespace ringhold
