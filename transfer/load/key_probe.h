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
      : cluster_(cluster), target_(target), sums_(target.shards.size()) {}

  // Queues the record's key for a lookup, and may wait for the shards. `database` and `shard` are the
  // record's destination. `bytes` is the total size of the record's items.
  void take(const Record& record, Database database, std::size_t shard, std::uint64_t bytes);
  // Looks up the remaining keys, and returns all keys that were found. A key whose slot has just moved counts
  // as absent.
  Result<ExistingKeys> finish();
  // Returns the sum of `bytes` over the keys that were found at the shard.
  std::uint64_t found_bytes(std::size_t shard) const { return sums_[shard].found; }
  // Returns by how much the shard's greatest growth is less than the sum of `bytes`, if the keys overwrite those
  // that were found. A server of an earlier release does not report the memory of its keys, so it frees none.
  std::uint64_t freed_bytes(std::size_t shard) const {
    return sums_[shard].taken - static_cast<std::uint64_t>(sums_[shard].peak);
  }

 private:
  struct Sums {
    void add(std::uint64_t bytes, std::int64_t old_bytes);

    std::uint64_t taken = 0;
    std::uint64_t found = 0;
    std::int64_t growth = 0;  // The new bytes so far, less the memory of the keys that they overwrite.
    std::int64_t peak = 0;    // The greatest `growth` so far.
  };

  void look_up_pending();
  Result<void> look_up(std::size_t shard, const std::vector<ExistingKeys::Key>& keys);

  Cluster& cluster_;
  const Target& target_;
  std::vector<Sums> sums_;  // By shard.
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
