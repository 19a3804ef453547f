#include "dataserver/lua/sandbox.h"

#include <array>
#include <string_view>

#include "common/base/check.h"
#include "dataserver/lua/bit_library.h"
#include "dataserver/lua/json_library.h"
#include "dataserver/lua/msgpack_library.h"
#include "dataserver/lua/safe_functions.h"
#include "dataserver/lua/string_patterns.h"
#include "dataserver/lua/struct_library.h"

namespace ringhold::lua {

namespace {

constexpr const char* kReadOnly = "Attempt to modify a readonly table";
// In the metatable of a stand-in: what getmetatable says.
constexpr const char* kShown = "shown";
// In the registry: the real table of the globals.
constexpr const char* kGlobals = "ringhold.globals";

constexpr std::array kGlobalFunctions = {
    "assert",   "collectgarbage", "error", "gcinfo",   "getmetatable", "ipairs",  "load",   "loadstring",
    "next",     "pairs",          "pcall", "rawequal", "rawget",       "rawset",  "select", "setmetatable",
    "tonumber", "tostring",       "type",  "unpack",   "xpcall",       "_VERSION"};
constexpr std::array kGlobalLibraries = {"bit", "cjson", "cmsgpack", "coroutine", "math",
                                         "os",  "redis", "string",   "struct",    "table"};

// --- read-only tables ---

// __newindex. The error says where the script did it.
int refuse_write(lua_State* lua) {
  return luaL_error(lua, "%s", kReadOnly);
}

// Of functions, whose errors do not say where.
int refuse_change(lua_State* lua) {
  lua_pushstring(lua, kReadOnly);
  return lua_error(lua);
}

// Whether the value there is a stand-in; if so, pushes the real table.
bool push_real(lua_State* lua, int index) {
  if (lua_type(lua, index) != LUA_TTABLE || lua_getmetatable(lua, index) == 0) return false;
  lua_pushliteral(lua, "__newindex");
  lua_rawget(lua, -2);
  const bool is_stand_in = lua_tocfunction(lua, -1) == refuse_write;
  lua_pop(lua, 1);
  if (!is_stand_in) {
    lua_pop(lua, 1);
    return false;
  }
  lua_pushliteral(lua, "__index");
  lua_rawget(lua, -2);
  lua_remove(lua, -2);
  INVARIANT(lua_istable(lua, -1) != 0);
  return true;
}

bool is_read_only(lua_State* lua, int index) {
  const bool is = push_real(lua, index);
  if (is) lua_pop(lua, 1);
  return is;
}

// Replaces the table on top of the stack by a stand-in for it.
void make_read_only(lua_State* lua) {
  lua_newtable(lua);           // the stand-in
  lua_createtable(lua, 0, 2);  // its metatable
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, refuse_write);
  lua_setfield(lua, -2, "__newindex");
  lua_setmetatable(lua, -2);
  lua_replace(lua, -2);
}

// --- functions that look behind metatables ---

int raw_set(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 2);
  luaL_checkany(lua, 3);
  if (is_read_only(lua, 1)) return refuse_change(lua);
  lua_settop(lua, 3);
  lua_rawset(lua, 1);
  return 1;
}

int raw_get(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  if (push_real(lua, 1)) lua_replace(lua, 1);
  lua_rawget(lua, 1);
  return 1;
}

// Of a read-only table scripts see none, unless there is something to be shown.
int get_metatable(lua_State* lua) {
  luaL_checkany(lua, 1);
  if (lua_getmetatable(lua, 1) == 0) {
    lua_pushnil(lua);
  } else if (is_read_only(lua, 1)) {
    lua_getfield(lua, -1, kShown);
  } else {
    luaL_getmetafield(lua, 1, "__metatable");
  }
  return 1;
}

int next_pair(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_settop(lua, 2);
  if (push_real(lua, 1)) lua_replace(lua, 1);
  if (lua_next(lua, 1) != 0) return 2;
  lua_pushnil(lua);
  return 1;
}

// Its upvalue is next_pair.
int pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

// What redis.call and others raise is a table; a script that catches it gets the text.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool is_done = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0) == 0;
  if (!is_done && lua_istable(lua, -1) != 0) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
    lua_isstring(lua, -1) != 0 ? lua_replace(lua, -2) : lua_pop(lua, 1);
  }
  lua_pushboolean(lua, is_done ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

// Its upvalue is the function of the library, which needs none.
int change_table(lua_State* lua) {
  if (is_read_only(lua, 1)) return refuse_change(lua);
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// Puts change_table before the function `name` of the table on top of the stack.
void guard(lua_State* lua, const char* name) {
  lua_getfield(lua, -1, name);
  lua_pushcclosure(lua, change_table, 1);
  lua_setfield(lua, -2, name);
}

void open_library(lua_State* lua, const char* name, lua_CFunction open) {
  lua_pushcfunction(lua, open);
  lua_pushstring(lua, name);
  lua_call(lua, 1, 0);
}

// Methods of strings go by the real table. What getmetatable("") shows cannot change it.
void protect_string_methods(lua_State* lua) {
  lua_pushliteral(lua, "");
  lua_getmetatable(lua, -1);
  lua_getglobal(lua, "string");
  lua_setfield(lua, -2, "__index");
  lua_createtable(lua, 0, 1);
  lua_getglobal(lua, "string");
  make_read_only(lua);
  lua_setfield(lua, -2, "__index");
  make_read_only(lua);
  lua_setfield(lua, -2, "__metatable");
  lua_pop(lua, 2);
}

int refuse_unknown(lua_State* lua) {
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                    luaL_optstring(lua, 2, "?"));
}

// What the table on top of the stack lacks is asked of `find`.
void look_further(lua_State* lua, lua_CFunction find) {
  lua_createtable(lua, 0, 1);
  lua_pushcfunction(lua, find);
  lua_setfield(lua, -2, "__index");
  lua_setmetatable(lua, -2);
}

// __index of a library's globals: functions get their arguments from the caller.
int find_for_function(lua_State* lua) {
  const std::string_view name = lua_type(lua, 2) == LUA_TSTRING ? lua_tostring(lua, 2) : "";
  if (name == "KEYS" || name == "ARGV") return refuse_unknown(lua);
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobals);
  lua_pushvalue(lua, 2);
  lua_rawget(lua, -2);
  return lua_isnil(lua, -1) ? refuse_unknown(lua) : 1;
}

// In the table on top of the stack, `server` becomes another name of `redis`, as in Valkey.
void add_server_alias(lua_State* lua) {
  lua_getfield(lua, -1, "redis");
  lua_setfield(lua, -2, "server");
}

}  // namespace

void open_libraries(lua_State* lua, StepBudget& budget) {
  open_library(lua, "", luaopen_base);
  open_library(lua, LUA_TABLIBNAME, luaopen_table);
  open_library(lua, LUA_STRLIBNAME, luaopen_string);
  open_library(lua, LUA_MATHLIBNAME, luaopen_math);
  replace_string_patterns(lua, budget);
  replace_unsafe_functions(lua, budget);
  push_bit_library(lua);
  lua_setglobal(lua, "bit");
  push_json_library(lua, &budget);
  lua_setglobal(lua, "cjson");
  push_msgpack_library(lua, &budget);
  lua_setglobal(lua, "cmsgpack");
  push_struct_library(lua);
  lua_setglobal(lua, "struct");

  lua_register(lua, "getmetatable", get_metatable);
  lua_register(lua, "pcall", protected_call);
  lua_register(lua, "rawset", raw_set);
  lua_register(lua, "rawget", raw_get);
  lua_register(lua, "next", next_pair);
  lua_getglobal(lua, "next");
  lua_pushcclosure(lua, pairs, 1);
  lua_setglobal(lua, "pairs");
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  guard(lua, "setmetatable");
  lua_getfield(lua, -1, "table");
  guard(lua, "insert");
  lua_pop(lua, 1);
}

void close_sandbox(lua_State* lua) {
  protect_string_methods(lua);
  lua_newtable(lua);
  for (const char* name : kGlobalFunctions) {
    lua_getfield(lua, -2, name);
    lua_setfield(lua, -2, name);
  }
  for (const char* name : kGlobalLibraries) {
    lua_getfield(lua, -2, name);
    make_read_only(lua);
    lua_setfield(lua, -2, name);
  }
  add_server_alias(lua);
  look_further(lua, refuse_unknown);
  lua_pushvalue(lua, -1);
  lua_setfield(lua, LUA_REGISTRYINDEX, kGlobals);
  make_read_only(lua);
  lua_getmetatable(lua, -1);
  lua_createtable(lua, 0, 1);
  lua_pushcfunction(lua, refuse_unknown);
  lua_setfield(lua, -2, "__index");
  make_read_only(lua);
  lua_setfield(lua, -2, kShown);
  lua_pop(lua, 1);
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobals);
  lua_pushvalue(lua, -2);
  lua_setfield(lua, -2, "_G");
  lua_pop(lua, 1);
  lua_replace(lua, LUA_GLOBALSINDEX);
  lua_pop(lua, 1);
}

void push_library_globals(lua_State* lua) {
  constexpr std::array kShared = {"log",         "LOG_DEBUG",     "LOG_VERBOSE",      "LOG_NOTICE",
                                  "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"};
  lua_getglobal(lua, "redis");
  for (const char* name : kShared) {
    lua_getfield(lua, -1, name);
    lua_setfield(lua, -3, name);
  }
  lua_pop(lua, 1);
  look_further(lua, refuse_unknown);
  make_read_only(lua);
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, "redis");
  add_server_alias(lua);
  look_further(lua, refuse_unknown);
  make_read_only(lua);
}

void open_library_globals(lua_State* lua) {
  INVARIANT(push_real(lua, -1));
  lua_pushnil(lua);
  lua_setfield(lua, -2, "redis");
  lua_pushnil(lua);
  lua_setfield(lua, -2, "server");
  look_further(lua, find_for_function);
  lua_pop(lua, 1);
}

void set_global(lua_State* lua, const char* name) {
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobals);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
  lua_pop(lua, 1);
}

}  // namespace ringhold::lua
