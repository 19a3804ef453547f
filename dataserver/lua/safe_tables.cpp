#include "dataserver/lua/safe_tables.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/spending.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

// Reading an element and writing it elsewhere takes about ten nanoseconds.
constexpr std::int64_t kMovesPerStep = 8;

// The limit of Lua's stack for one function.
constexpr std::int64_t kResultsMax = 8000;

int length_of(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

// Lua's own computes the length of the range in an int, which may overflow (CVE-2025-46817).
int unpack_range(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(lua, 2, 1);
  const std::int64_t last = lua_isnoneornil(lua, 3) ? length_of(lua) : luaL_checkint(lua, 3);
  if (last - first >= kResultsMax) return luaL_error(lua, "too many results to unpack");
  budget_of(lua).spend(static_cast<std::uint64_t>(std::max<std::int64_t>(last - first, 0) / kMovesPerStep));
  return call_replaced(lua);
}

// Moves elements by one place, from the one at `from` to the one that is written at `end`.
void move_elements(lua_State* lua, std::int64_t from, std::int64_t end, int step) {
  StepBudget& budget = budget_of(lua);
  std::int64_t moved = 0;
  for (std::int64_t to = from - step; to != end; to += step) {
    lua_rawgeti(lua, 1, static_cast<int>(to + step));
    lua_rawseti(lua, 1, static_cast<int>(to));
    if (++moved % kMovesPerStep == 0) budget.spend(1);
  }
}

// Lua's own moves two thousand million elements for table.insert({}, -2^31, 1).
int insert(lua_State* lua) {
  const int end = length_of(lua) + 1;
  const int arguments = lua_gettop(lua);
  if (arguments != 2 && arguments != 3) return luaL_error(lua, "wrong number of arguments to 'insert'");
  const int place = arguments == 2 ? end : luaL_checkint(lua, 2);
  if (place < end) move_elements(lua, end - 1, place, -1);
  lua_rawseti(lua, 1, place);
  return 0;
}

int remove(lua_State* lua) {
  const int length = length_of(lua);
  const int place = luaL_optint(lua, 2, length);
  if (place < 1 || place > length) return 0;
  lua_rawgeti(lua, 1, place);
  move_elements(lua, place + 1, length, 1);
  lua_pushnil(lua);
  lua_rawseti(lua, 1, length);
  return 1;
}

int concat(lua_State* lua) {
  std::size_t separator_size = 0;
  const char* separator = luaL_optlstring(lua, 2, "", &separator_size);
  const int length = length_of(lua);
  const std::int64_t first = luaL_optint(lua, 3, 1);
  const std::int64_t last = lua_isnoneornil(lua, 4) ? length : luaL_checkint(lua, 4);
  StepBudget& budget = budget_of(lua);
  TextBuffer result(lua);
  std::size_t work = 0;
  for (std::int64_t i = first; i <= last; ++i) {
    lua_rawgeti(lua, 1, static_cast<int>(i));
    if (lua_isstring(lua, -1) == 0) {
      return luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(lua, -1),
                        static_cast<int>(i));
    }
    const std::string_view text = text_at(lua, -1);
    result.append(text);
    lua_pop(lua, 1);
    if (i < last) result.append({separator, separator_size});
    work += text.size() + separator_size + kCopiedBytesPerStep / kMovesPerStep;
    spend_all(budget, work / kCopiedBytesPerStep);
    work %= kCopiedBytesPerStep;
  }
  result.push_result();
  return 1;
}

int maxn(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  StepBudget& budget = budget_of(lua);
  lua_Number most = 0;
  std::int64_t seen = 0;
  lua_pushnil(lua);
  while (lua_next(lua, 1) != 0) {
    lua_pop(lua, 1);
    if (lua_type(lua, -1) == LUA_TNUMBER) most = std::max(most, lua_tonumber(lua, -1));
    if (++seen % kMovesPerStep == 0) budget.spend(1);
  }
  lua_pushnumber(lua, most);
  return 1;
}

// The order that sort uses: its second argument, here the upvalue, or <.
int is_before(lua_State* lua) {
  StepBudget& budget = budget_of(lua);
  budget.spend(1);
  if (!lua_isnil(lua, lua_upvalueindex(2))) {
    lua_pushvalue(lua, lua_upvalueindex(2));
    lua_insert(lua, 1);
    lua_call(lua, 2, 1);
    return 1;
  }
  if (lua_type(lua, 1) == LUA_TSTRING && lua_type(lua, 2) == LUA_TSTRING) {
    spend_all(budget, std::min(lua_objlen(lua, 1), lua_objlen(lua, 2)) / kCopiedBytesPerStep);
  }
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

// Lua's own stays within its memory whatever the order function says, but needs n * n steps for some tables.
// Those of an order function in Lua are counted already.
int sort(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (!lua_isnoneornil(lua, 2)) luaL_checktype(lua, 2, LUA_TFUNCTION);
  lua_settop(lua, 2);
  if (lua_isnil(lua, 2) || lua_iscfunction(lua, 2) != 0) {
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 2);
    lua_pushcclosure(lua, until_ended<is_before>, 2);
  }
  return call_replaced(lua);
}

// The function that it calls for each element may be one of Lua's own, which run no instructions.
int foreach_element(lua_State* lua) {
  spend_all(budget_of(lua), static_cast<std::uint64_t>(length_of(lua)));
  return call_replaced(lua);
}

}  // namespace

void replace_table_functions(lua_State* lua, StepBudget& budget) {
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  replace_function<unpack_range>(lua, "unpack", budget);
  lua_getfield(lua, -1, "table");
  replace_function<insert>(lua, "insert", budget);
  replace_function<remove>(lua, "remove", budget);
  replace_function<concat>(lua, "concat", budget);
  replace_function<maxn>(lua, "maxn", budget);
  replace_function<sort>(lua, "sort", budget);
  replace_function<foreach_element>(lua, "foreach", budget);
  replace_function<foreach_element>(lua, "foreachi", budget);
  lua_pop(lua, 2);
}

}  // namespace ringhold::lua
