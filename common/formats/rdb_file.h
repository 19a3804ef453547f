// Reads an RDB file as a stream.
//
//   | REDIS0010 or VALKEY080 | opcodes, and keys: type byte, name, value | 255 | CRC-64, from version 5 on |
//
// A value is read by its type byte, in the dialect of the header, whatever the version is. An unknown type
// ends the reading, since values have no length.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/result.h"
#include "common/formats/rdb_value.h"

namespace ringhold::rdb {

struct Key {
  std::uint32_t database = 0;  // below 2^31
  std::string_view name;       // valid until end_key()
  Type type = Type::kString;
  std::optional<std::int64_t> deadline;  // ms since 1970
  std::uint64_t idle_s = 0;
};

// Gets each value between begin_key() and end_key(). False stops the reading.
class FileVisitor : public ValueVisitor {
 public:
  virtual void begin_key(const Key& key) = 0;
  virtual bool end_key() = 0;
  virtual bool library(std::string_view code) = 0;
  // An auxiliary field, such as redis-ver.
  virtual void field(std::string_view name, std::string_view value) = 0;
  // Something that is no key was skipped. `what` is its name, as the subject of a sentence in the singular.
  virtual void skipped(std::string_view what) = 0;
};

// Returns the checksum of the bytes before the file's own, and leaves the input behind the file. A damaged
// byte may be noticed only by that checksum, when the visitor has had everything.
Result<std::uint64_t> read_file(Input& in, FileVisitor& visitor);

}  // namespace ringhold::rdb
