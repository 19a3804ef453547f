// Shifts the times in a store when the clock of a cache is set back, or when such a step is undone.
#pragma once

#include "common/base/ids.h"

namespace ringhold {

class EarlierDeadlines;
class Store;

struct TimeStep {
  UnixMs from = 0;
  UnixMs to = 0;
  UnixMs wrong_since = 0;  // The first time that was wrong, or 0 if all times were wrong.
};

// Shifts the expiry times, the times of last use and the times of pending stream entries that were set while
// the clock was wrong. If `earlier` is null or cannot decide, all expiry times of a key that was used in that
// period are shifted. Visits all keys in one call. Precondition: no backup is running, and no slot is locked
// or migrating.
void step_time(Store& store, const TimeStep& step, const EarlierDeadlines* earlier = nullptr);

}  // namespace ringhold
