// The values of the parameters of CONFIG SET that belong to the cluster.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace ringhold {

// By the parameter's name in Redis 7. A value has one spelling, and no white space.
using SettingValues = std::map<std::string, std::string, std::less<>>;

inline constexpr const char* kMaxMemorySetting = "maxmemory";
inline constexpr const char* kEvictionSetting = "maxmemory-policy";
// The value that returns a parameter to the server's flag, or to its default.
inline constexpr std::string_view kDefaultSetting = "default";

// Only these settings may differ between shards.
constexpr bool is_memory_setting(std::string_view name) {
  return name == kMaxMemorySetting || name == kEvictionSetting;
}

// Returns null if the parameter has no value, or kDefaultSetting.
inline const std::string* find_setting(const SettingValues& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() || found->second == kDefaultSetting ? nullptr : &found->second;
}

}  // namespace ringhold
