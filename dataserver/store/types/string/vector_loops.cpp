#include "dataserver/store/types/string/vector_loops.h"

#ifdef __x86_64__
#include <immintrin.h>
#endif

#include <algorithm>
#include <bit>
#include <cstring>

namespace ringhold {

namespace {

namespace portable_loop {

using hyperloglog::kRegisters;
using hyperloglog::Registers;
using Word = std::uint64_t;
constexpr std::size_t kWordBytes = sizeof(Word);

// Not every x86-64 CPU has POPCNT. So this function counts the bits of all bytes of a word in parallel, and
// accumulates the counts of several words before it adds up the bytes.
std::uint64_t count_ones(std::string_view bytes) {
  constexpr Word kPairs = 0x5555555555555555U;
  constexpr Word kNibbles = 0x3333333333333333U;
  constexpr Word kBytes = 0x0F0F0F0F0F0F0F0FU;
  constexpr Word kEach = 0x0101010101010101U;
  // Each word adds at most 8 to a byte of the sums, so 31 words cannot overflow it.
  constexpr std::size_t kWordsAtOnce = 31;
  std::uint64_t count = 0;
  std::size_t at = 0;
  while (at + kWordBytes <= bytes.size()) {
    const std::size_t words = std::min((bytes.size() - at) / kWordBytes, kWordsAtOnce);
    Word sums = 0;
    for (std::size_t i = 0; i < words; ++i, at += kWordBytes) {
      Word word = 0;
      std::memcpy(&word, bytes.data() + at, kWordBytes);
      word -= (word >> 1U) & kPairs;
      word = (word & kNibbles) + ((word >> 2U) & kNibbles);
      sums += (word + (word >> 4U)) & kBytes;
    }
    constexpr Word kEven = 0x00FF00FF00FF00FFU;
    sums = (sums & kEven) + ((sums >> 8U) & kEven);
    count += (sums * (kEach & kEven)) >> 48U;
  }
  for (; at < bytes.size(); ++at)
    count += static_cast<unsigned>(std::popcount(static_cast<unsigned char>(bytes[at])));
  return count;
}

// Three bytes hold four registers. Compilers turn this loop into NEON instructions.
void merge_registers(const char* packed, Registers& registers) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(packed);
  for (std::size_t i = 0; i < kRegisters; i += 4, bytes += 3) {
    const int values[] = {bytes[0], bytes[0] >> 6 | bytes[1] << 2, bytes[1] >> 4 | bytes[2] << 4,
                          bytes[2] >> 2};
    for (std::size_t j = 0; j < 4; ++j)
      registers[i + j] = std::max(registers[i + j], static_cast<std::uint8_t>(values[j] & 0x3F));
  }
}

// Neighbouring registers are often equal. With separate counters, an increment need not wait for the previous
// one.
VectorLoops::Histogram histogram(const Registers& registers) {
  std::array<VectorLoops::Histogram, 4> parts{};
  for (std::size_t i = 0; i < kRegisters; i += parts.size()) {
    for (std::size_t j = 0; j < parts.size(); ++j) ++parts[j][registers[i + j]];
  }
  for (std::size_t value = 0; value < parts[0].size(); ++value)
    parts[0][value] += parts[1][value] + parts[2][value] + parts[3][value];
  return parts[0];
}

constexpr VectorLoops kLoops{count_ones, merge_registers, histogram};

}  // namespace portable_loop

#ifdef __x86_64__
namespace avx2_loop {

using hyperloglog::kRegisters;
using hyperloglog::Registers;
constexpr std::size_t kWidth = sizeof(__m256i);

[[gnu::target("avx2")]] __m256i load(const void* at) {
  return _mm256_loadu_si256(static_cast<const __m256i_u*>(at));
}

[[gnu::target("avx2")]] unsigned sum_of_bytes(__m256i bytes) {
  const __m256i sums = _mm256_sad_epu8(bytes, _mm256_setzero_si256());
  return static_cast<unsigned>(sums[0] + sums[1] + sums[2] + sums[3]);
}

// Looks up each half of a byte in a table (Mula, Kurz and Lemire, 2018).
[[gnu::target("avx2")]] std::uint64_t count_ones(std::string_view bytes) {
  // Each vector adds at most 8 to a byte of the sums, so 31 vectors cannot overflow it.
  constexpr std::size_t kVectorsAtOnce = 31;
  const __m256i table =
      _mm256_broadcastsi128_si256(_mm_setr_epi8(0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4));
  const __m256i low = _mm256_set1_epi8(0x0F);
  std::uint64_t count = 0;
  while (bytes.size() >= kWidth) {
    const std::size_t end = std::min(bytes.size() / kWidth, kVectorsAtOnce) * kWidth;
    __m256i sums = _mm256_setzero_si256();
    for (std::size_t at = 0; at < end; at += kWidth) {
      const __m256i some = load(bytes.data() + at);
      sums = _mm256_add_epi8(sums, _mm256_shuffle_epi8(table, some & low));
      sums = _mm256_add_epi8(sums, _mm256_shuffle_epi8(table, _mm256_srli_epi16(some, 4) & low));
    }
    count += sum_of_bytes(sums);
    bytes.remove_prefix(end);
  }
  return count + portable_loop::count_ones(bytes);
}

// 24 bytes hold 32 registers. The two loads overlap, so that neither reads beyond these bytes.
[[gnu::target("avx2")]] void merge_registers(const char* packed, Registers& registers) {
  const __m256i spread =
      _mm256_setr_m128i(_mm_setr_epi8(0, 1, 2, -1, 3, 4, 5, -1, 6, 7, 8, -1, 9, 10, 11, -1),
                        _mm_setr_epi8(4, 5, 6, -1, 7, 8, 9, -1, 10, 11, 12, -1, 13, 14, 15, -1));
  for (std::size_t i = 0; i < kRegisters; i += kWidth, packed += 24) {
    const __m256i bytes = _mm256_loadu2_m128i(reinterpret_cast<const __m128i_u*>(packed + 8),
                                              reinterpret_cast<const __m128i_u*>(packed));
    const __m256i fours = _mm256_shuffle_epi8(bytes, spread);
    __m256i values = _mm256_setzero_si256();
    for (int j = 0; j < 4; ++j) values |= _mm256_slli_epi32(fours, 2 * j) & _mm256_set1_epi32(0x3F << 8 * j);
    _mm256_storeu_si256(reinterpret_cast<__m256i_u*>(&registers[i]),
                        _mm256_max_epu8(values, load(&registers[i])));
  }
}

// Registers usually have only a few distinct, low values. So each pass counts four values, until all
// registers have been counted.
[[gnu::target("avx2")]] VectorLoops::Histogram histogram(const Registers& registers) {
  // A counter of one byte cannot overflow within this many vectors.
  constexpr std::size_t kBlockBytes = 128 * kWidth;
  constexpr std::size_t kValues = 4;
  VectorLoops::Histogram counts{};
  for (std::size_t block = 0; block < kRegisters; block += kBlockBytes) {
    for (std::size_t first = 0, left = kBlockBytes; left > 0 && first < counts.size(); first += kValues) {
      __m256i sums[kValues] = {};
      for (std::size_t at = block; at < block + kBlockBytes; at += kWidth) {
        const __m256i some = load(&registers[at]);
        for (std::size_t j = 0; j < kValues; ++j)
          sums[j] = _mm256_sub_epi8(sums[j],
                                    _mm256_cmpeq_epi8(some, _mm256_set1_epi8(static_cast<char>(first + j))));
      }
      for (std::size_t j = 0; j < kValues; ++j) {
        const unsigned found = sum_of_bytes(sums[j]);
        counts[first + j] += found;
        left -= found;
      }
    }
  }
  return counts;
}

constexpr VectorLoops kLoops{count_ones, merge_registers, histogram};

}  // namespace avx2_loop
#endif

}  // namespace

const VectorLoops& portable_loops() {
  return portable_loop::kLoops;
}

const VectorLoops& fastest_loops() {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return avx2_loop::kLoops;
#endif
  return portable_loop::kLoops;
}

}  // namespace ringhold
