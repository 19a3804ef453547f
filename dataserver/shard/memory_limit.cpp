#include "dataserver/shard/memory_limit.h"

#include <numeric>

namespace ringhold {

MemoryLimit::MemoryLimit(const DataServerOptions& options, Store& store, ShardClock& clock,
                         const ShardObservers& observers)
    : store_(store),
      clock_(clock),
      observers_(observers),
      bytes_max_(options.max_memory),
      eviction_(options.eviction),
      evicts_by_log_(options.is_durable()) {}

void MemoryLimit::set_bytes_max(std::uint64_t bytes) {
  bytes_max_ = bytes;
  observers_.notify(&ShardObserver::on_load_changed);
}

bool MemoryLimit::can_evict() const {
  return (eviction_ == Eviction::kLru && !store_.is_loading()) ||
         (eviction_ == Eviction::kVolatileLru && store_.evictable(Evictable::kVolatile) > 0);
}

bool MemoryLimit::make_room(std::span<const std::string_view> args) {
  if (bytes_max_ == 0) return true;
  if (!can_evict()) return store_.live_bytes() <= bytes_max_;
  if (evicts_by_log_) return true;
  const std::size_t bytes =
      std::accumulate(args.begin(), args.end(), std::size_t{0},
                      [](std::size_t sum, std::string_view arg) { return sum + arg.size(); });
  if (bytes > bytes_max_) return false;
  store_.evict_slice(clock_.turn_time(), bytes_max_ - bytes, limits::kEvictKeysPerSlice, evictable());
  // Further slices evict what is still above the limit: see is_overdrawn.
  return can_evict() || store_.live_bytes() <= bytes_max_;
}

bool MemoryLimit::is_full() const {
  constexpr std::uint64_t kSmallKeyBytes = 64;
  if (bytes_max_ == 0) return false;
  if (!can_evict()) return store_.live_bytes() > bytes_max_;
  return !evicts_by_log_ && bytes_max_ < kSmallKeyBytes;
}

// Evicted and deleted values count until they are freed.
bool MemoryLimit::is_far_above() const {
  return can_evict() && store_.used_bytes() > bytes_max_ + bytes_max_ / limits::kOverMemoryPart &&
         (store_.freeing_bytes() > 0 || store_.size() > 1);
}

}  // namespace ringhold
