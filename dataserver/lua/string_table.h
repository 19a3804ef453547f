// Lua interns every string in a hash table, but hashes at most 32 bytes of a string. Long strings that differ
// in only a few bytes, such as jobs in JSON, therefore share one chain, and n of them take O(n²) time.
//
// The linker redirects Lua's calls of luaS_newlstr to string_table.cpp (see CMakeLists.txt), which hashes
// every byte. The replacement depends on the layout of three private structures of Lua 5.1.5, the last
// release of 5.1.
#pragma once

#include "dataserver/lua/lua_api.h"

namespace ringhold::lua {

// Returns true if Lua's structures have the expected layout, as far as its public functions can show. The
// check allocates memory in `lua`.
bool has_expected_layout(lua_State* lua);

}  // namespace ringhold::lua
