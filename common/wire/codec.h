// The byte-level codec of the peer protocol: little-endian numbers, LEB128 varints, length-prefixed bytes.
//
// Hot frames are coded with this; rare structured values (a topology) use cereal behind a checksum.
// Single bytes are always inlined: in a large batch, GCC reaches its limit of growth before it comes to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/ids.h"

namespace ringhold {

inline constexpr std::size_t kVarintBytesMax = 10;

// These three work in place. Precondition: there are enough bytes.
template <typename T>
[[gnu::always_inline]] inline void store_fixed(char* at, T value) {
#pragma GCC unroll 8
  for (std::size_t i = 0; i < sizeof(T); ++i) at[i] = static_cast<char>(value >> (8 * i));
}
template <typename T>
[[gnu::always_inline]] inline T load_fixed(std::string_view bytes, std::size_t offset = 0) {
  const char* at = bytes.data() + offset;
  std::uint64_t value = 0;
#pragma GCC unroll 8
  for (std::size_t i = 0; i < sizeof(T); ++i)
    value |= std::uint64_t{static_cast<unsigned char>(at[i])} << (8 * i);
  return static_cast<T>(value);
}
// Returns the varint's end.
[[gnu::always_inline]] inline char* store_varint(char* at, std::uint64_t value) {
  for (; value >= 0x80U; value >>= 7U) *at++ = static_cast<char>(value | 0x80U);
  *at++ = static_cast<char>(value);
  return at;
}

// Appends to a buffer. Never fails.
class WireWriter {
 public:
  explicit WireWriter(ByteBuffer& out) : out_(&out) {}

  void u8(std::uint8_t value) { out_->push_back(static_cast<char>(value)); }
  void u32(std::uint32_t value);  // fixed four bytes
  void u64(std::uint64_t value);  // fixed eight bytes
  [[gnu::always_inline]] void varint(std::uint64_t value) {
    if (value < 0x80U) {
      u8(static_cast<std::uint8_t>(value));
    } else {
      long_varint(value);
    }
  }
  void bytes(std::string_view value);  // varint length, then the bytes
  void id(const Id128& value);

 private:
  void long_varint(std::uint64_t value);

  ByteBuffer* out_;
};

// Reads from a view. The first invalid value clears ok(); from then on every read returns zero or an empty
// view, so callers check once at the end. Lengths are checked against the available bytes.
class WireReader {
 public:
  explicit WireReader(std::string_view in) : in_(in) {}

  [[gnu::always_inline]] std::uint8_t u8() { return fixed<std::uint8_t>(); }
  std::uint32_t u32() { return fixed<std::uint32_t>(); }
  std::uint64_t u64() { return fixed<std::uint64_t>(); }
  [[gnu::always_inline]] std::uint64_t varint() {
    return !in_.empty() && static_cast<unsigned char>(in_.front()) < 0x80U ? u8() : long_varint();
  }
  std::string_view bytes() { return take(varint()); }
  std::string_view raw(std::size_t count) { return take(count); }
  Id128 id();

  bool ok() const { return ok_; }
  std::size_t left() const { return in_.size(); }
  // Whether all reads succeeded and no bytes are left.
  bool done() const { return ok_ && in_.empty(); }
  // Everything that has not been read.
  std::string_view rest() const { return in_; }

 private:
  [[gnu::always_inline]] std::string_view take(std::uint64_t n) {
    if (n > in_.size()) [[unlikely]] {
      fail();
      return {};
    }
    const std::string_view taken(in_.data(), static_cast<std::size_t>(n));
    in_.remove_prefix(taken.size());
    return taken;
  }
  template <typename T>
  [[gnu::always_inline]] T fixed() {
    const std::string_view bytes = take(sizeof(T));
    return bytes.empty() ? T{0} : load_fixed<T>(bytes);
  }
  std::uint64_t long_varint();
  void fail() {
    ok_ = false;
    in_ = {};
  }

  std::string_view in_;  // empty after a failure
  bool ok_ = true;
};

}  // namespace ringhold
