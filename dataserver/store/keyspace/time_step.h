// Moves the times in a store when the clock of a cache is set back, or that is undone.
#pragma once

#include "common/base/ids.h"

namespace ringhold {

class EarlierDeadlines;
class Store;

struct TimeStep {
  UnixMs from = 0;
  UnixMs to = 0;
  UnixMs wrong_since = 0;  // the first time that was wrong; 0: all were
};

// Moves the deadlines, times of last use and times of pending entries that were set since the time became
// wrong. Where `earlier` is null or cannot tell, all deadlines of a key that was used since then count as
// such. It looks at all keys at once. Precondition: no backup is running, and no slot is locked or moving.
void step_time(Store& store, const TimeStep& step, const EarlierDeadlines* earlier = nullptr);

}  // namespace ringhold
