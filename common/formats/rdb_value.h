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
  // Whether the hash is in a form that allows deadlines. One that is out of range becomes the nearest.
  bool may_expire = false;
  std::int64_t deadline = -1;  // ms, from 1 to limits::kFieldDeadlineMax; -1: none
};

enum class Unfit : std::uint8_t { kOtherType, kTooLarge, kNotExact };

// A value causes calls of only one of these functions, and an empty collection none. Views are valid during
// the call. False stops the reading: the input fails.
class ValueVisitor {
 public:
  virtual ~ValueVisitor() = default;
  virtual bool string_piece(std::string_view piece, bool is_last) = 0;
  virtual bool item(const Item& item) = 0;
  virtual bool stream(const Stream& stream) = 0;
  virtual bool document(std::string_view canonical_text) = 0;
  // Comes before document() if the source has saved another text than the canonical one.
  virtual void original_document(std::string_view /*text*/) {}
  // The value was skipped. `detail` is a clause, such as "the stream is too large".
  virtual bool unfit(Unfit reason, std::string_view detail) = 0;
  virtual bool foreign(const ForeignType& type) { return unfit(Unfit::kOtherType, type.misfit()); }
  // Reading a DUMP payload has failed at ReadOptions::room_bytes.
  virtual void out_of_room() {}
};

// After a mistake, the visitor has had what came before it.
void read_value(Input& in, Form form, ValueVisitor& visitor);

// Makes the input fail if a visitor has returned false.
inline void stop_unless(bool goes_on, Input& in) {
  if (!goes_on) in.fail("the reading was stopped");
}

}  // namespace ringhold::rdb
