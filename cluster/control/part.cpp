#include "cluster/control/part.h"

namespace ringhold::control {

Part part_of(const Topology& topology, const Self& self) {
  const Shard* shard = topology.find_shard_at(self.address);
  if (shard == nullptr) return Part::kUnlisted;
  if (shard->is_durable() && !self.keeps_log) return Part::kNeedsLog;
  if (!self.shard.is_none() && self.shard != shard->id) {
    const bool is_living = topology.find_shard(self.shard) != nullptr;
    return shard->is_durable() || is_living ? Part::kMisplaced : Part::kReturner;
  }
  if (!self.shard.is_none()) return Part::kReplica;
  if (shard->is_durable()) return self.replica == shard->founder ? Part::kFounder : Part::kJoiner;
  if (!self.cached.is_none() && self.cached != shard->id) return Part::kMisplaced;
  // Only the first server of a cache serves clients, because caches do not replicate.
  return !self.keeps_log && shard->replicas.front() == self.address ? Part::kCache : Part::kSpare;
}

std::string trouble_of(Part part) {
  if (part == Part::kReturner) return "its shard is new, and no server has been chosen yet to create it";
  if (part == Part::kMisplaced) return "it holds the data of another shard";
  if (part == Part::kNeedsLog)
    return "its shard is durable, but the server was started without a data directory: start it with "
           "--data-dir";
  return {};
}

}  // namespace ringhold::control
