// Lua keeps each string once, in a hash table. The library hashes at most 32 bytes of a string, so that long
// strings which differ in a few bytes, such as jobs in JSON, share one chain: n of them take n² time.
//
// The linker sends the library's calls of its function luaS_newlstr to string_table.cpp (see CMakeLists.txt),
// which hashes every byte. That needs the layout of three private structures of Lua 5.1.5, the last release
// of 5.1.
#pragma once

#include "dataserver/lua/lua_api.h"

namespace ringhold::lua {

// Whether the library's structures have that layout, as far as its public functions can tell. Allocates.
bool has_expected_layout(lua_State* lua);

}  // namespace ringhold::lua
