// How slots that move, or would move, look to people: pure text.
#pragma once

#include <string>

#include "client/text/status_fields.h"

namespace ringhold::client {

// "5,461 slots have yet to move" and a table of the ways; empty if nothing is to move. The arguments are
// fields of CLUSTER STATUS.
std::string moves_text(const Json& migration);
std::string left_text(const Json& left, const Json& given_up);
// For an item of `left`; empty if that shard has no keys of a flush.
std::string kept_flush_text(const Json& left_shard);
// What CLUSTER PLAN has answered.
std::string plan_text(const Json& plan);

}  // namespace ringhold::client
