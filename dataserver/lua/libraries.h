// Libraries: code that registers functions, to be called by their names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "dataserver/lua/lua_api.h"

namespace ringhold::lua {

struct Function {
  std::string name;
  std::optional<std::string> description;
  std::vector<std::string> flags;
};

// Pushes a table with redis.register_function alone. What it registers is noted in the table at `index`, by
// name.
void push_registration(lua_State* lua, int index);
// From now on that redis.register_function, which the library may have kept, raises an error.
void end_registration(lua_State* lua, int index);
// Describes the registered function that is on top of the stack.
Function registered_function(lua_State* lua);
// Pushes what is to be called.
void push_callback(lua_State* lua);

}  // namespace ringhold::lua
