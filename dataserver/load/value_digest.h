// ValueDigest computes a number that is the same for equal values, wherever they are stored. It is computed
// from the value's items (backup/value_items.h).
//
// The digest ignores details that can differ between a Redis server and its replicas:
// - the encoding and the cached count of a HyperLogLog;
// - the times, counters and producers of a stream, and its consumers without pending entries;
// - the order of the fields in a JSON document, which Redis changes when it deletes a field.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

class ValueDigest {
 public:
  // Hash fields that have expired at `now` are ignored.
  explicit ValueDigest(ItemForm form, UnixMs now = 0)
      : type_(form.type), has_field_deadlines_(form.has_field_deadlines), now_(now) {}
  static ValueDigest of(const Entry& entry, UnixMs now);

  // Precondition: a string is added as a single item.
  void add(std::string_view item);
  std::uint64_t value() const;
  // Returns true if the value is a hash whose fields have all expired.
  bool has_expired() const { return has_field_deadlines_ && item_count_ == 2 * expired_fields_; }

 private:
  void add_stream_item(std::string_view bytes);

  ValueType type_;
  bool has_field_deadlines_;
  UnixMs now_;
  UnixMs deadline_ = kNoDeadline;  // The expiry time of the last field that was added.
  std::uint64_t expired_fields_ = 0;
  std::uint64_t item_count_ = 0;
  std::uint64_t checksum_sum_ = 0;
  // The checksum of the last field, member or stream group that was added.
  std::uint64_t previous_checksum_ = 0;
  // The checksums of the consumers of the last stream group, by consumer number.
  std::map<std::uint32_t, std::uint64_t> consumer_checksums_;
};

}  // namespace ringhold
