// How long an archiver that follows waits: after failures of its store, and while the cluster is idle. Pure.
#pragma once

#include <algorithm>
#include <chrono>

#include "common/reactor/world.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

// The attempts of one task that have failed in a row because of the store.
struct StoreFailures {
  void add(MonoTime now) {
    if (count++ == 0) since = now;
    pause = std::clamp<std::chrono::milliseconds>(2 * pause, limits::kTransferRetryPause,
                                                  limits::kStoreRetryPauseMax);
  }

  std::uint64_t count = 0;
  MonoTime since{};
  std::chrono::milliseconds pause{0};  // before the next attempt
};

// Between two uploads, if nothing has changed for `idle`; 0: they go on as usual.
inline std::chrono::microseconds idle_upload_pause(std::chrono::microseconds idle) {
  if (idle < limits::kArchiveIdleTime) return {};
  return std::min<std::chrono::microseconds>(idle / 4, limits::kArchiveIdlePauseMax);
}

}  // namespace ringhold::transfer
