// The errors that parsers of arguments share with handlers, and how an argument is quoted in an error.
#pragma once

#include <string_view>

namespace ringhold {

namespace errors {

inline constexpr const char* kSyntax = "ERR syntax error";
inline constexpr const char* kNotInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotFloat = "ERR value is not a valid float";
inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr const char* kStreamId = "ERR Invalid stream ID specified as stream command argument";
inline constexpr const char* kBitOffset = "ERR bit offset is not an integer or out of range";

}  // namespace errors

// Redis prints arguments as C strings, which end at the first NUL byte.
inline std::string_view until_nul(std::string_view argument) {
  return argument.substr(0, argument.find('\0'));
}

}  // namespace ringhold
