// What a script returns, as a reply: the reverse of resp_to_lua.h. Tables without one of its names are
// arrays, up to their first nil; a number loses what is behind its point.
#pragma once

#include "common/resp/reply_writer.h"
#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

// Writes the value on top of the stack, and pops it. `has_booleans`: the script has asked for RESP3, where
// false is not null. May raise a Lua error; what was written by then is no reply.
void write_value(lua_State* lua, ReplyWriter& reply, bool has_booleans, StepBudget& budget,
                 std::size_t bytes_max);

}  // namespace ringhold::lua
