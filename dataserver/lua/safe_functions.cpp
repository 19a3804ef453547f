#include "dataserver/lua/safe_functions.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string_view>

#include "dataserver/lua/safe_load.h"
#include "dataserver/lua/safe_tables.h"
#include "dataserver/lua/spending.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

// Changing or reading characters one by one, or writing to memory that is new.
constexpr std::size_t kCharactersPerStep = 64;

// string.rep copies so much at once, before others have their turn.
constexpr std::size_t kCopyBytes = 65'536;

// A full collection of a kilobyte of small objects.
constexpr std::uint64_t kStepsPerKilobyte = 8;

// Of a function whose result is a string: spends for its length.
template <std::size_t kPerStep>
int spend_for_result(lua_State* lua) {
  const int results = call_replaced(lua);
  spend_all(budget_of(lua), lua_objlen(lua, -1) / kPerStep);
  return results;
}

int tonumber(lua_State* lua) {
  if (lua_type(lua, 1) == LUA_TSTRING) spend_all(budget_of(lua), lua_objlen(lua, 1) / kCharactersPerStep);
  return call_replaced(lua);
}

int rep(lua_State* lua) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, 1, &size);
  const int wanted = luaL_checkint(lua, 2);
  const std::size_t count = wanted > 0 ? static_cast<std::size_t>(wanted) : 0;
  if (count > 0 && size > std::numeric_limits<std::ptrdiff_t>::max() / count) {
    return luaL_error(lua, "resulting string too large");
  }
  StepBudget& budget = budget_of(lua);
  TextBuffer result(lua);
  result.reserve(size * count);
  // Doubled until it is long enough to be copied as a whole.
  while (result.size() < size * count) {
    const std::string_view done = result.text().substr(0, std::max(size, kCopyBytes / size * size));
    const std::string_view next = done.empty() ? std::string_view(text, size) : done;
    result.append(next.substr(0, size * count - result.size()));
    spend_all(budget, next.size() / kCharactersPerStep);
  }
  result.push_result();
  return 1;
}

// The text of a table, function or coroutine contains its address.
int tostring(lua_State* lua) {
  if (lua_topointer(lua, 1) != nullptr) budget_of(lua).require_final_run();
  return call_replaced(lua);
}

int gcinfo(lua_State* lua) {
  budget_of(lua).require_final_run();
  return call_replaced(lua);
}

int collectgarbage(lua_State* lua) {
  budget_of(lua).require_final_run();
  static constexpr const char* kOptions[] = {"stop", "restart",  "collect",    "count",
                                             "step", "setpause", "setstepmul", nullptr};
  const int option = luaL_checkoption(lua, 1, "collect", kOptions);
  const int value = luaL_optint(lua, 2, 0);
  const std::string_view name = kOptions[option];
  if (name == "stop" || name == "restart") {
    lua_pushinteger(lua, 0);
    return 1;
  }
  if (name == "setpause" || name == "setstepmul") {
    const int what = name == "setpause" ? LUA_GCSETPAUSE : LUA_GCSETSTEPMUL;
    const int before = lua_gc(lua, what, value);
    lua_gc(lua, what, before);
    lua_pushinteger(lua, before);
    return 1;
  }
  if (name != "count") {
    spend_all(budget_of(lua), static_cast<std::uint64_t>(lua_gc(lua, LUA_GCCOUNT, 0)) * kStepsPerKilobyte);
  }
  return call_replaced(lua);
}

void remove_fields(lua_State* lua, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    lua_pushnil(lua);
    lua_setfield(lua, -2, name);
  }
}

// Methods of strings are looked up in their metatable, which all scripts share.
void hide_string_metatable(lua_State* lua) {
  lua_pushliteral(lua, "");
  if (lua_getmetatable(lua, -1) != 0) {
    lua_pushboolean(lua, 0);
    lua_setfield(lua, -2, "__metatable");
    lua_pop(lua, 1);
  }
  lua_pop(lua, 1);
}

}  // namespace

void replace_unsafe_functions(lua_State* lua, StepBudget& budget) {
  replace_table_functions(lua, budget);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  replace_load_functions(lua, budget);
  replace_function<collectgarbage>(lua, "collectgarbage", budget);
  replace_function<gcinfo>(lua, "gcinfo", budget);
  replace_function<tonumber>(lua, "tonumber", budget);
  replace_function<tostring>(lua, "tostring", budget);
  remove_fields(lua, {"debug", "dofile", "getfenv", "io", "loadfile", "module", "newproxy", "os", "package",
                      "print", "require", "setfenv"});
  lua_getfield(lua, -1, "string");
  replace_function<rep>(lua, "rep", budget);
  for (const char* name : {"format", "lower", "reverse", "upper"}) {
    replace_function<spend_for_result<kCharactersPerStep>>(lua, name, budget);
  }
  replace_function<spend_for_result<kCopiedBytesPerStep>>(lua, "sub", budget);
  remove_fields(lua, {"dump"});
  lua_pop(lua, 2);
  hide_string_metatable(lua);
}

}  // namespace ringhold::lua
