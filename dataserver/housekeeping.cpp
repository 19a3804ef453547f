#include "dataserver/housekeeping.h"

#include <algorithm>
#include <chrono>

#include "common/base/limits.h"
#include "dataserver/shard/limits.h"

namespace ringhold {

namespace {

// Under load, a backlog of up to two sets of moved slots is freed one slice at a time, with longer pauses.
const std::uint64_t kGentleFreeBytesMax = 2 * limits::move_bytes_max;
constexpr auto kGentleFreePause = std::chrono::milliseconds(8);

}  // namespace

Housekeeping::Housekeeping(const World& world, LocalShard& shard, const LoadGauge& load, bool reclaims_memory)
    : clock_(world.clock),
      shard_(shard),
      load_(load),
      expiry_timer_(world.scheduler.make_timer([this] { expire(); })),
      free_timer_(world.scheduler.make_timer([this] { free_memory(); })),
      compaction_timer_(reclaims_memory ? world.scheduler.make_timer([this] { compact(); }) : nullptr) {}

void Housekeeping::tick() {
  shard_.memory().sample();
  // A follower may still have to apply old entries.
  shard_.store().age_slice(shard_.leads() ? shard_.log_time() : shard_.clock().reclaim_time(),
                           limits::kAgeSliceKeys);
  if (!expiry_timer_->active()) expire();
  if (!free_timer_->active()) free_memory();
  if (compaction_timer_ != nullptr) reclaim_memory();
}

void Housekeeping::reclaim_memory() {
  reclaimer_.tick();
  if (reclaimer_.is_compacting() && !compaction_timer_->active()) compact();
}

void Housekeeping::compact() {
  const MonoTime started = clock_.now();
  if (may_move_blocks())
    reclaimer_.compact([&] { return clock_.now() - started < limits::kCompactionTimePerTurn; });
  if (!reclaimer_.is_compacting()) return;
  // A turn that took much longer has waited for the processor.
  const auto took = std::clamp<std::chrono::microseconds>(
      clock_.now() - started, limits::kCompactionTimePerTurn, 4 * limits::kCompactionTimePerTurn);
  compaction_timer_->start(took * limits::kCompactionPauseFactor);
}

void Housekeeping::relocate_blocks(std::size_t steps) {
  if (may_move_blocks()) forced_compactor_.slice(steps);
}

void Housekeeping::expire() {
  if (!expires_keys_ || is_expiry_paused_) return;
  if (shard_.store().expire_slice(shard_.clock().reclaim_time(), limits::expiry_slice_keys).more)
    expiry_timer_->start(limits::kExpiryPause);
}

bool Housekeeping::frees_gently() const {
  const std::uint64_t bytes_max = shard_.memory().target_bytes();
  const bool is_short = bytes_max > 0 && shard_.store().used_bytes() > bytes_max;
  return load_.is_high() && !is_short && shard_.store().freeing_bytes() <= kGentleFreeBytesMax;
}

void Housekeeping::free_memory() {
  const MonoTime started = clock_.now();
  const bool is_gentle = frees_gently();
  const bool to_evict = !shard_.work().is_busy() && shard_.memory().needs_eviction() && shard_.evict();
  shard_.memory().follow_eviction();
  bool to_free = true;
  for (int i = 0; i < limits::kFreeSlicesPerTurn && to_free; ++i) {
    to_free = shard_.store().free_slice(limits::free_slice_entries);
    if (clock_.now() - started >= limits::kFreeTimePerTurn || is_gentle) break;
  }
  if (to_evict || to_free) free_timer_->start(is_gentle ? kGentleFreePause : limits::kFreePause);
  shard_.observers().notify(&ShardObserver::on_capacity);
}

}  // namespace ringhold
