// KeyProbe: asks the shards which keys of a merge's source they have, before anything is changed. For code in
// one task.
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
  // The references must outlive it.
  KeyProbe(Cluster& cluster, const Target& target) : cluster_(cluster), target_(target) {}

  // `database` and `shard`: where the record goes. `bytes`: of its items. It may wait for the shards.
  void take(const Record& record, Database database, std::size_t shard, std::uint64_t bytes);
  // A key whose slot has just moved counts as absent.
  Result<ExistingKeys> finish();

 private:
  void ask_all();
  Result<void> ask(std::size_t shard, const std::vector<ExistingKeys::Key>& keys);

  Cluster& cluster_;
  const Target& target_;
  std::map<std::size_t, ShardLink> links_;
  std::map<NamedKey, std::uint64_t> open_;  // values in parts: their bytes so far
  std::map<std::pair<std::size_t, Database>, std::vector<ExistingKeys::Key>>
      unasked_;  // by shard and database
  std::size_t unasked_keys_ = 0;
  std::uint64_t unasked_bytes_ = 0;
  ExistingKeys found_;
  Result<void> outcome_;
};

}  // namespace ringhold::transfer
