#include "common/base/slot.h"

#include <bit>
#include <cstddef>
#include <cstring>

#ifdef __x86_64__
#include <tmmintrin.h>
#include <wmmintrin.h>
#endif

// The CRC without tables. Bits are coefficients of a polynomial over GF(2), sums are XOR, and the CRC of a
// message M is M·x^16 mod P with P = x^16 + x^12 + x^5 + 1. P has few terms, and squaring over GF(2) only
// doubles exponents, so both steps below are a handful of shifts:
//
// - eight bytes more: P^4 = x^64 + x^48 + x^20 + 1, so a state of 64 bits is reduced modulo P^4 as bits are
//   modulo P. What is congruent modulo P^4 is congruent modulo P.
// - the end: the quotient of division by P = x^16·(1 + s), s = x^-4 + x^-11 + x^-16, is a product with
//   1/(1 + s) = (1 + s)(1 + s^2)(1 + s^4)…, in which every shift is to the right, so that what falls off
//   would never have come back. The remainder is the quotient times P, in its last 16 bits.
//
// This takes less time than a table for each of eight bytes does, and leaves the cache to others.
namespace ringhold {

namespace {

constexpr std::size_t kBlock = sizeof(std::uint64_t);

// (state·x^64 + block) mod P^4
inline std::uint64_t absorb(std::uint64_t state, std::uint64_t block) {
  std::uint64_t quotient = state ^ state >> 16U ^ state >> 44U;
  quotient ^= quotient >> 32U;
  return quotient ^ quotient << 20U ^ quotient << 48U ^ block;
}

// state·x^16 mod P
inline std::uint16_t finish(std::uint64_t state) {
  std::uint64_t quotient = state;
  quotient ^= quotient >> 4U ^ quotient >> 11U ^ quotient >> 16U;  // 1 + s
  quotient ^= quotient >> 8U ^ quotient >> 22U ^ quotient >> 32U;  // 1 + s^2
  quotient ^= quotient >> 16U ^ quotient >> 44U;                   // 1 + s^4
  quotient ^= quotient >> 32U;                                     // 1 + s^8
  return static_cast<std::uint16_t>(quotient ^ quotient << 5U ^ quotient << 12U);
}

// Eight bytes as a number, the first one highest.
std::uint64_t load_block(const char* bytes) {
  std::uint64_t block = 0;
  std::memcpy(&block, bytes, kBlock);
  return std::endian::native == std::endian::little ? std::byteswap(block) : block;
}

// Fewer bytes than that in the same way, with zeros above them.
std::uint64_t load_few(std::string_view bytes) {
  std::uint64_t block = 0;
  for (const char byte : bytes) block = block << 8U | static_cast<unsigned char>(byte);
  return block;
}

// Not zero if one of eight bytes is `byte` (Anderson, "Bit Twiddling Hacks": a word with a zero byte).
std::uint64_t has_byte(std::uint64_t block, char byte) {
  constexpr std::uint64_t kEachByte = 0x0101010101010101U;
  block ^= kEachByte * static_cast<unsigned char>(byte);
  return (block - kEachByte) & ~block & kEachByte << 7U;
}

struct Pass {
  std::uint64_t state = 0;   // of the CRC
  std::uint64_t braces = 0;  // not zero if there is a '{'
};

// The odd bytes come first: zeros in front change no CRC that begins at 0.
inline Pass pass_over(std::string_view bytes) {
  if (bytes.empty()) return {};
  std::size_t at = (bytes.size() - 1) % kBlock + 1;
  std::uint64_t block =
      bytes.size() < kBlock ? load_few(bytes) : load_block(bytes.data()) >> (8 * (kBlock - at));
  Pass pass{.state = block, .braces = has_byte(block, '{')};
  for (; at < bytes.size(); at += kBlock) {
    block = load_block(bytes.data() + at);
    pass.state = absorb(pass.state, block);
    pass.braces |= has_byte(block, '{');
  }
  return pass;
}

Slot slot_of_crc(std::uint16_t crc) {
  return Slot{static_cast<std::uint16_t>(crc % kSlotCount)};
}

#ifdef __x86_64__

// Where the processor multiplies polynomials, it takes 16 bytes at a time, in a third of the instructions.

constexpr std::uint64_t kLowTermsOfP = 0x1021;

struct Division {
  std::uint64_t quotient = 0;  // its last 64 bits
  std::uint64_t remainder = 1;
};

// x^exponent / P
constexpr Division divide_power(unsigned exponent) {
  Division result;
  for (; exponent > 0; --exponent) {
    const std::uint64_t carry = result.remainder >> 15U;
    result.quotient = result.quotient << 1U | carry;
    result.remainder = (result.remainder << 1U & 0xFFFFU) ^ carry * kLowTermsOfP;
  }
  return result;
}

template <unsigned Exponent>
constexpr Division kPower = divide_power(Exponent);

__m128i halves(std::uint64_t high, std::uint64_t low) {
  return _mm_set_epi64x(static_cast<long long>(high), static_cast<long long>(low));
}

__m128i load(const void* bytes) {
  return _mm_loadu_si128(static_cast<const __m128i*>(bytes));
}

// The first `count` of 16 bytes as a number, the first one highest.
[[gnu::target("ssse3")]] __m128i load_first(const char* bytes, std::size_t count) {
  static constexpr std::int8_t kOrder[] = {15, 14, 13, 12, 11, 10, 9,  8,  7,  6,  5,  4,  3,  2,  1,  0,
                                           -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1};
  return _mm_shuffle_epi8(load(bytes), load(kOrder + sizeof(__m128i) - count));
}

// The same where there are only so many, fewer than 16.
__m128i load_short(std::string_view bytes) {
  if (bytes.size() < kBlock) return halves(0, load_few(bytes));
  const std::size_t above = bytes.size() - kBlock;
  const std::uint64_t high = load_block(bytes.data()) >> 8U >> (8 * (kBlock - 1 - above));
  return halves(high, load_block(bytes.data() + above));
}

[[gnu::target("pclmul,ssse3")]] Slot slot_by_products(std::string_view key) {
  constexpr std::size_t kWide = sizeof(__m128i);
  constexpr int kLows = 0x00;
  constexpr int kHighByLow = 0x01;
  constexpr int kHighs = 0x11;

  std::size_t at = (key.size() - 1) % kWide + 1;
  __m128i state = key.size() < kWide ? load_short(key) : load_first(key.data(), at);
  __m128i braces = _mm_cmpeq_epi8(state, _mm_set1_epi8('{'));
  for (; at < key.size(); at += kWide) {
    const __m128i block = load_first(key.data() + at, kWide);
    const __m128i powers = halves(kPower<192>.remainder, kPower<128>.remainder);
    state = _mm_clmulepi64_si128(state, powers, kHighs) ^ _mm_clmulepi64_si128(state, powers, kLows) ^ block;
    braces |= _mm_cmpeq_epi8(block, _mm_set1_epi8('{'));
  }
  if (_mm_movemask_epi8(braces) != 0) [[unlikely]]
    return slot_of_crc(crc16(hash_tag(key)));

  // state·x^16 is folded into the top 80 bits, and divided by Barrett's method: the quotient is a product.
  const __m128i fold = halves(0, kPower<80>.remainder << 48U);
  const __m128i divide = halves(kLowTermsOfP << 48U, kPower<80>.quotient);
  const __m128i dividend = _mm_clmulepi64_si128(state, fold, kHighByLow) ^ _mm_slli_si128(state, 8);
  const __m128i quotient = _mm_clmulepi64_si128(dividend, divide, kHighByLow) ^ dividend;
  const __m128i remainder = _mm_clmulepi64_si128(quotient, divide, kHighs) ^ dividend;
  return slot_of_crc(static_cast<std::uint16_t>(_mm_extract_epi16(remainder, 3)));
}

bool has_products() noexcept {
  __builtin_cpu_init();
  return __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("ssse3");
}

// False until static variables are initialised: the portable code answers meanwhile.
const bool kHasProducts = has_products();

#endif

}  // namespace

std::uint16_t crc16(std::string_view bytes) {
  return finish(pass_over(bytes).state);
}

std::string_view hash_tag(std::string_view key) {
  const std::size_t open = key.find('{');
  if (open == std::string_view::npos) return key;
  const std::size_t close = key.find('}', open + 1);
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

// Every command does this, and most keys have no tag.
[[gnu::noinline]] Slot portable_slot_of(std::string_view key) {
  const Pass pass = pass_over(key);
  if (pass.braces != 0) [[unlikely]]
    return slot_of_crc(crc16(hash_tag(key)));
  return slot_of_crc(finish(pass.state));
}

Slot slot_of(std::string_view key) {
#ifdef __x86_64__
  if (kHasProducts) return slot_by_products(key);
#endif
  return portable_slot_of(key);
}

}  // namespace ringhold
