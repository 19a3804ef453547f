// StructureScan: finds the brackets and commas outside of strings, 64 bytes at a time. The method is that of
// Langdale and Lemire, "Parsing Gigabytes of JSON per Second" (2019).
#pragma once

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace ringhold::json {

class StructureScan {
 public:
  static constexpr std::size_t kBlockBytes = 64;
  // Each mask has one bit for each byte of a block. The lowest bit is for the first byte.
  struct Marks {
    std::uint64_t opening = 0;
    std::uint64_t closing = 0;
    std::uint64_t commas = 0;
  };

  // Scans the first block of `rest`, which must directly follow the previously scanned block. The very first
  // block must begin outside a string.
  [[gnu::always_inline]] Marks next(std::string_view rest) {
    Block block{};
    if (rest.size() >= kBlockBytes) {
      std::memcpy(block.data(), rest.data(), kBlockBytes);
    } else {
      std::memcpy(block.data(), rest.data(), rest.size());
    }
    const std::uint64_t outside = ~in_strings(find(block, '"') & ~escaped_by(find(block, '\\')));
    constexpr std::uint8_t kBraceBit = '{' ^ '[';
    return {find(block, '{', kBraceBit) & outside, find(block, '}', kBraceBit) & outside,
            find(block, ',') & outside};
  }

 private:
  using Bytes = std::uint8_t __attribute__((vector_size(16)));
  using Block = std::array<char, kBlockBytes>;

  // Marks the bytes that equal `wanted` once the bits of `ignored` are set in them.
  [[gnu::always_inline]] static std::uint64_t find(const Block& block, std::uint8_t wanted,
                                                   std::uint8_t ignored = 0) {
    std::uint64_t marks = 0;
    for (std::size_t at = 0; at < kBlockBytes; at += sizeof(Bytes)) {
      Bytes bytes;
      std::memcpy(&bytes, block.data() + at, sizeof bytes);
      marks |= gather(reinterpret_cast<Bytes>((bytes | ignored) == wanted)) << at;
    }
    return marks;
  }

  // Packs one bit from each byte into a mask. Each byte must be all ones or all zeros.
  static std::uint64_t gather(Bytes bytes) {
#ifdef __SSE2__
    return static_cast<unsigned>(_mm_movemask_epi8(reinterpret_cast<__m128i>(bytes)));
#else
    constexpr std::uint64_t kSumOfBytes = 0x0101010101010101U;
    bytes &= Bytes{1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
    const auto halves = std::bit_cast<std::array<std::uint64_t, 2> >(bytes);
    return halves[0] * kSumOfBytes >> 56U | halves[1] * kSumOfBytes >> 56U << 8U;
#endif
  }

  std::uint64_t escaped_by(std::uint64_t backslashes) {
    std::uint64_t escaped = next_escaped_;
    next_escaped_ = 0;
    for (backslashes &= ~escaped; backslashes != 0;) {
      const std::uint64_t first = backslashes & -backslashes;
      escaped |= first << 1U;
      next_escaped_ = first >> 63U;
      backslashes &= ~(first | escaped);
    }
    return escaped;
  }

  // Marks the bytes that follow an odd number of quotes.
  std::uint64_t in_strings(std::uint64_t quotes) {
    quotes ^= next_in_string_;
    for (unsigned step = 0; step < 6; ++step) quotes ^= quotes << (1U << step);
    next_in_string_ = quotes >> 63U;
    return quotes;
  }

  std::uint64_t next_escaped_ = 0;    // 1 if the next block's first byte is escaped.
  std::uint64_t next_in_string_ = 0;  // 1 if the next block begins within a string.
};

}  // namespace ringhold::json
