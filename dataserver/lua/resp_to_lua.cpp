#include "dataserver/lua/resp_to_lua.h"

#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "common/base/check.h"
#include "dataserver/lua/lua_text.h"

namespace ringhold::lua {

namespace {

class ReplyReader {
 public:
  ReplyReader(lua_State* lua, std::string_view reply) : lua_(lua), rest_(reply) {}

  void push_value() {
    luaL_checkstack(lua_, 4, "too many results");
    const char type = rest_.front();
    const std::string_view line = take_line();
    switch (type) {
      case ':':
        return lua_pushnumber(lua_, static_cast<lua_Number>(number_of(line)));
      case '$':
        return push_bulk(line);
      case '*':
      case '>':
        return push_array(line);
      case '+':
        return push_named("ok", line);
      case '-':
        return push_named("err", line);
      case '_':
        return lua_pushnil(lua_);
      case '#':
        return lua_pushboolean(lua_, line == "t" ? 1 : 0);
      case ',':
        lua_createtable(lua_, 0, 1);
        lua_pushnumber(lua_, std::strtod(std::string(line).c_str(), nullptr));
        return lua_setfield(lua_, -2, "double");
      case '(':
        return push_named("big_number", line);
      case '%':
        return push_pairs("map", number_of(line), /*has_values=*/true);
      case '~':
        return push_pairs("set", number_of(line), /*has_values=*/false);
      case '=':
        return push_verbatim(line);
      default:
        INVARIANT(false);
    }
  }

 private:
  // Without its type.
  std::string_view take_line() {
    const std::size_t end = rest_.find("\r\n");
    INVARIANT(end != std::string_view::npos);
    const std::string_view line = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 2);
    return line;
  }

  static std::int64_t number_of(std::string_view digits) {
    std::int64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return number;
  }

  std::string_view take_bytes(std::string_view line) {
    const auto size = static_cast<std::size_t>(number_of(line));
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size + 2);
    return bytes;
  }

  void push_bulk(std::string_view line) {
    if (line.front() == '-') return lua_pushboolean(lua_, 0);
    push_text(lua_, take_bytes(line));
  }

  void push_array(std::string_view line) {
    if (line.front() == '-') return lua_pushboolean(lua_, 0);
    const std::int64_t count = number_of(line);
    lua_createtable(lua_, static_cast<int>(count), 0);
    for (int i = 1; i <= count; ++i) {
      push_value();
      lua_rawseti(lua_, -2, i);
    }
  }

  void push_named(const char* name, std::string_view text) {
    lua_createtable(lua_, 0, 1);
    push_text(lua_, text);
    lua_setfield(lua_, -2, name);
  }

  void push_pairs(const char* name, std::int64_t count, bool has_values) {
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, static_cast<int>(count));
    for (std::int64_t i = 0; i < count; ++i) {
      push_value();
      has_values ? push_value() : lua_pushboolean(lua_, 1);
      lua_rawset(lua_, -3);
    }
    lua_setfield(lua_, -2, name);
  }

  void push_verbatim(std::string_view line) {
    const std::string_view bytes = take_bytes(line);
    lua_createtable(lua_, 0, 1);
    lua_createtable(lua_, 0, 2);
    push_text(lua_, bytes.substr(4));
    lua_setfield(lua_, -2, "string");
    push_text(lua_, bytes.substr(0, 3));
    lua_setfield(lua_, -2, "format");
    lua_setfield(lua_, -2, "verbatim_string");
  }

  lua_State* lua_;
  std::string_view rest_;
};

}  // namespace

void push_reply(lua_State* lua, std::string_view reply) {
  ReplyReader(lua, reply).push_value();
}

}  // namespace ringhold::lua
