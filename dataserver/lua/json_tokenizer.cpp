#include "dataserver/lua/json_tokenizer.h"

#include <strings.h>

#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#include "common/base/utf8.h"
#include "dataserver/lua/character_class.h"

namespace ringhold::lua {
namespace {

// Whether a number begins there that JSON does not know: +1, 01, 0x1F, inf, nan.
bool is_number_beyond_json(const char* text) {
  if (*text == '+') return true;
  if (*text == '-') ++text;
  if (*text == '0') return text[1] == 'x' || text[1] == 'X' || is_digit(text[1]);
  return strncasecmp(text, "inf", 3) == 0 || strncasecmp(text, "nan", 3) == 0;
}

// The value of four hexadecimal digits, -1 if there are not as many.
int code_unit_at(const char* digits) {
  std::uint16_t value = 0;
  const char* const end = std::from_chars(digits, digits + strnlen(digits, 4), value, 16).ptr;
  return end - digits == 4 ? value : -1;
}

}  // namespace

const char* JsonTokenizer::name() const {
  constexpr const char* kNames[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                    "T_STRING",    "T_NUMBER",  "T_BOOLEAN",   "T_BOOLEAN",
                                    "T_NULL",      "T_COLON",   "T_COMMA",     "T_END"};
  return token_ == JsonToken::kError ? error_ : kNames[static_cast<std::size_t>(token_)];
}

void JsonTokenizer::next() {
  while (*at_ == ' ' || *at_ == '\t' || *at_ == '\n' || *at_ == '\r') ++at_;
  token_at_ = at_;
  switch (*at_) {
    case '{':
      return take(JsonToken::kObjectBegin, 1);
    case '}':
      return take(JsonToken::kObjectEnd, 1);
    case '[':
      return take(JsonToken::kArrayBegin, 1);
    case ']':
      return take(JsonToken::kArrayEnd, 1);
    case ':':
      return take(JsonToken::kColon, 1);
    case ',':
      return take(JsonToken::kComma, 1);
    case '\0':
      return take(JsonToken::kEnd, 0);
    case '"':
      return take_string();
    default:
      if (std::strncmp(at_, "true", 4) == 0) return take(JsonToken::kTrue, 4);
      if (std::strncmp(at_, "false", 5) == 0) return take(JsonToken::kFalse, 5);
      if (std::strncmp(at_, "null", 4) == 0) return take(JsonToken::kNull, 4);
      take_number();
  }
}

void JsonTokenizer::take(JsonToken token, std::size_t size) {
  token_ = token;
  at_ += size;
}

// Makes the token an error at the present position. It is raised as what was found in place of something.
void JsonTokenizer::refuse(const char* error) {
  token_ = JsonToken::kError;
  token_at_ = at_;
  error_ = error;
}

void JsonTokenizer::take_number() {
  const bool beyond_json = is_number_beyond_json(at_);
  if (*at_ != '-' && !is_digit(*at_)) {
    if (!beyond_json || !takes_any_number_) return refuse("invalid token");
  } else if (beyond_json && !takes_any_number_) {
    return refuse("invalid number");
  }
  char* end = nullptr;
  number_ = std::strtod(at_, &end);
  if (end == at_) return refuse("invalid number");
  take(JsonToken::kNumber, static_cast<std::size_t>(end - at_));
}

void JsonTokenizer::take_string() {
  ++at_;
  decoded_.clear();
  while (true) {
    const char* const start = at_;
    while (*at_ != '"' && *at_ != '\\' && *at_ != '\0') ++at_;
    string_ = {start, static_cast<std::size_t>(at_ - start)};
    if (*at_ == '"' && decoded_.text().empty()) return take(JsonToken::kString, 1);
    decoded_.append(string_);
    if (*at_ == '\0') return refuse("unexpected end of string");
    if (*at_ == '"') {
      string_ = decoded_.text();
      return take(JsonToken::kString, 1);
    }
    if (const char* const error = take_escaped(); error != nullptr) return refuse(error);
  }
}

// Returns what is wrong, or null.
const char* JsonTokenizer::take_escaped() {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kMeant = "\"\\/\b\f\n\r\t";
  if (at_[1] == 'u') return take_code_point() ? nullptr : "invalid unicode escape code";
  const std::size_t letter = kLetters.find(at_[1]);
  if (letter == std::string_view::npos) return "invalid escape code";
  decoded_.append(kMeant.substr(letter, 1));
  at_ += 2;
  return nullptr;
}

// Of the form \uXXXX, or two of them for a code point above 0xffff.
bool JsonTokenizer::take_code_point() {
  int code = code_unit_at(at_ + 2);
  if (code < 0) return false;
  std::size_t size = 6;
  if (code >= 0xd800 && code <= 0xdfff) {
    if (code >= 0xdc00 || at_[6] != '\\' || at_[7] != 'u') return false;
    const int low = code_unit_at(at_ + 8);
    if (low < 0xdc00 || low > 0xdfff) return false;
    code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    size = 12;
  }
  decoded_.append(encode_utf8(static_cast<char32_t>(code)).view());
  at_ += size;
  return true;
}

}  // namespace ringhold::lua
