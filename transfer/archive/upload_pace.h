// Computes the pauses of a continuous backup: after failures of the store, and while the cluster is idle.
#pragma once

#include <algorithm>
#include <chrono>

#include "common/reactor/world.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

// Tracks one task's consecutive failures to use the store.
struct StoreFailures {
  void add(MonoTime now) {
    if (count++ == 0) since = now;
    pause = std::clamp<std::chrono::milliseconds>(2 * pause, limits::kTransferRetryPause,
                                                  limits::kStoreRetryPauseMax);
  }

  std::uint64_t count = 0;
  MonoTime since{};
  std::chrono::milliseconds pause{0};  // The pause before the next attempt.
};

// Returns the pause between two uploads when nothing has changed for `idle`. Returns 0 if uploads should
// continue at the normal interval.
inline std::chrono::microseconds idle_upload_pause(std::chrono::microseconds idle) {
  if (idle < limits::kArchiveIdleTime) return {};
  return std::min<std::chrono::microseconds>(idle / 4, limits::kArchiveIdlePauseMax);
}

}  // namespace ringhold::transfer
