#include "dataserver/lua/random_numbers.h"

#include <cmath>

#include "dataserver/lua/spending.h"

namespace ringhold::lua {

namespace {

RandomNumbers& numbers_of(lua_State* lua) {
  budget_of(lua).require_final_run();
  return *static_cast<RandomNumbers*>(lua_touserdata(lua, lua_upvalueindex(2)));
}

// Lua's own, on another generator: a fraction, or an integer between limits.
int random(lua_State* lua) {
  constexpr std::uint32_t kEnd = 0x7fffffff;
  const lua_Number fraction = static_cast<lua_Number>(numbers_of(lua).next() % kEnd) / kEnd;
  int least = 1;
  int most = 0;
  switch (lua_gettop(lua)) {
    case 0:
      lua_pushnumber(lua, fraction);
      return 1;
    case 1:
      most = luaL_checkint(lua, 1);
      luaL_argcheck(lua, least <= most, 1, "interval is empty");
      break;
    case 2:
      least = luaL_checkint(lua, 1);
      most = luaL_checkint(lua, 2);
      luaL_argcheck(lua, least <= most, 2, "interval is empty");
      break;
    default:
      return luaL_error(lua, "wrong number of arguments");
  }
  const lua_Number count = static_cast<lua_Number>(most) - least + 1;
  lua_pushnumber(lua, std::floor(fraction * count) + least);
  return 1;
}

int random_seed(lua_State* lua) {
  numbers_of(lua).seed(luaL_checkint(lua, 1));
  return 0;
}

}  // namespace

void replace_random(lua_State* lua, RandomNumbers& numbers, StepBudget& budget) {
  const auto replace = [&](const char* name, lua_CFunction function) {
    lua_pushlightuserdata(lua, &budget);
    lua_pushlightuserdata(lua, &numbers);
    lua_pushcclosure(lua, function, 2);
    lua_setfield(lua, -2, name);
  };
  lua_getglobal(lua, "math");
  replace("random", until_ended<random>);
  replace("randomseed", until_ended<random_seed>);
  lua_pop(lua, 1);
}

}  // namespace ringhold::lua
