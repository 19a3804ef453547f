// The rows of the HyperLogLog commands. Included by command_table.cpp alone.
#pragma once

#include "common/base/old_levels.h"
#include "common/command/row_parts.h"

namespace ringhold::rows {

inline constexpr CommandRow kHyperLogLogRows[] = {
    {.name = "pfadd",
     .id = CommandId::kPfadd,
     .arity = -2,
     .flags = kWrite | kDenyOom | kFast | kTenant,
     .keys = one_key(kAppendTo),
     .routing = Routing::kKeys,
     .group = CommandGroup::kHyperloglog,
     .since = "2.8.9",
     .syntax = "key [element [element ...]]",
     .summary = "Adds elements to a HyperLogLog; creates the key if there is none.",
     .complexity = "O(1) for each element.",
     .level = kLevelOfWaiting,
     .event = "pfadd"},
    {.name = "pfcount",
     .id = CommandId::kPfcount,
     .arity = -2,
     .flags = kReadOnly | kTenant,
     .keys = {.first = 1,
              .last = -1,
              .step = 1,
              .flags = kKeyRw | kKeyAccess,
              .notes = "RW because it may change the internal representation of the key, and propagate to "
                       "replicas"},
     .routing = Routing::kKeys,
     .group = CommandGroup::kHyperloglog,
     .since = "2.8.9",
     .syntax = "key [key ...]",
     .summary = "Returns the approximate number of different elements in one or more HyperLogLogs.",
     .complexity = "O(1) with one key, O(N) where N is the number of keys.",
     .level = kLevelOfWaiting},
    {.name = "pfmerge",
     .id = CommandId::kPfmerge,
     .arity = -2,
     .flags = kWrite | kDenyOom | kTenant,
     .keys = {.first = 1,
              .last = -1,
              .step = 1,
              .flags = kKeyRw | kKeyAccess | kKeyInsert,
              .second_flags = kRead},
     .routing = Routing::kKeys,
     .group = CommandGroup::kHyperloglog,
     .since = "2.8.9",
     .syntax = "destkey [sourcekey [sourcekey ...]]",
     .summary = "Merges HyperLogLogs into one key.",
     .complexity = "O(N) where N is the number of keys.",
     .level = kLevelOfWaiting,
     .event = "pfadd"},
};

}  // namespace ringhold::rows
