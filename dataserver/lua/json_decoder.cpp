#include "dataserver/lua/json_decoder.h"

#include <cstddef>
#include <vector>

#include "dataserver/lua/json_tokenizer.h"
#include "dataserver/lua/lua_text.h"

namespace ringhold::lua {
namespace {

class JsonDecoder {
 public:
  JsonDecoder(lua_State* lua, const JsonSettings& settings, const char* text)
      : lua_(lua), settings_(settings), tokens_(lua, text, settings.decode_invalid_numbers != 0) {}

  // Pushes the value. Lua's stack limits how deep tables nest, if not the settings; the C++ stack has no part
  // in it.
  void decode() {
    tokens_.next();
    bool complete = begin_value();
    while (!complete || !open_.empty()) complete = complete ? end_value() : begin_value();
    tokens_.next();
    if (tokens_.token() != JsonToken::kEnd) fail("the end");
  }

 private:
  // A table on the stack, with a key behind it if it is an object.
  struct OpenTable {
    bool is_object;
    int size;
  };

  // Pushes the value that begins with the token. False: it is a table, and the token begins its first value.
  bool begin_value() {
    settings_.spend(tokens_.read_bytes() - charged_bytes_);
    charged_bytes_ = tokens_.read_bytes();
    switch (tokens_.token()) {
      case JsonToken::kObjectBegin:
        return begin_table(true);
      case JsonToken::kArrayBegin:
        return begin_table(false);
      case JsonToken::kString:
        push_text(lua_, tokens_.string());
        return true;
      case JsonToken::kNumber:
        lua_pushnumber(lua_, tokens_.number());
        return true;
      case JsonToken::kTrue:
      case JsonToken::kFalse:
        lua_pushboolean(lua_, tokens_.token() == JsonToken::kTrue ? 1 : 0);
        return true;
      case JsonToken::kNull:
        lua_pushlightuserdata(lua_, nullptr);
        return true;
      default:
        fail("value");
        return true;
    }
  }

  bool begin_table(bool is_object) {
    open_.push_back({.is_object = is_object, .size = 0});
    const int depth = static_cast<int>(open_.size());
    // For the table, a value and its key.
    if (depth > settings_.decode_depth_max || lua_checkstack(lua_, is_object ? 3 : 2) == 0) {
      luaL_error(lua_, "Found too many nested data structures (%d) at character %d", depth,
                 static_cast<int>(tokens_.read_bytes()));
    }
    lua_newtable(lua_);
    tokens_.next();
    if (tokens_.token() == (is_object ? JsonToken::kObjectEnd : JsonToken::kArrayEnd)) {
      open_.pop_back();
      return true;
    }
    if (is_object) take_key();
    return false;
  }

  // Puts the value on top of the stack into its table. True: that completes the table, which is now on top.
  // Otherwise the token begins the next value.
  bool end_value() {
    OpenTable& table = open_.back();
    if (table.is_object) {
      lua_rawset(lua_, -3);
    } else {
      lua_rawseti(lua_, -2, ++table.size);
    }
    tokens_.next();
    if (tokens_.token() == (table.is_object ? JsonToken::kObjectEnd : JsonToken::kArrayEnd)) {
      open_.pop_back();
      return true;
    }
    if (tokens_.token() != JsonToken::kComma)
      fail(table.is_object ? "comma or object end" : "comma or array end");
    tokens_.next();
    if (table.is_object) take_key();
    return false;
  }

  void take_key() {
    if (tokens_.token() != JsonToken::kString) fail("object key string");
    push_text(lua_, tokens_.string());
    tokens_.next();
    if (tokens_.token() != JsonToken::kColon) fail("colon");
    tokens_.next();
  }

  void fail(const char* expected) const {
    luaL_error(lua_, "Expected %s but found %s at character %d", expected, tokens_.name(),
               static_cast<int>(tokens_.token_offset()) + 1);
  }

  lua_State* const lua_;
  const JsonSettings& settings_;
  JsonTokenizer tokens_;
  std::size_t charged_bytes_ = 0;  // up to here the budget has paid
  std::vector<OpenTable> open_;
};

}  // namespace

void decode_json(lua_State* lua, const JsonSettings& settings, const char* text) {
  JsonDecoder(lua, settings, text).decode();
}

}  // namespace ringhold::lua
