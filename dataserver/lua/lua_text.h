#pragma once

#include <cstddef>
#include <string_view>

#include "dataserver/lua/lua_api.h"

namespace ringhold::lua {

// The string there; a number becomes one. Empty: it is neither. Valid while the value is on the stack.
inline std::string_view text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* text = lua_tolstring(lua, index, &size);
  return text == nullptr ? std::string_view() : std::string_view(text, size);
}

// Returns an argument as a string. Raises Lua's error if it is neither a string nor a number.
inline std::string_view check_text(lua_State* lua, int argument) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, argument, &size);
  return {text, size};
}

inline void push_text(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.data(), text.size());
}

}  // namespace ringhold::lua
