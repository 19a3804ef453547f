// Formats current and planned slot migrations as text.
#pragma once

#include <string>

#include "client/text/status_fields.h"

namespace ringhold::client {

// Returns a line such as "5,461 slots have yet to move" and a table of sources and destinations, or an empty
// string if nothing has to move. The arguments of these functions are fields of CLUSTER STATUS.
std::string moves_text(const Json& migration);
std::string departed_shards_text(const Json& left, const Json& given_up);
// Describes the keys that a removed shard still holds so that a flush can be undone, or returns an empty
// string. `left_shard` is an element of the list `left` in CLUSTER STATUS.
std::string kept_flush_text(const Json& left_shard);
// Formats the reply to CLUSTER PLAN.
std::string plan_text(const Json& plan);

}  // namespace ringhold::client
