// Reads one value of an RDB file or a DUMP payload, in any of its forms, and gives it to a visitor in pieces.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"
#include "common/formats/rdb_stream.h"

namespace ringhold::rdb {

// A hash in a form that allows deadlines is held until it is known to have none. Redis and Valkey write large
// hashes in such a form only if a field has a deadline, so beyond this size one is assumed.
inline constinit limits::Knob kTimedHashBytesMax = 64 * limits::kMiB;

// One element of a collection; `value` is used by hashes, `score` by sorted sets.
struct Item {
  std::string_view name;
  std::string_view value = {};
  double score = 0;
};

enum class Unfit : std::uint8_t { kFieldDeadlines, kOtherType, kTooLarge };

// A value causes calls of only one of these functions, and an empty collection none. Views are valid during
// the call. False stops the reading: the input fails.
class ValueVisitor {
 public:
  virtual ~ValueVisitor() = default;
  virtual bool string_piece(std::string_view piece, bool is_last) = 0;
  virtual bool item(const Item& item) = 0;
  virtual bool stream(const Stream& stream) = 0;
  // The value was skipped. `detail` is a clause, such as "its fields have deadlines".
  virtual bool unfit(Unfit reason, std::string_view detail) = 0;
};

// After a mistake, the visitor has had what came before it.
void read_value(Input& in, Form form, ValueVisitor& visitor);

// Makes the input fail if a visitor has returned false.
inline void stop_unless(bool goes_on, Input& in) {
  if (!goes_on) in.fail("the reading was stopped");
}

}  // namespace ringhold::rdb
