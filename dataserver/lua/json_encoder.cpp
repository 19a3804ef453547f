#include "dataserver/lua/json_encoder.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>
#include <cmath>
#include <cstddef>
#include <string_view>
#include <vector>

#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

bool must_be_escaped(char c) {
  return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '/' || c == '\\' || c == 0x7f;
}

class JsonEncoder {
 public:
  JsonEncoder(lua_State* lua, const JsonSettings& settings)
      : lua_(lua), settings_(settings), out_(lua, TextBuffer::MemoryError::kWithLine) {}

  // Takes the value on top of the stack and leaves it there. Lua's stack limits how deep tables nest, if not
  // the settings; the C++ stack has no part in it.
  void encode() {
    while (true) {
      if (!add_value()) continue;
      do {
        if (open_.empty()) return;
        lua_pop(lua_, 1);
      } while (!go_on());
    }
  }

  void push_text() const { out_.push_result(); }

 private:
  // A table on the stack that is being written. The value in turn is on top of it, behind its key if the
  // table is an object, which has the length 0.
  struct OpenTable {
    int length;
    int index;
  };

  // Adds the value on top of the stack. False: it is a table, and its first value is now on top.
  bool add_value() {
    settings_.spend(0);
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        add_string(-1);
        return true;
      case LUA_TNUMBER:
        add_number(-1);
        return true;
      case LUA_TBOOLEAN:
        out_.append(lua_toboolean(lua_, -1) != 0 ? "true" : "false");
        return true;
      case LUA_TTABLE:
        open_table();
        return !go_on();
      case LUA_TLIGHTUSERDATA:
        if (lua_touserdata(lua_, -1) != nullptr) refuse(-1, "type not supported");
        [[fallthrough]];  // cjson.null
      case LUA_TNIL:
        out_.append("null");
        return true;
      default:
        refuse(-1, "type not supported");
        return true;
    }
  }

  void refuse(int index, const char* why) const {
    luaL_error(lua_, "Cannot serialise %s: %s", luaL_typename(lua_, index), why);
  }

  void add_string(int index) {
    std::string_view rest = text_at(lua_, index);
    settings_.spend(rest.size());
    out_.append("\"");
    while (true) {
      const auto escaped = std::ranges::find_if(rest, must_be_escaped);
      const auto plain = static_cast<std::size_t>(escaped - rest.begin());
      out_.append(rest.substr(0, plain));
      if (plain == rest.size()) break;
      add_escaped(*escaped);
      rest.remove_prefix(plain + 1);
    }
    out_.append("\"");
  }

  void add_escaped(char c) {
    constexpr std::string_view kPlain = "\"/\\\b\f\n\r\t";
    constexpr std::string_view kLetters = "\"/\\bfnrt";
    constexpr std::string_view kHexDigits = "0123456789abcdef";
    if (const std::size_t at = kPlain.find(c); at != std::string_view::npos) {
      out_.append("\\");
      return out_.append(kLetters.substr(at, 1));
    }
    out_.append("\\u00");
    out_.append(kHexDigits.substr(static_cast<std::size_t>(c) / 16, 1));
    out_.append(kHexDigits.substr(static_cast<std::size_t>(c) % 16, 1));
  }

  void add_number(int index) {
    const lua_Number number = lua_tonumber(lua_, index);
    if (!std::isfinite(number)) {
      if (settings_.encode_invalid_numbers == JsonSettings::kRefused) refuse(index, "must not be NaN or Inf");
      if (settings_.encode_invalid_numbers == JsonSettings::kNull) return out_.append("null");
      if (std::isnan(number)) return out_.append("nan");
    }
    std::array<char, 64> text;
    const auto [end, error] = std::to_chars(text.data(), text.data() + text.size(), number,
                                            std::chars_format::general, settings_.precision);
    out_.append({text.data(), static_cast<std::size_t>(end - text.data())});
  }

  void open_table() {
    const int depth = static_cast<int>(open_.size()) + 1;
    // For a key, its value and the text of an error.
    if (depth > settings_.encode_depth_max || lua_checkstack(lua_, 3) == 0) {
      luaL_error(lua_, "Cannot serialise, excessive nesting (%d)", depth);
    }
    open_.push_back({.length = std::max(array_length(), 0), .index = 0});
    if (open_.back().length == 0) lua_pushnil(lua_);
  }

  // Goes to the next value of the innermost open table. False: there is none, and the table is complete.
  bool go_on() {
    OpenTable& table = open_.back();
    const bool is_array = table.length > 0;
    const bool more = is_array ? table.index < table.length : lua_next(lua_, -2) != 0;
    if (more) {
      const char* const start = is_array ? "[" : "{";
      out_.append(table.index == 0 ? start : ",");
      ++table.index;
      if (is_array) {
        lua_rawgeti(lua_, -1, table.index);
      } else {
        add_key();
      }
      return true;
    }
    if (table.index == 0) out_.append("{");
    out_.append(is_array ? "]" : "}");
    open_.pop_back();
    return false;
  }

  // Its value is on top of the stack.
  void add_key() {
    switch (lua_type(lua_, -2)) {
      case LUA_TSTRING:
        add_string(-2);
        break;
      case LUA_TNUMBER:
        out_.append("\"");
        add_number(-2);
        out_.append("\"");
        break;
      default:
        refuse(-2, "table key must be a number or string");
    }
    out_.append(":");
  }

  // The highest index of a table with nothing but indexes, 0 or less for one that becomes an object.
  int array_length() const {
    int index_max = 0;
    int count = 0;
    lua_pushnil(lua_);
    while (lua_next(lua_, -2) != 0) {
      const lua_Number key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
      if (key < 1 || key != std::floor(key)) {
        lua_pop(lua_, 2);
        return -1;
      }
      // An index beyond an int makes the smallest one of it, as in Redis.
      if (key > index_max) index_max = key <= INT_MAX ? static_cast<int>(key) : INT_MIN;
      ++count;
      lua_pop(lua_, 1);
    }
    if (!is_too_sparse(index_max, count)) return index_max;
    if (settings_.sparse_as_object == 0) refuse(-1, "excessively sparse array");
    return -1;
  }

  bool is_too_sparse(int index_max, int count) const {
    // The product wraps around, as in Redis.
    const auto allowed =
        static_cast<int>(static_cast<unsigned>(count) * static_cast<unsigned>(settings_.sparse_ratio));
    return settings_.sparse_ratio > 0 && index_max > allowed && index_max > settings_.sparse_safe;
  }

  lua_State* const lua_;
  const JsonSettings& settings_;
  TextBuffer out_;
  std::vector<OpenTable> open_;
};
}  // namespace

void encode_json(lua_State* lua, const JsonSettings& settings) {
  JsonEncoder encoder(lua, settings);
  encoder.encode();
  encoder.push_text();
}

}  // namespace ringhold::lua
