// MemoryReclaimer: decides when a store is compacted, and when free pages return to the system early.
//
// It measures only after the store has freed memory, so an idle server does nothing. Housekeeping owns it.
#pragma once

#include <cstdint>
#include <functional>

#include "dataserver/store/memory/compactor.h"

namespace ringhold {

class MemoryReclaimer {
 public:
  explicit MemoryReclaimer(Store& store) : compactor_(store) {}

  // Call it every limits::kHousekeepingInterval. It may begin a pass.
  void tick();
  bool is_compacting() const { return is_compacting_; }
  // Continues the pass while `has_time()`. See Compactor::slice. Precondition: is_compacting()
  void compact(const std::function<bool()>& has_time);

 private:
  void measure();
  bool needs_pass(std::uint64_t gap_bytes);
  // A running sum of the bytes that may have become gaps, or have kept a pass from closing some.
  std::uint64_t churn() const;

  Compactor compactor_;
  bool is_compacting_ = false;
  bool has_pass_ended_ = false;  // since the last measurement
  int ticks_to_measurement_ = 0;
  int ticks_of_fast_decay_ = 0;
  std::uint64_t churn_at_measurement_ = 0;
  // The running sums when the last pass began.
  std::uint64_t churn_at_pass_ = 0;
  std::uint64_t vacated_at_pass_ = 0;
  std::uint64_t skipped_at_pass_ = 0;
  std::uint64_t trimmed_bytes_ = 0;  // the part of CountedHeap::vacated_bytes() that passes have dealt with
  std::uint64_t lasting_gap_bytes_ = 0;  // that no pass closes, such as those between Lua's blocks
};

}  // namespace ringhold
