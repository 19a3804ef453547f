// The client's environment variables.
#pragma once

#include <cstdlib>
#include <string>

namespace ringhold::client {

inline constexpr const char* kPasswordVariable = "RINGHOLD_PASSWORD";

// Returns an empty string if the variable is not set.
inline std::string environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

inline bool is_set_but_empty(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr && *value == '\0';
}

}  // namespace ringhold::client
