// KeyProbe: asks the shards which of the source's keys already exist, before a restore or import with --merge
// changes anything. It may be used by only one task.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "transfer/base/records.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

class KeyProbe {
 public:
  // The referenced objects must outlive the KeyProbe.
  KeyProbe(Cluster& cluster, const Target& target)
      : cluster_(cluster), target_(target), found_bytes_(target.shards.size()) {}

  // Queues the record's key for a lookup, and may wait for the shards. `database` and `shard` are the
  // record's destination. `bytes` is the total size of the record's items.
  void take(const Record& record, Database database, std::size_t shard, std::uint64_t bytes);
  // Looks up the remaining keys, and returns all keys that were found. A key whose slot has just moved counts
  // as absent.
  Result<ExistingKeys> finish();
  // Returns the sum of `bytes` over the keys that were found at the shard.
  std::uint64_t found_bytes(std::size_t shard) const { return found_bytes_[shard]; }

 private:
  void look_up_pending();
  Result<void> look_up(std::size_t shard, const std::vector<ExistingKeys::Key>& keys);

  Cluster& cluster_;
  const Target& target_;
  std::vector<std::uint64_t> found_bytes_;
  std::map<std::size_t, ShardLink> links_;
  // For each value that is split into several records, the number of bytes seen so far.
  std::map<NamedKey, std::uint64_t> bytes_of_split_values_;
  // The keys that have not been looked up yet, by shard and database.
  std::map<std::pair<std::size_t, Database>, std::vector<ExistingKeys::Key>> pending_;
  std::size_t pending_keys_ = 0;
  std::uint64_t pending_bytes_ = 0;
  ExistingKeys existing_keys_;
  Result<void> lookup_result_;
};

}  // namespace ringhold::transfer
