// Whose JSON module has executed the commands of a source. The same command does not do the same in all.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::transfer {

// Ringhold's commands are those of Redis Stack.
enum class JsonFlavour : std::uint8_t { kRedisStack, kRedis8, kValkey };

// By the versions in INFO or in an RDB file; one that is absent is empty.
inline JsonFlavour json_flavour_of(std::string_view redis_version, std::string_view valkey_version) {
  if (!valkey_version.empty()) return JsonFlavour::kValkey;
  const bool is_newer = parse_uint64(redis_version.substr(0, redis_version.find('.'))).value_or(0) >= 8;
  return is_newer ? JsonFlavour::kRedis8 : JsonFlavour::kRedisStack;
}

}  // namespace ringhold::transfer
