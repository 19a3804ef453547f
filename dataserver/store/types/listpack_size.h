// The bytes that data takes in one of Redis's listpacks. Ringhold stores no listpacks, but some of Redis's results
// depend on their sizes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::listpack {

// The size, the count and the end marker.
inline constexpr std::size_t kFrameBytes = 7;

constexpr std::size_t item_bytes(std::int64_t number) {
  const std::int64_t magnitude = number < 0 ? ~number : number;
  if (number >= 0 && number < 128) return 2;
  if (magnitude < 1 << 12) return 3;
  if (magnitude < 1 << 15) return 4;
  if (magnitude < 1 << 23) return 5;
  return magnitude <= INT32_MAX ? 6 : 10;
}

// An item has a head, and ends with its own length in groups of 7 bits.
inline std::size_t item_bytes(std::string_view text) {
  constexpr std::size_t kIntegerBytesMax = 20;
  if (const auto number = text.size() <= kIntegerBytesMax ? parse_int64(text) : std::nullopt)
    return item_bytes(*number);
  const std::size_t length = text.size() + (text.size() < 64 ? 1 : text.size() < 4096 ? 2 : 5);
  std::size_t bytes = length;
  for (std::size_t left = length; left > 0; left >>= 7U) ++bytes;
  return bytes;
}

}  // namespace ringhold::listpack
