// The payload of DUMP and RESTORE. It holds a value in RDB encoding, so other servers and tools can read it.
//
//   | type byte | value | version, 2 bytes | CRC-64, 8 bytes |
//
// The version is used only to decide whether the type byte has Redis's or Valkey's meaning.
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

// Reads a payload, which may be untrusted.
class Reader {
 public:
  Reader(std::string_view payload, const rdb::ReadOptions& options) : payload_(payload), options_(options) {}

  // Returns true if the checksum is correct and the version is within the Scope of the options.
  bool is_intact() const;
  // Returns true if the version is far higher than any that Redis or Valkey writes.
  bool has_implausible_version() const;
  // Returns nullopt if the type byte is unknown or outside the Scope of the options.
  std::optional<Type> type() const;
  // Passes the value to `visitor`. An error states the offset and the cause. The visitor has then already
  // received everything before the error.
  Result<void> read(rdb::ValueVisitor& visitor) const;

 private:
  std::string_view body() const;
  std::optional<rdb::Form> read_form(rdb::Input& in) const;

  std::string_view payload_;
  rdb::ReadOptions options_;
};

// Writes a payload. Call begin(), write the items in order, and call finish().
class Writer : public rdb::Writer {
 public:
  // A string has exactly one item. For a stream, `items` is ignored, and a StreamWriter writes the content.
  void begin(Type value_type, std::size_t items);
  std::string finish() &&;
};

// Returns the payload of FUNCTION DUMP, which holds the code of libraries instead of a value.
std::string write_libraries(std::span<const std::string_view> codes);
// Parses a payload of FUNCTION DUMP. Errors use the same wording as Redis.
Result<std::vector<std::string>> read_libraries(std::string_view payload, Scope scope = Scope::kAll);

}  // namespace ringhold::dumps
