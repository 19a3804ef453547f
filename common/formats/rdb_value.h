// Reads one value of an RDB file or a DUMP payload, in any of its forms, and gives it to a visitor in pieces.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/command/foreign_types.h"
#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"
#include "common/formats/rdb_stream.h"

namespace ringhold::rdb {

// One element of a collection; `value` is used by hashes, `score` by sorted sets.
struct Item {
  std::string_view name;
  std::string_view value = {};
  double score = 0;
  // True if the hash is stored in a form that allows fields to expire.
  bool may_expire = false;
  // The field's expiry in milliseconds, or -1 if it has none. It is clamped to the range from 1 to
  // limits::kFieldDeadlineMax.
  std::int64_t deadline = -1;
};

// The reason why Ringhold cannot store a value.
enum class UnsupportedReason : std::uint8_t { kOtherType, kTooLarge, kNotExact };

// Receives a value. Depending on its type, a value causes calls of string_piece(), item(), stream() or
// document(). An empty collection causes no call. Views are valid only during the call. Returning false stops
// the reading, and makes the Input fail.
class ValueVisitor {
 public:
  virtual ~ValueVisitor() = default;
  virtual bool string_piece(std::string_view piece, bool is_last) = 0;
  virtual bool item(const Item& item) = 0;
  virtual bool stream(const Stream& stream) = 0;
  virtual bool document(std::string_view canonical_text) = 0;
  // Called before document() if the source saved a text that differs from the canonical text.
  virtual void original_document(std::string_view /*text*/) {}
  // Called when the value was skipped because Ringhold cannot store it. `detail` is a clause such as "the
  // stream is too large".
  virtual bool unsupported_value(UnsupportedReason reason, std::string_view detail) = 0;
  // Called when the value was skipped because it has a Redis type that Ringhold lacks.
  virtual bool foreign(const ForeignType& type) {
    return unsupported_value(UnsupportedReason::kOtherType, type.unsupported_reason());
  }
  // Called when reading a DUMP payload failed because it exceeded ReadOptions::memory_bytes_max.
  virtual void out_of_memory() {}
};

// Reads one value. After an error, the visitor has already received everything before the error.
void read_value(Input& in, Form form, ValueVisitor& visitor);

// Makes the input fail if a visitor has returned false.
inline void stop_unless(bool goes_on, Input& in) {
  if (!goes_on) in.fail("the reading was stopped");
}

}  // namespace ringhold::rdb
