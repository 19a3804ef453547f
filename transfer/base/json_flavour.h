// Whose JSON module has executed the commands of a source. The same command does not do the same in all.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::transfer {

// Those of Redis are in the order of their releases.
enum class JsonFlavour : std::uint8_t {
  kValkey,
  kRedisStack,
  kRedis8,     // deletes a key whose document has become empty
  kRedis84,    // also packs arrays of numbers; up to Redis 8.8
  kLaterRedis  // its paths are not known
};

// By the versions in INFO or in an RDB file; one that is absent is empty.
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
