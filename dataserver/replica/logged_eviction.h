// LoggedEviction: evicts keys from the store of a leader. They are deleted through
// the log, so that all replicas delete the same ones, one batch of keys at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

#include "dataserver/replica/replica.h"

namespace ringhold {

class LoggedEviction final : private ReplicaClient {
 public:
  explicit LoggedEviction(Store& store) : store_(store) {}

  // Deletes keys, over several calls, until live_bytes(which) is at most `bytes_max`. True while a deletion
  // is in progress. Precondition: the replica leads.
  bool make_room(Replica& replica, std::uint64_t bytes_max, Evictable which);
  bool is_evicting(const NamedKey& key) const;

 private:
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  Store& store_;
  std::size_t under_way_ = 0;   // commands: one for each database of the batch
  std::set<NamedKey> evicted_;  // their keys
};

}  // namespace ringhold
