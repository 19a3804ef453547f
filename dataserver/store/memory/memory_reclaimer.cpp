#include "dataserver/store/memory/memory_reclaimer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/limits.h"
#include "dataserver/store/memory/jemalloc_slabs.h"

namespace ringhold {

namespace {

constexpr int kTicksPerMeasurement = 5;
constexpr std::uint64_t kMeasuredChurnMin = limits::kMiB;

// Compaction starts when the free space inside slabs exceeds kGapBytesMin plus 1/kGapPart of the store. That
// fraction is larger than the free space that compaction tolerates in a slab.
constexpr std::uint64_t kGapBytesMin = 4 * limits::kMiB;
constexpr std::uint64_t kGapPart = 12;

// Free pages are returned early when they exceed kDirtyBytesMin plus 1/kDirtyPart of the store. A replica
// would otherwise keep them for minutes.
constexpr std::uint64_t kDirtyBytesMin = 12 * limits::kMiB;
constexpr std::uint64_t kDirtyPart = 16;
constexpr std::chrono::milliseconds kFastDecayTime{5000};
constexpr int kFastDecayTicks = 2 * kFastDecayTime / limits::kHousekeepingInterval;

// The amount of compaction work (see Relocator) between two checks of the time. It takes about 0.1 ms.
constexpr std::size_t kCompactionSliceSteps = 256;

}  // namespace

std::uint64_t MemoryReclaimer::churn() const {
  return compactor_.heap().released_bytes() + compactor_.heap().vacated_bytes() + compactor_.skipped_bytes();
}

void MemoryReclaimer::tick() {
  if (ticks_of_fast_decay_ > 0) {
    jemalloc::advance_decay();
    if (--ticks_of_fast_decay_ == 0) jemalloc::limit_decay_time(std::nullopt);
  }
  if (ticks_to_measurement_ > 0 && --ticks_to_measurement_ > 0) return;
  if (is_compacting_ || has_pass_ended_ || churn() >= churn_at_measurement_ + kMeasuredChurnMin) measure();
}

void MemoryReclaimer::measure() {
  ticks_to_measurement_ = kTicksPerMeasurement;
  churn_at_measurement_ = churn();
  const CountedHeap& heap = compactor_.heap();
  const jemalloc::UnusedMemory unused = jemalloc::unused_memory();
  if (unused.dirty_bytes > kDirtyBytesMin + heap.used_bytes() / kDirtyPart &&
      std::exchange(ticks_of_fast_decay_, kFastDecayTicks) == 0)
    jemalloc::limit_decay_time(kFastDecayTime);
  if (is_compacting_ || !needs_pass(unused.slab_bytes + heap.small_blocks().unused_bytes())) return;
  is_compacting_ = true;
  churn_at_pass_ = churn();
  vacated_at_pass_ = heap.vacated_bytes();
  skipped_at_pass_ = compactor_.skipped_bytes();
}

bool MemoryReclaimer::needs_pass(std::uint64_t gap_bytes) {
  const CountedHeap& heap = compactor_.heap();
  const std::uint64_t allowed = kGapBytesMin + heap.used_bytes() / kGapPart;
  if (std::exchange(has_pass_ended_, false)) {
    permanent_gap_bytes_ = gap_bytes - std::min(gap_bytes, churn() - std::min(churn(), churn_at_pass_));
    if (compactor_.skipped_bytes() - skipped_at_pass_ < allowed) trimmed_bytes_ = vacated_at_pass_;
  }
  permanent_gap_bytes_ = std::min(permanent_gap_bytes_, gap_bytes);
  trimmed_bytes_ = std::min(trimmed_bytes_, heap.vacated_bytes());
  const std::uint64_t wasted = gap_bytes + (heap.vacated_bytes() - trimmed_bytes_);
  return wasted > std::max(allowed, permanent_gap_bytes_ + allowed / 2);
}

void MemoryReclaimer::compact(const std::function<bool()>& has_time) {
  const std::uint64_t released = compactor_.heap().released_bytes();
  const std::uint64_t used = compactor_.heap().used_bytes();
  jemalloc::use_thread_cache(false);
  do {
    is_compacting_ = compactor_.slice(kCompactionSliceSteps);
  } while (is_compacting_ && has_time());
  jemalloc::use_thread_cache(true);
  has_pass_ended_ = !is_compacting_;
  // Shrinking a value leaves new gaps, so it counts as a cause of fragmentation. Merely moving blocks does
  // not count, because each compaction pass could otherwise trigger the next.
  if (compactor_.heap().used_bytes() >= used) churn_at_pass_ += compactor_.heap().released_bytes() - released;
}

}  // namespace ringhold
