// ServedSnapshot: a snapshot that one archiver is reading: a replica's file, or the walk of a cache.
// Destroying it lets go of what it holds; no callback follows.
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
    std::string_view bytes;   // empty: there are none yet, or no more
    std::uint64_t total = 0;  // the size of the whole; 0: not known yet
  };
  // After an error the snapshot is of no use.
  using Done = std::function<void(const Result<Range>&)>;

  virtual ~ServedSnapshot() = default;
  // `done` is called at once or later. Bytes before `offset` are not asked for again.
  virtual void read(std::uint64_t offset, const Done& done) = 0;
  // Call it every limits::kHousekeepingInterval. False if it has to be given up. `idle`: since the last read.
  virtual bool may_stay(std::chrono::microseconds idle) = 0;
};

// `is_new`: it has all entries that are applied now; otherwise the replica's newest one is served, if it has
// one.
std::unique_ptr<ServedSnapshot> serve_pinned_snapshot(Replica& replica, const Id128& pin, bool is_new);
std::unique_ptr<ServedSnapshot> serve_cache_stream(const World& world, LocalShard& shard);

}  // namespace ringhold
