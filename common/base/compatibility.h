// The version of Redis that Ringhold is compatible with.
#pragma once

#include <string_view>

namespace ringhold {

// The Redis whose commands these are; client libraries switch features by it.
inline constexpr std::string_view kCompatibleRedisVersion = "7.4.0";
// The module of Redis Stack 7.4 whose commands Ringhold has.
inline constexpr std::string_view kJsonModuleName = "ReJSON";
inline constexpr int kJsonModuleVersion = 20819;
// The number for scripts: one byte for each part.
inline constexpr int kCompatibleRedisVersionNumber = 0x00070400;

}  // namespace ringhold
