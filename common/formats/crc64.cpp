#include "common/formats/crc64.h"

#include <array>
#include <bit>
#include <cstring>

namespace ringhold::rdb {

namespace {

// Tables for the slicing-by-8 algorithm. Table N gives the contribution of a byte that is followed by N more
// bytes.
constexpr auto kCrcTables = [] {
  constexpr std::uint64_t kPolynomial = 0x95AC9329AC4BC9B5U;  // In reversed bit order.
  std::array<std::array<std::uint64_t, 256>, 8> tables{};
  for (std::uint64_t i = 0; i < 256; ++i) {
    std::uint64_t rest = i;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) rest = rest >> 1U ^ ((rest & 1U) != 0 ? kPolynomial : 0);
      table[i] = rest;
    }
  }
  return tables;
}();

}  // namespace

std::uint64_t crc64(std::string_view bytes, std::uint64_t crc) {
  const auto& t = kCrcTables;
  for (; bytes.size() >= sizeof crc; bytes.remove_prefix(sizeof crc)) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof word);
    if constexpr (std::endian::native == std::endian::big) word = std::byteswap(word);
    word ^= crc;
    crc = t[7][word & 0xFFU] ^ t[6][word >> 8U & 0xFFU] ^ t[5][word >> 16U & 0xFFU] ^
          t[4][word >> 24U & 0xFFU] ^ t[3][word >> 32U & 0xFFU] ^ t[2][word >> 40U & 0xFFU] ^
          t[1][word >> 48U & 0xFFU] ^ t[0][word >> 56U];
  }
  for (const char byte : bytes) crc = t[0][(crc ^ static_cast<unsigned char>(byte)) & 0xFFU] ^ crc >> 8U;
  return crc;
}

}  // namespace ringhold::rdb
