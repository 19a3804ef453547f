// ValueDigest: a number that is the same for equal values, wherever they are stored. It is made from a
// value's items (backup/value_items.h). Pure.
//
// It leaves out what differs between a Redis and its replicas: of a HyperLogLog the encoding and the cached
// count; of a stream the times, the counters, consumers without pending entries, and producers; of a
// document the order of its members, which Redis changes when it deletes one.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "dataserver/store/entry.h"

namespace ringhold {

class ValueDigest {
 public:
  // Fields that are due at `now` do not count.
  explicit ValueDigest(ItemForm form, UnixMs now = 0)
      : type_(form.type), has_field_deadlines_(form.has_field_deadlines), now_(now) {}
  static ValueDigest of(const Entry& entry, UnixMs now);

  // Precondition: a string comes as one item.
  void add(std::string_view item);
  std::uint64_t value() const;
  // Whether it is a hash whose fields are all due.
  bool has_expired() const { return has_field_deadlines_ && items_ == 2 * due_fields_; }

 private:
  void add_stream_item(std::string_view bytes);

  ValueType type_;
  bool has_field_deadlines_;
  UnixMs now_;
  UnixMs deadline_ = kNoDeadline;  // of the field before
  std::uint64_t due_fields_ = 0;
  std::uint64_t items_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t before_ = 0;                          // of the field or member before; of a stream's group
  std::map<std::uint32_t, std::uint64_t> consumers_;  // of that group, by number
};

}  // namespace ringhold
