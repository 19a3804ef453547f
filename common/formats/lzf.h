// A decompressor for LZF, with which Redis compresses strings. LZF data consists of literal runs and of
// back-references to earlier output.
//
// liblzf is not used, because it only decompresses whole strings, into a buffer of the size that the input
// claims.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace ringhold::rdb {

// The maximum distance of a back-reference.
inline constexpr std::size_t kLzfWindowBytes = 8192;
// The size of the longest literal run, including its control byte.
inline constexpr std::size_t kLzfStepBytesMax = 33;

// The conditions under which unpack_lzf() stops, so that a string can be decompressed in pieces.
struct LzfStop {
  std::size_t packed_left = 0;  // Stop when at most this many input bytes are left.
  std::size_t out_above = 0;    // Stop when the output is longer than this.
};

// Consumes `packed` and appends the result to `out`. `out` must contain the previous output, or at least its
// last kLzfWindowBytes. Returns false if the input is malformed.
bool unpack_lzf(std::string_view& packed, std::string& out, LzfStop stop);

}  // namespace ringhold::rdb
