// Reads an RDB file as a stream.
//
//   | REDIS0010 or VALKEY080 | opcodes, and keys: type byte, name, value | 255 | CRC-64, from version 5 on |
//
// A value is read according to its type byte and the dialect that the header names, regardless of the
// version. An unknown type is a fatal error, because values have no length by which they could be skipped.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/result.h"
#include "common/formats/rdb_value.h"

namespace ringhold::rdb {

struct Key {
  std::uint32_t database = 0;  // Always below 2^31.
  std::string_view name;       // Valid until end_key().
  Type type = Type::kString;
  std::optional<std::int64_t> deadline;  // The expiry, in milliseconds since 1970.
  std::uint64_t idle_s = 0;
};

// Receives the content of a file. Each value arrives between begin_key() and end_key(). Returning false from
// any function stops the reading.
class FileVisitor : public ValueVisitor {
 public:
  virtual void begin_key(const Key& key) = 0;
  virtual bool end_key() = 0;
  virtual bool library(std::string_view code) = 0;
  // Called for an auxiliary field, such as redis-ver.
  virtual void field(std::string_view name, std::string_view value) = 0;
  // Called when something other than a key was skipped. `what` is a singular noun phrase that describes it.
  virtual void skipped(std::string_view what) = 0;
};

// Reads a whole file, and leaves `in` just after it. Returns the checksum of the bytes that precede the
// stored checksum. Damage may be detected only by that checksum, after the visitor has received everything.
Result<std::uint64_t> read_file(Input& in, FileVisitor& visitor);

}  // namespace ringhold::rdb
