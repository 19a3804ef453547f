#include "dataserver/shard/memory_limit.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "common/base/log.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

namespace {

// The approximate size of a small key. If the memory limit is below this size, even an empty store counts as
// full.
constexpr std::uint64_t kSmallKeyBytes = 64;

std::size_t bytes_of_words(std::span<const std::string_view> args) {
  return std::accumulate(args.begin(), args.end(), std::size_t{0},
                         [](std::size_t sum, std::string_view arg) { return sum + arg.size(); });
}

}  // namespace

MemoryLimit::MemoryLimit(const DataServerOptions& options, Store& store, ShardClock& clock,
                         const ShardObservers& observers)
    : options_(options),
      store_(store),
      clock_(clock),
      observers_(observers),
      own_limit_{.keys_bytes = options.max_memory},
      configured_bytes_(options.max_memory),
      bytes_max_(options.max_memory),
      eviction_(options.eviction),
      evicts_through_log_(options.is_durable()) {
  set_eviction(eviction_);
}

void MemoryLimit::set_eviction(EvictionPolicy eviction) {
  eviction_ = eviction;
  store_.count_all_uses(is_lfu(eviction));
}

void MemoryLimit::set_own_limit(OwnLimit limit) {
  own_limit_ = limit;
  if (!is_overridden_) set_bytes_max(std::nullopt);
}

void MemoryLimit::set_bytes_max(std::optional<std::uint64_t> setting) {
  is_overridden_ = setting.has_value();
  const std::uint64_t bytes = setting.value_or(own_limit_.keys_bytes);
  configured_bytes_ = bytes_max_ = bytes;
  const std::uint64_t live = store_.live_bytes();
  const std::uint64_t slices = store_.size() / limits::kEvictKeysPerSlice;
  temporary_limit_bytes_ = bytes != 0 && slices > 0 && live - live / slices > bytes ? live : 0;
  observers_.notify(&ShardObserver::on_load_changed);
}

void MemoryLimit::follow_eviction() {
  temporary_limit_bytes_ = needs_eviction() ? std::min(temporary_limit_bytes_, store_.live_bytes()) : 0;
}

void MemoryLimit::sample() {
  // Lower the temporary limit steadily, so that the target is reached even if writers refill the evicted
  // memory before follow_eviction() notices.
  temporary_limit_bytes_ -=
      std::min<std::uint64_t>(temporary_limit_bytes_, limits::kEvictKeysPerSlice * kSmallKeyBytes);
  if (configured_bytes_ == 0 || options_.process_memory == 0) return;
  const std::uint64_t allowed = options_.process_memory / (is_overridden_ ? 1 : own_limit_.sharers);
  const std::uint64_t resident_max = allowed - allowed / 5;
  const std::uint64_t resident = options_.probe->usage().resident_bytes;
  const std::uint64_t live = store_.live_bytes();
  // Evicted memory returns to the system with a delay, so lower the limit in small steps and keep a minimum.
  const std::uint64_t fitting =
      resident <= resident_max ? live + (resident_max - resident) : live - live / 128;
  const std::uint64_t least = std::min(configured_bytes_, allowed / 16);
  bytes_max_ = std::clamp(fitting, least, configured_bytes_);
  if (resident > resident_max) temporary_limit_bytes_ = std::min(temporary_limit_bytes_, fitting);
  if (resident <= resident_max || std::exchange(has_logged_cgroup_warning_, true)) return;
  log::warn(
      "this process uses {} of the {} MB that it may use in its cgroup: while it does, keys cannot grow to "
      "--max-memory",
      resident / limits::kMiB, allowed / limits::kMiB);
}

bool MemoryLimit::can_evict() const {
  return store_.evictor().evictable(evictable()) > 0 ||
         (evicts_any_key(eviction_) && store_.size() == 0 && !store_.is_loading());
}

// Only a tenant's own writes evict keys for its quota, so other clients never wait for that eviction. On a
// durable shard, ReplicatedStore::evict_ahead does the same.
bool MemoryLimit::make_room_in_quota(std::span<const std::string_view> args, Database database) {
  MemoryBound quota = quota_of(store_, database);
  if (quota.bytes_max != 0 && bytes_of_words(args) > quota.ceiling(store_)) return false;
  if (quota.bytes_max == 0 || quota.used(store_) <= quota.bytes_max) return true;
  if (!quota.evictable || evicts_through_log_) return quota.evictable.has_value();
  store_.evictor().evict_slice(clock_.turn_time(), quota.bytes_max,
                               std::size_t{limits::kSlicesInOneStep} * limits::kEvictKeysPerSlice,
                               *quota.evictable);
  quota = quota_of(store_, database);
  return quota.used(store_) <= quota.refuses_above(store_);
}

bool MemoryLimit::make_room(std::span<const std::string_view> args, Database database) {
  if (database.is_for_tenants() && !make_room_in_quota(args, database)) return false;
  if (bytes_max_ == 0) return true;
  if (is_full()) return false;
  if (evicts_through_log_ || !can_evict()) return true;
  const std::size_t bytes = bytes_of_words(args);
  if (bytes > bytes_max_) return false;
  store_.evictor().evict_slice(clock_.turn_time(), bytes_max() - bytes, limits::kEvictKeysPerSlice,
                               evictable());
  // Any remaining excess is evicted in the background. See is_overdrawn().
  return can_evict() || store_.live_bytes() <= bytes_max_;
}

// Commands that Redis allows on a full server are allowed up to a ceiling above the limit, so that clients
// can still remove data.
bool MemoryLimit::has_room_under_limits(const CommandRow& row, std::span<const std::string_view> args,
                                        Database database) {
  const MemoryBound memory{bytes_max(), {}};
  if (args.size() > limits::kFewElements &&
      args.size() * limits::kScratchBytesPerWord > scratch_bytes_max(store_, memory.ceiling(store_)))
    return false;
  if (row.has(kDenyOom)) return make_room(args, database);
  const bool is_above_ceiling =
      memory.is_above_ceiling(store_) ||
      (database.is_for_tenants() && quota_of(store_, database).is_above_ceiling(store_));
  if (!is_above_ceiling && !is_transaction(row)) return true;
  const Effects effects = effects_of(row, args);
  return !(effects.needs_room || (effects.growth.adds && is_above_ceiling)) || make_room(args, database);
}

bool MemoryLimit::has_room_for(const Store* arriving) const {
  if (bytes_max_ == 0) return true;
  std::uint64_t staying = 0;
  for (const Store* keys : {static_cast<const Store*>(&store_), arriving}) {
    if (keys == nullptr) continue;
    DatabaseSet::all().for_each(
        [&](Database database) { staying += unevictable_bytes(keys->figures(database)); });
  }
  return staying <= bytes_max_;
}

// Estimates the memory of the keys that may not be evicted, assuming that all keys of a database have the
// same size.
std::uint64_t MemoryLimit::unevictable_bytes(const DatabaseFigures& keys) const {
  if (eviction_ == EvictionPolicy::kNone || store_.is_loading() ||
      store_.evictor().spared().has(keys.database))
    return keys.bytes;
  if (evicts_any_key(eviction_) || keys.keys == 0) return 0;
  return keys.bytes - keys.bytes / keys.keys * keys.expires;
}

bool MemoryLimit::is_full() const {
  if (bytes_max_ == 0) return false;
  return bytes_max_ < kSmallKeyBytes || (!can_evict() && store_.live_bytes() > bytes_max_);
}

// Evicted and deleted values count until their memory is freed. Locked keys do not count, because they cannot
// be evicted, and the UNLOCK may be queued behind a command that waits for eviction.
bool MemoryLimit::is_far_above_limit() const {
  std::uint64_t used = store_.used_bytes();
  store_.stopped().for_each_slot([&](Slot slot) { used -= store_.slot_bytes(slot); });
  return can_evict() && used > bytes_max() + bytes_max() / limits::kOverMemoryPart &&
         (store_.freeing_bytes() > 0 || store_.size() > 1);
}

}  // namespace ringhold
