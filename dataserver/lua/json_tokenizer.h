// JsonTokenizer: cuts a JSON text into tokens, and reads its strings and numbers.
#pragma once

#include <cstddef>
#include <string_view>

#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {

enum class JsonToken {
  kObjectBegin,
  kObjectEnd,
  kArrayBegin,
  kArrayEnd,
  kString,
  kNumber,
  kTrue,
  kFalse,
  kNull,
  kColon,
  kComma,
  kEnd,
  kError,
};

class JsonTokenizer {
 public:
  // The text ends with its first zero byte, as in Redis; Lua puts one behind every string. It outlives the
  // tokenizer. `takes_any_number`: also numbers that JSON does not know, such as +1, 01, 0x1F, inf, nan.
  JsonTokenizer(lua_State* lua, const char* text, bool takes_any_number)
      : text_(text),
        at_(text),
        takes_any_number_(takes_any_number),
        decoded_(lua, TextBuffer::MemoryError::kWithLine) {}

  // Goes to the next token, at first to the first one.
  void next();

  JsonToken token() const { return token_; }
  // What errors call the token; of kError, what is wrong.
  const char* name() const;
  // Where the token begins, or what is wrong in it.
  std::size_t token_offset() const { return static_cast<std::size_t>(token_at_ - text_); }
  // Up to where the text has been read.
  std::size_t read_bytes() const { return static_cast<std::size_t>(at_ - text_); }

  // The value of a kNumber.
  lua_Number number() const { return number_; }
  // The value of a kString; valid until next().
  std::string_view string() const { return string_; }

 private:
  void take(JsonToken token, std::size_t size);
  void refuse(const char* error);
  void take_number();
  void take_string();
  const char* take_escaped();
  bool take_code_point();

  const char* const text_;
  const char* at_;
  const bool takes_any_number_;

  JsonToken token_ = JsonToken::kEnd;
  const char* token_at_ = nullptr;
  const char* error_ = nullptr;
  lua_Number number_ = 0;
  std::string_view string_;
  // The decoded text of a string with escapes.
  TextBuffer decoded_;
};

}  // namespace ringhold::lua
