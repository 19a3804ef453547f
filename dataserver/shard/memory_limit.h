// MemoryLimit: --max-memory and --eviction, which CONFIG SET may change; and the quotas of tenants.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "dataserver/commands/memory_bound.h"
#include "dataserver/shard/options.h"
#include "dataserver/shard/shard_clock.h"
#include "dataserver/shard/shard_observer.h"
#include "dataserver/store/store.h"

namespace ringhold {

class MemoryLimit {
 public:
  MemoryLimit(const DataServerOptions& options, Store& store, ShardClock& clock,
              const ShardObservers& observers);

  // The limit that was set, and the one that eviction aims at, which sample() may have lowered. 0: there is
  // no limit.
  std::uint64_t configured_bytes() const { return configured_bytes_; }
  std::uint64_t target_bytes() const { return bytes_max_; }
  // The limit for commands. After set_bytes_max() has lowered the target by more than a slice of eviction, it
  // follows the keys down, so that a writer makes room only for what it adds.
  std::uint64_t bytes_max() const {
    return interim_bytes_ > bytes_max_ && can_evict() ? interim_bytes_ : bytes_max_;
  }
  void set_bytes_max(std::uint64_t bytes);
  // Call it after each slice of eviction in the background.
  void follow_eviction();
  // Call it every limits::kHousekeepingInterval. Freed memory may lie in gaps that new values do not fit, so
  // keys may grow only by what the process has left before the kernel kills it.
  void sample();
  EvictionPolicy eviction() const { return eviction_; }
  void set_eviction(EvictionPolicy eviction);
  Evictable evictable() const { return {eviction_}; }
  // Whether keys may be evicted when memory is at its limit.
  bool can_evict() const;
  MemoryBound bound() const { return {bytes_max(), can_evict() ? std::optional(evictable()) : std::nullopt}; }

  // Call it before a command. False if it must be refused; it may evict.
  bool has_room(const CommandRow& row, std::span<const std::string_view> args, Database database) {
    const bool is_small_read = row.is_read_only() && args.size() <= limits::kFewElements;
    return !may_bound(database) || is_small_read || has_room_in_bounds(row, args, database);
  }
  // The same for a command that is known to add to the store.
  bool make_room(std::span<const std::string_view> args, Database database);
  // Whether keys that arrive from another shard fit beside its own, if need be by eviction. Null: none.
  bool has_room_for(const Store* arriving) const;
  // Whether commands in that database may find no room.
  bool may_bound(Database database) const { return bytes_max_ != 0 || database.is_for_tenants(); }
  // What the keys leave free, and the room of one command.
  std::uint64_t spare_bytes() const {
    return scratch_bytes_max(store_, MemoryBound{bytes_max(), {}}.ceiling());
  }
  // Whether a client that adds a small key is refused.
  bool is_full() const;
  bool needs_eviction() const { return bytes_max_ != 0 && can_evict() && store_.live_bytes() > bytes_max_; }
  // Whether commands that add data must wait until eviction and freeing have caught up.
  bool is_overdrawn() const { return bytes_max_ != 0 && is_far_above(); }

 private:
  std::uint64_t unevictable_bytes(const DatabaseFigures& keys) const;
  bool is_far_above() const;
  bool has_room_in_bounds(const CommandRow& row, std::span<const std::string_view> args, Database database);
  bool make_room_in_quota(std::span<const std::string_view> args, Database database);

  const DataServerOptions& options_;
  Store& store_;
  ShardClock& clock_;
  const ShardObservers& observers_;
  std::uint64_t configured_bytes_;
  std::uint64_t bytes_max_;
  std::uint64_t interim_bytes_ = 0;  // see bytes_max(); 0 once the target is reached
  bool is_lowering_logged_ = false;
  EvictionPolicy eviction_;
  const bool evicts_by_log_;
};

}  // namespace ringhold
