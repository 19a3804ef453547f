// MemoryReclaimer decides when a store is compacted, and when free pages are returned to the system early.
//
// It measures fragmentation only after the store has freed memory, so an idle server does no work.
// Housekeeping owns the only instance.
#pragma once

#include <cstdint>
#include <functional>

#include "dataserver/store/memory/compactor.h"

namespace ringhold {

class MemoryReclaimer {
 public:
  explicit MemoryReclaimer(Store& store) : compactor_(store) {}

  // Must be called every limits::kHousekeepingInterval. The call may start a pass of compaction.
  void tick();
  bool is_compacting() const { return is_compacting_; }
  // Continues the pass while `has_time()` returns true. See Compactor::slice. Precondition: is_compacting().
  void compact(const std::function<bool()>& has_time);

 private:
  void measure();
  bool needs_pass(std::uint64_t gap_bytes);
  // Returns a running total of the bytes that may have caused fragmentation: bytes that were freed or
  // vacated, or that a pass had to skip.
  std::uint64_t churn() const;

  Compactor compactor_;
  bool is_compacting_ = false;
  bool has_pass_ended_ = false;  // True if a pass has ended since the last measurement.
  int ticks_to_measurement_ = 0;
  int ticks_of_fast_decay_ = 0;
  std::uint64_t churn_at_measurement_ = 0;
  // The next three fields are the running totals at the start of the last pass.
  std::uint64_t churn_at_pass_ = 0;
  std::uint64_t vacated_at_pass_ = 0;
  std::uint64_t skipped_at_pass_ = 0;
  // The part of CountedHeap::vacated_bytes() that earlier passes have already trimmed.
  std::uint64_t trimmed_bytes_ = 0;
  // The gaps that no pass can close, such as the gaps between Lua's blocks.
  std::uint64_t permanent_gap_bytes_ = 0;
};

}  // namespace ringhold
