// ServedSnapshot is a snapshot that one backup process is reading: either a replica's snapshot file, or a
// stream of a cache's keys. Destroying the object releases its resources, and no callback is called
// afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/world.h"

namespace ringhold {

class LocalShard;
class Replica;

class ServedSnapshot {
 public:
  struct Range {
    std::string_view bytes;   // Empty if no bytes are available yet, or at the end.
    std::uint64_t total = 0;  // The size of the whole snapshot, or 0 if it is not known yet.
  };
  // After an error, the snapshot cannot be used any more.
  using Done = std::function<void(const Result<Range>&)>;

  virtual ~ServedSnapshot() = default;
  // `done` is called immediately or later. The caller must not ask for bytes before `offset` again.
  virtual void read(std::uint64_t offset, const Done& done) = 0;
  // Returns false if the snapshot should be abandoned. `idle` is the time since the last read. Call this
  // every limits::kHousekeepingInterval.
  virtual bool should_keep(std::chrono::microseconds idle) = 0;
};

// If `is_new` is true, the replica first takes a snapshot of everything that it has applied. Otherwise its
// most recent snapshot is served, if it has one.
std::unique_ptr<ServedSnapshot> serve_pinned_snapshot(Replica& replica, const Id128& pin, bool is_new);
std::unique_ptr<ServedSnapshot> serve_cache_stream(const World& world, LocalShard& shard);

}  // namespace ringhold
