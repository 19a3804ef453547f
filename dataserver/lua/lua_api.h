// Lua 5.1, compiled as C++: its errors are exceptions, so destructors run.
#pragma once

// Not lua.hpp, which declares C linkage: Debian's library has that, but one built from Lua's sources does
// not.
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
