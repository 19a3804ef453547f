// JsonFlavour: identifies the JSON module that executed a source's commands. The modules differ in what some
// commands do.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::transfer {

// The Redis flavours are listed in release order.
enum class JsonFlavour : std::uint8_t {
  kValkey,
  kRedisStack,
  kRedis8,     // Deletes a key whose document has become empty.
  kRedis84,    // Redis 8.4 to 8.8. Like kRedis8, but also packs arrays of numbers.
  kLaterRedis  // Newer than Redis 8.8. How it evaluates paths is unknown.
};

// Returns the flavour for the versions that INFO or an RDB file reports. Pass an empty string for a version
// that is not reported.
inline JsonFlavour json_flavour_of(std::string_view redis_version, std::string_view valkey_version) {
  if (!valkey_version.empty()) return JsonFlavour::kValkey;
  const auto first_number = [](std::string_view text) {
    return parse_uint64(text.substr(0, text.find('.'))).value_or(0);
  };
  const std::uint64_t major = first_number(redis_version);
  const std::uint64_t minor = first_number(redis_version.substr(redis_version.find('.') + 1));
  if (major < 8) return JsonFlavour::kRedisStack;
  if (major > 8 || minor > 8) return JsonFlavour::kLaterRedis;
  return minor <= 2 ? JsonFlavour::kRedis8 : JsonFlavour::kRedis84;
}

}  // namespace ringhold::transfer
