// MemoryLimit enforces --max-memory with the policy of --eviction, and the quotas of tenants. CONFIG SET can
// change the limit and the policy.
#pragma once

#include <cstdint>
#include <optional>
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

  // configured_bytes() returns the limit that was set. target_bytes() returns the size that eviction aims
  // for, which sample() may have lowered. Both return 0 if there is no limit.
  std::uint64_t configured_bytes() const { return configured_bytes_; }
  std::uint64_t target_bytes() const { return bytes_max_; }
  // Returns the limit that applies to commands. If set_bytes_max() has lowered the target by more than one
  // round of eviction can free, this limit falls gradually as keys are evicted in the background. A write
  // then has to evict only as much data as it adds.
  std::uint64_t bytes_max() const {
    return temporary_limit_bytes_ > bytes_max_ && can_evict() ? temporary_limit_bytes_ : bytes_max_;
  }
  // Overrides the server's own limit. With nullopt, that limit applies again.
  void set_bytes_max(std::optional<std::uint64_t> setting);
  // The limit that applies unless set_bytes_max() overrides it.
  struct OwnLimit {
    std::uint64_t keys_bytes = 0;
    // The number of servers that get equal parts of the cgroup's memory.
    std::uint32_t sharers = 1;
  };
  void set_own_limit(OwnLimit limit);
  std::uint64_t own_bytes() const { return own_limit_.keys_bytes; }
  // Lowers the temporary limit towards the target. Must be called after each round of background eviction.
  void follow_eviction();
  // Lowers the target if the process nears the memory limit of its cgroup. Freed memory may be too fragmented
  // for new values, so the keys may grow only by the memory that the process has left. Must be called every
  // limits::kHousekeepingInterval.
  void sample();
  EvictionPolicy eviction() const { return eviction_; }
  void set_eviction(EvictionPolicy eviction);
  // Returns which keys the eviction policy may remove.
  Evictable evictable() const { return {eviction_}; }
  // Returns true if keys may be evicted when memory is at its limit.
  bool can_evict() const;
  // Returns the current limit, together with the keys that may be evicted to stay within it.
  MemoryBound bound() const { return {bytes_max(), can_evict() ? std::optional(evictable()) : std::nullopt}; }

  // Must be called before a command is executed, and may evict keys. Returns false if the command must be
  // refused.
  bool has_room(const CommandRow& row, std::span<const std::string_view> args, Database database) {
    if (args.size() <= limits::kFewElements && (row.is_read_only() || fits_any_request(database)))
      return true;
    return !may_bound(database) || has_room_under_limits(row, args, database);
  }
  // Like has_room(), but for a command that is known to add data.
  bool make_room(std::span<const std::string_view> args, Database database);
  // Returns true if the keys that are arriving from another shard fit in addition to this shard's keys, if
  // necessary after eviction. `arriving` is null if no keys have arrived yet.
  bool has_room_for(const Store* arriving) const;
  // Returns true if a memory limit or a quota may apply to commands in the database.
  bool may_bound(Database database) const { return bytes_max_ != 0 || database.is_for_tenants(); }
  // Returns the memory that the keys leave free, plus the scratch memory that one command may use.
  std::uint64_t spare_bytes() const {
    return scratch_bytes_max(store_, MemoryBound{bytes_max(), {}}.ceiling(store_));
  }
  // Returns true if even a write that adds a small key would be refused.
  bool is_full() const;
  bool needs_eviction() const { return bytes_max_ != 0 && can_evict() && store_.live_bytes() > bytes_max_; }
  // Returns true if commands that add data must wait until eviction and freeing have caught up.
  bool is_overdrawn() const {
    return store_.used_bytes() > bytes_max_ && bytes_max_ != 0 && is_far_above_limit();
  }

 private:
  bool fits_any_request(Database database) const {
    return store_.used_bytes() + limits::kRequestBytesMax < bytes_max_ && !database.is_for_tenants();
  }
  std::uint64_t unevictable_bytes(const DatabaseFigures& keys) const;
  bool is_far_above_limit() const;
  bool has_room_under_limits(const CommandRow& row, std::span<const std::string_view> args,
                             Database database);
  // Evicts a tenant's keys if the tenant exceeds its quota. Returns false if the command must be refused.
  bool make_room_in_quota(std::span<const std::string_view> args, Database database);

  const DataServerOptions& options_;
  Store& store_;
  ShardClock& clock_;
  const ShardObservers& observers_;
  OwnLimit own_limit_;
  bool is_overridden_ = false;
  std::uint64_t configured_bytes_;
  // The size that eviction aims for. It is `configured_bytes_`, unless sample() has lowered it.
  std::uint64_t bytes_max_;
  // The temporary limit that bytes_max() describes. It is 0 once the target has been reached.
  std::uint64_t temporary_limit_bytes_ = 0;
  bool has_logged_cgroup_warning_ = false;
  EvictionPolicy eviction_;
  // True on a durable shard, where the leader evicts keys by logging their deletion.
  const bool evicts_through_log_;
};

}  // namespace ringhold
