#include "dataserver/lua/lua_to_resp.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>

#include "common/base/limits.h"
#include "common/command/error_text.h"
#include "common/resp/double_text.h"
#include "dataserver/lua/lua_text.h"

namespace ringhold::lua {

namespace {

// Beyond what fits, as processors convert it: the least of all.
std::int64_t integer_of(lua_Number number) {
  constexpr lua_Number kEnd = 9223372036854775808.0;
  return number >= -kEnd && number < kEnd ? static_cast<std::int64_t>(number)
                                          : std::numeric_limits<std::int64_t>::min();
}

class ValueWriter {
 public:
  ValueWriter(lua_State* lua, ReplyWriter& reply, bool has_booleans, StepBudget& budget,
              std::size_t bytes_max)
      : lua_(lua), reply_(reply), has_booleans_(has_booleans), budget_(budget), bytes_max_(bytes_max) {}

  void write_top() {
    budget_.spend(1);
    // Tables may stand in themselves.
    const std::size_t bytes = lua_type(lua_, -1) == LUA_TSTRING ? text_at(lua_, -1).size() : 0;
    if (reply_.out().size() + bytes > bytes_max_ + limits::kKiB) luaL_error(lua_, "the reply is too large");
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        reply_.bulk(text_at(lua_, -1));
        break;
      case LUA_TNUMBER:
        reply_.integer(integer_of(lua_tonumber(lua_, -1)));
        break;
      case LUA_TBOOLEAN:
        write_boolean(lua_toboolean(lua_, -1) != 0);
        break;
      case LUA_TTABLE:
        write_table();
        break;
      default:
        reply_.null();
    }
    lua_pop(lua_, 1);
  }

 private:
  void write_boolean(bool value) {
    if (has_booleans_) return reply_.boolean(value);
    value ? reply_.integer(1) : reply_.null();
  }

  // Pushes the table's field if it is of that type.
  bool has_field(const char* name, int type) {
    lua_pushstring(lua_, name);
    lua_rawget(lua_, -2);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void write_table() {
    if (lua_checkstack(lua_, 5) == 0) return reply_.error("ERR reached lua stack limit");
    // Redis has errors and simple strings as C strings, which end at a NUL.
    if (has_field("err", LUA_TSTRING)) {
      reply_.error(trimmed(until_nul(text_at(lua_, -1))));
    } else if (has_field("ok", LUA_TSTRING)) {
      write_simple(text_at(lua_, -1));
    } else if (has_field("double", LUA_TNUMBER)) {
      reply_.number(DoubleText::shortest(lua_tonumber(lua_, -1)).view());
    } else if (has_field("map", LUA_TTABLE)) {
      write_pairs(/*has_values=*/true);
    } else if (has_field("set", LUA_TTABLE)) {
      write_pairs(/*has_values=*/false);
    } else if (has_field("big_number", LUA_TSTRING)) {
      reply_.big_number(one_line(text_at(lua_, -1)));
    } else if (!write_verbatim()) {
      return write_array();
    }
    lua_pop(lua_, 1);
  }

  static std::string one_line(std::string_view text) {
    std::string line(text);
    std::replace_if(
        line.begin(), line.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
    return line;
  }

  static std::string_view trimmed(std::string_view text) {
    return text.substr(0, text.find_last_not_of("\r\n") + 1);
  }

  void write_simple(std::string_view text) { reply_.simple(one_line(until_nul(text))); }

  // Of the table on top of the stack.
  void write_pairs(bool has_values) {
    std::size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++count;
    has_values ? reply_.map(count) : reply_.set(count);
    lua_pushnil(lua_);
    while (lua_next(lua_, -2) != 0) {
      lua_pushvalue(lua_, -2);
      write_top();
      if (has_values) {
        write_top();
      } else {
        lua_pop(lua_, 1);
      }
    }
  }

  // Leaves the field on the stack if it is one.
  bool write_verbatim() {
    if (!has_field("verbatim_string", LUA_TTABLE)) return false;
    if (has_field("string", LUA_TSTRING)) {
      lua_insert(lua_, -2);
      if (has_field("format", LUA_TSTRING)) {
        std::string format(text_at(lua_, -1).substr(0, 3));
        format.resize(3, ' ');
        reply_.verbatim(text_at(lua_, -3), format);
        lua_pop(lua_, 2);
        return true;
      }
      lua_pop(lua_, 1);
    }
    lua_pop(lua_, 1);
    return false;
  }

  void write_array() {
    std::size_t count = 0;
    while (true) {
      lua_rawgeti(lua_, -1, static_cast<int>(count + 1));
      const bool is_end = lua_isnil(lua_, -1);
      lua_pop(lua_, 1);
      if (is_end) break;
      ++count;
    }
    reply_.array(count);
    for (std::size_t i = 1; i <= count; ++i) {
      lua_rawgeti(lua_, -1, static_cast<int>(i));
      write_top();
    }
  }

  lua_State* lua_;
  ReplyWriter& reply_;
  bool has_booleans_;
  StepBudget& budget_;
  std::size_t bytes_max_;
};

}  // namespace

void write_value(lua_State* lua, ReplyWriter& reply, bool has_booleans, StepBudget& budget,
                 std::size_t bytes_max) {
  ValueWriter(lua, reply, has_booleans, budget, bytes_max).write_top();
}

}  // namespace ringhold::lua
