// How an argument is quoted in an error reply.
#pragma once

#include <string_view>

namespace ringhold {

// Redis prints arguments as C strings, which end at the first NUL byte.
inline std::string_view until_nul(std::string_view argument) {
  return argument.substr(0, argument.find('\0'));
}

}  // namespace ringhold
