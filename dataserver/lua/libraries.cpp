#include "dataserver/lua/libraries.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "common/command/script_names.h"
#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/redis_library.h"

namespace ringhold::lua {

namespace {

constexpr const char* kName = "function_name";
constexpr const char* kCallback = "callback";
constexpr const char* kDescription = "description";
constexpr const char* kFlags = "flags";
// Set in the table of registered functions, whose other keys are strings, when the library has been loaded.
constexpr int kEnded = 1;

bool are_flags(lua_State* lua, int index) {
  constexpr std::array<std::string_view, 5> kKnown = {"no-writes", "allow-oom", "allow-stale", "no-cluster",
                                                      "allow-cross-slot-keys"};
  bool are_known = true;
  for (int i = 1; are_known; ++i) {
    lua_rawgeti(lua, index, i);
    const bool is_end = lua_isnil(lua, -1);
    const std::string_view flag = lua_type(lua, -1) == LUA_TSTRING ? text_at(lua, -1) : std::string_view();
    are_known = is_end || std::find(kKnown.begin(), kKnown.end(), flag) != kKnown.end();
    lua_pop(lua, 1);
    if (is_end) break;
  }
  return are_known;
}

// What is wrong with a named argument, whose value is on top of the stack; null: nothing.
const char* mistake_in(lua_State* lua, std::string_view name) {
  if (name == kName && lua_isstring(lua, -1) == 0)
    return "ERR function_name argument given to redis.register_function must be a string";
  if (name == kDescription && lua_isstring(lua, -1) == 0)
    return "ERR description argument given to redis.register_function must be a string";
  if (name == kCallback && !lua_isfunction(lua, -1))
    return "ERR callback argument given to redis.register_function must be a function";
  if (name == kFlags) {
    if (!lua_istable(lua, -1))
      return "ERR flags argument to redis.register_function must be a table representing function flags";
    return are_flags(lua, lua_gettop(lua)) ? nullptr : "ERR unknown flag given";
  }
  const bool is_known = name == kName || name == kDescription || name == kCallback;
  return is_known ? nullptr : "ERR unknown argument given to redis.register_function";
}

// redis.register_function{function_name=…, callback=…}, or (name, callback). Its upvalue is where it is
// noted.
int register_function(lua_State* lua) {
  lua_rawgeti(lua, lua_upvalueindex(1), kEnded);
  if (!lua_isnil(lua, -1))
    return raise_error_reply(lua, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  lua_pop(lua, 1);
  const int count = lua_gettop(lua);
  if (count < 1 || count > 2)
    return raise_error_reply(lua, "ERR wrong number of arguments to redis.register_function");
  lua_createtable(lua, 0, 4);
  const int function = count + 1;
  if (count == 2) {
    if (lua_isstring(lua, 1) == 0)
      return raise_error_reply(lua, "ERR first argument to redis.register_function must be a string");
    if (!lua_isfunction(lua, 2))
      return raise_error_reply(lua, "ERR second argument to redis.register_function must be a function");
    lua_pushvalue(lua, 1);
    lua_setfield(lua, function, kName);
    lua_pushvalue(lua, 2);
    lua_setfield(lua, function, kCallback);
  } else {
    if (!lua_istable(lua, 1))
      return raise_error_reply(
          lua,
          "ERR calling redis.register_function with a single argument is only applicable to Lua "
          "table (representing named arguments).");
    for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) {
      const bool is_text = lua_type(lua, -2) == LUA_TSTRING;
      if (const char* why = mistake_in(lua, is_text ? text_at(lua, -2) : std::string_view()); why != nullptr)
        return raise_error_reply(lua, why);
      lua_pushvalue(lua, -2);
      lua_pushvalue(lua, -2);
      lua_rawset(lua, function);
    }
  }
  lua_getfield(lua, function, kName);
  if (lua_isnil(lua, -1))
    return raise_error_reply(lua, "ERR redis.register_function must get a function name argument");
  lua_getfield(lua, function, kCallback);
  if (lua_isnil(lua, -1))
    return raise_error_reply(lua, "ERR redis.register_function must get a callback argument");
  lua_pop(lua, 1);
  if (!is_library_name(text_at(lua, -1))) return raise_error_reply(lua, kNoLibraryName);
  lua_pushvalue(lua, -1);
  lua_rawget(lua, lua_upvalueindex(1));
  if (!lua_isnil(lua, -1)) return raise_error_reply(lua, "ERR Function already exists in the library");
  lua_pop(lua, 1);
  lua_pushvalue(lua, function);
  lua_rawset(lua, lua_upvalueindex(1));
  return 0;
}

}  // namespace

void push_registration(lua_State* lua, int index) {
  lua_pushvalue(lua, index);
  lua_createtable(lua, 0, 16);
  lua_insert(lua, -2);
  lua_pushcclosure(lua, register_function, 1);
  lua_setfield(lua, -2, "register_function");
}

void end_registration(lua_State* lua, int index) {
  lua_pushboolean(lua, 1);
  lua_rawseti(lua, index, kEnded);
}

Function registered_function(lua_State* lua) {
  Function function;
  lua_getfield(lua, -1, kName);
  function.name = text_at(lua, -1);
  lua_getfield(lua, -2, kDescription);
  if (!lua_isnil(lua, -1)) function.description = text_at(lua, -1);
  lua_getfield(lua, -3, kFlags);
  for (int i = 1; lua_istable(lua, -1); ++i) {
    lua_rawgeti(lua, -1, i);
    const bool is_end = lua_isnil(lua, -1);
    if (!is_end) function.flags.emplace_back(text_at(lua, -1));
    lua_pop(lua, 1);
    if (is_end) break;
  }
  lua_pop(lua, 3);
  return function;
}

void push_callback(lua_State* lua) {
  lua_getfield(lua, -1, kCallback);
}

}  // namespace ringhold::lua
