// HyperLogLogs, in the bytes that Redis keeps them in: so its dumps can be read, and clients that look into
// them find what they know.
//
//   "HYLL" | u8 encoding (0 dense, 1 sparse) | 3 zeros | u64 the last count; its highest bit: that is old
//   dense   16,384 registers of 6 bits, from the lowest bit of each byte on
//   sparse  00nnnnnn            n+1 registers are 0
//           01nnnnnn nnnnnnnn   the same, up to 16,384
//           1vvvvvnn            n+1 registers are v+1
//
// A client can SET any string with such a header, so the contents are validated, never trusted.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::hyperloglog {

inline constexpr std::size_t kRegisters = 16384;
using Registers = std::array<std::uint8_t, kRegisters>;

// By its head and its length.
bool is_one(std::string_view bytes);
bool is_dense(std::string_view bytes);
std::string make_empty();

enum class Outcome : std::uint8_t { kSame, kChanged, kCorrupt };

// What an element is to a HyperLogLog: a register, and what it is at least from then on.
struct Mark {
  std::size_t index = 0;
  std::uint8_t value = 0;
};
Mark mark_of(std::string_view element);

// Precondition: is_one(bytes). A sparse one that gets too long becomes dense.
Outcome raise(std::string& bytes, const Mark& mark);
// Raises each register in turn. Precondition: merge() has accepted `bytes`, and `registers` include its own.
void raise_all(std::string& bytes, const Registers& registers);
// Whether the mark would change a dense HyperLogLog.
bool would_raise(std::string_view bytes, const Mark& mark);
// Raises a dense one in place. True if it has changed.
bool raise_dense(char* bytes, const Mark& mark);
// The last count does not hold any more.
void forget_count(char* bytes);
// False if it is corrupt.
bool make_dense(std::string& bytes);

// Raises `registers` to those of `bytes` where these are higher. False if they are corrupt.
bool merge(std::string_view bytes, Registers& registers);
std::uint64_t count(const Registers& registers);
// Reads the count that is cached in the bytes; false if there is none.
bool last_count(std::string_view bytes, std::uint64_t& count);

// Recent counts, kept apart from the keys because a read must not change them. It compares all bytes, so it
// needs no invalidation and never decides a result.
class CountCache {
 public:
  // Nullopt if they are corrupt. `key` only chooses the place in the cache. Precondition: is_one(bytes).
  std::optional<std::uint64_t> count(std::string_view key, std::string_view bytes);

 private:
  static constexpr std::size_t kPlaces = 64;  // of up to 12 KB each
  struct Counted {
    std::vector<char> bytes;
    std::uint64_t count = 0;
  };
  std::vector<Counted> places_;  // empty until the first count
};

}  // namespace ringhold::hyperloglog
