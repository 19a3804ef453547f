// Moves the times in a store when the clock of a cache is set back.
#pragma once

#include "common/base/ids.h"

namespace ringhold {

class Store;

struct TimeStep {
  UnixMs from = 0;
  UnixMs to = 0;           // earlier than `from`
  UnixMs wrong_since = 0;  // the first time that was wrong; 0: all were
};

// Keys that were used since the time became wrong keep their idle time and what is left of their time to
// live, and so do their fields and pending entries. The other keys keep their dates. It looks at all keys at
// once. Precondition: no backup is running, and no slot is locked or moving.
void step_time_back(Store& store, const TimeStep& step);

}  // namespace ringhold
