// A cache gives up the savepoint of a transaction or script if saving becomes too expensive. The work cannot
// be rolled back from then on, so it runs to its end: no limit refuses it as a whole.
#pragma once

#include "dataserver/commands/command_writes.h"

namespace ringhold {

// `writes` may be null.
inline bool runs_to_end(const CommandWrites* writes) {
  return writes != nullptr && !writes->is_for_log && writes->has_written && writes->savepoint == nullptr;
}

}  // namespace ringhold
