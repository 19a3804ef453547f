// ValueDigest: a number that is the same for equal values, wherever they are stored. It is made from a
// value's items (backup/value_items.h). Pure.
//
// It leaves out what differs between a Redis and its replicas: of a HyperLogLog the encoding and the cached
// count; of a stream the times, the counters, and consumers without pending entries.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "dataserver/store/value_type.h"

namespace ringhold {

class ValueDigest {
 public:
  explicit ValueDigest(ValueType type) : type_(type) {}

  // Precondition: a string comes as one item.
  void add(std::string_view item);
  std::uint64_t value() const;

 private:
  void add_stream_item(std::string_view bytes);

  ValueType type_;
  std::uint64_t items_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t before_ = 0;                          // of the field or member before; of a stream's group
  std::map<std::uint32_t, std::uint64_t> consumers_;  // of that group, by number
};

}  // namespace ringhold
