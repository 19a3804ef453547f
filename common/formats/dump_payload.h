// The payload of DUMP and RESTORE: a value as Redis 7.0 has it in its RDB files, which tools and other
// servers understand, too.
//
//   | form, 1 byte | value | version, 2 bytes | CRC-64, 8 bytes |
//
// Streams are known, but not read.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::dumps {

// The numbers are those of the forms in which these types are written.
enum class Type : std::uint8_t { kString = 0, kList = 1, kSet = 2, kHash = 4, kZset = 5, kStream = 19 };

// One element of a collection; `value` is used by hashes, `score` by sorted sets.
struct Item {
  std::string_view name;
  std::string_view value = {};
  double score = 0;
};

// Reads a payload, which may come from anywhere.
class Reader {
 public:
  // Items that have more bytes, once they are unpacked, count as a mistake.
  Reader(std::string_view payload, std::uint64_t item_bytes_max)
      : payload_(payload), item_bytes_max_(item_bytes_max) {}

  // Whether the checksum is right, and the version known.
  bool is_intact() const;
  // None: the form is unknown.
  std::optional<Type> type() const;
  // Gives all items to `visit`, in order; a string is one. Their bytes are valid during the visit only.
  // False: they are not well-formed; `visit` has been given those before the mistake. Precondition: type(),
  // and that it is no stream.
  using Visit = std::function<void(const Item& item)>;
  bool read(const Visit& visit) const;

 private:
  std::string_view payload_;
  std::uint64_t item_bytes_max_;
};

// Writes a payload: its items after begin(), in order.
class Writer {
 public:
  // A string is its only item. Precondition: the type is no stream.
  void begin(Type type, std::size_t items);
  void text(std::string_view text);
  void score(double score);
  void library(std::string_view code);
  std::string finish() &&;

 private:
  void length(std::uint64_t length);
  void number(std::uint64_t value, unsigned bytes);

  std::string out_;
};

// FUNCTION DUMP has the code of libraries instead of a value.
std::string write_libraries(std::span<const std::string_view> codes);
// An error has Redis's text.
Result<std::vector<std::string>> read_libraries(std::string_view payload);

}  // namespace ringhold::dumps
