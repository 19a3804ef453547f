#include "dataserver/lua/random_numbers.h"

#include <cmath>
#include <initializer_list>

namespace ringhold::lua {

namespace {

// Only a run that counts may use the generator.
RandomNumbers& numbers_of(lua_State* lua) {
  static_cast<RedisLibrary*>(lua_touserdata(lua, lua_upvalueindex(2)))->require_final_run(lua);
  return *static_cast<RandomNumbers*>(lua_touserdata(lua, lua_upvalueindex(1)));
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

void replace_random(lua_State* lua, RandomNumbers& numbers, RedisLibrary& redis) {
  lua_getglobal(lua, "math");
  for (const luaL_Reg& function : {luaL_Reg{"random", random}, luaL_Reg{"randomseed", random_seed}}) {
    lua_pushlightuserdata(lua, &numbers);
    lua_pushlightuserdata(lua, &redis);
    lua_pushcclosure(lua, function.func, 2);
    lua_setfield(lua, -2, function.name);
  }
  lua_pop(lua, 1);
}

}  // namespace ringhold::lua
