// The table `bit` of scripts: the bit operations of LuaJIT on numbers of 32 bits, as in Redis 7.0.
#pragma once

#include "dataserver/lua/lua_api.h"

namespace ringhold::lua {

// Pushes the library's table.
void push_bit_library(lua_State* lua);

}  // namespace ringhold::lua
