// The globals of scripts: what Redis 7.4 gives them of Lua, all read-only.
//
// Scripts share one state of Lua, so none may leave anything behind there. Lua 5.1 knows no read-only tables:
// a script sees an empty stand-in for each, whose metatable leads to the real one and refuses writes.
#pragma once

#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

// Opens the libraries, and leaves the table of the globals on the stack, still open to writes: for `redis`.
void open_libraries(lua_State* lua, StepBudget& budget);
// Pops the table of the globals, and makes scripts see them.
void close_sandbox(lua_State* lua);
// Replaces the table on top of the stack, which becomes a library's `redis`, by the globals that a library
// sees while it is loaded: there is nothing else. Behind close_sandbox(), too.
void push_library_globals(lua_State* lua);
// From now on these globals, on top of the stack, are those of scripts, but for their arguments.
void open_library_globals(lua_State* lua);
// Pops a value, and makes it the global `name`, which scripts see from now on. Behind close_sandbox().
void set_global(lua_State* lua, const char* name);

}  // namespace ringhold::lua
