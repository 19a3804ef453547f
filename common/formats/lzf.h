// LZF, which Redis compresses strings with: runs of new bytes, and references to earlier ones.
//
// liblzf unpacks only whole strings, into memory of the size that the input claims.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace ringhold::rdb {

// How far a reference may reach back.
inline constexpr std::size_t kLzfWindowBytes = 8192;
// The longest run, with its first byte.
inline constexpr std::size_t kLzfStepBytesMax = 33;

struct LzfStop {
  std::size_t packed_left = 0;  // when no more than this is left
  std::size_t out_above = 0;    // when the output is longer than this
};

// Consumes `packed` and appends to `out`, which has at least the window of what came before. False: it is
// malformed.
bool unpack_lzf(std::string_view& packed, std::string& out, LzfStop stop);

}  // namespace ringhold::rdb
