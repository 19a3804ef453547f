// The payload of DUMP and RESTORE: a value as RDB files have it, which tools and other servers understand,
// too.
//
//   | type byte | value | version, 2 bytes | CRC-64, 8 bytes |
//
// The version only tells the dialect of the type byte.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/formats/rdb_value.h"
#include "common/formats/rdb_writer.h"

namespace ringhold::dumps {

using rdb::Item;
using rdb::Scope;
using rdb::Type;

// Reads a payload, which may come from anywhere.
class Reader {
 public:
  Reader(std::string_view payload, const rdb::ReadOptions& options) : payload_(payload), options_(options) {}

  // Whether the checksum is right, and the version within the scope.
  bool is_intact() const;
  // Whether its version is far beyond those that Redis and Valkey write.
  bool has_odd_version() const;
  // Nullopt if the type byte is unknown, or not within the scope.
  std::optional<Type> type() const;
  // An error has offset and cause; the visitor has had what came before the mistake.
  Result<void> read(rdb::ValueVisitor& visitor) const;

 private:
  std::string_view body() const;
  std::optional<rdb::Form> read_form(rdb::Input& in) const;

  std::string_view payload_;
  rdb::ReadOptions options_;
};

// Writes a payload: its items after begin(), in order.
class Writer : public rdb::Writer {
 public:
  // A string is its only item. A stream has none: a StreamWriter follows.
  void begin(Type value_type, std::size_t items);
  std::string finish() &&;
};

// FUNCTION DUMP has the code of libraries instead of a value.
std::string write_libraries(std::span<const std::string_view> codes);
// An error has Redis's text.
Result<std::vector<std::string>> read_libraries(std::string_view payload, Scope scope = Scope::kAll);

}  // namespace ringhold::dumps
