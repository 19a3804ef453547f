// FieldDeadlines is a view of the expiry times of a hash's fields. It is valid until the store changes.
//
// A packed hash stores the times after its items, in the order of the fields, with 8 bytes for each field. A
// large hash has a SortedSet of the fields that expire. A time is either kNoDeadline, or between 1 and
// limits::kFieldDeadlineMax.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

class SortedSet;

class FieldDeadlines {
 public:
  // Precondition: entry.has_field_deadlines()
  explicit FieldDeadlines(const Entry& entry);

  // Returns the field's expiry time, or kNoDeadline. Precondition: the field exists.
  UnixMs of(std::string_view field) const;
  // Returns the earliest expiry time after `time`, or kNoDeadline.
  UnixMs first_after(UnixMs time) const;
  UnixMs first() const { return first_after(0); }
  // Returns the latest expiry time, or kNoDeadline if some field never expires.
  UnixMs last() const;
  std::size_t count_due(UnixMs now) const;
  std::vector<std::string> due_fields(UnixMs now, std::size_t count_max) const;

  using Visit = std::function<void(std::string_view field, std::string_view value, UnixMs deadline)>;
  // Visits all fields, including expired fields and fields without an expiry.
  void for_each(const Visit& visit) const;
  // Visits the fields that have not expired. The order is unspecified for a large hash. The call stays fast
  // even if many fields have expired.
  void for_each_live(UnixMs now, const Visit& visit) const;

  // Returns the offset of the field's expiry time in the payload. Precondition: the hash is packed, and the
  // field exists.
  std::size_t offset_of(std::string_view field) const;

 private:
  UnixMs at(std::size_t offset) const;

  const Entry& entry_;
  const SortedSet* large_hash_deadlines_ = nullptr;
  std::string_view payload_;          // Set only if the hash is packed.
  std::size_t deadlines_offset_ = 0;  // The offset of the expiry times in `payload_`.
};

// Returns the earliest expiry time of a key of any type or of one of its fields, or kNoDeadline if there is
// none.
inline UnixMs first_deadline(const Entry& entry) {
  return earlier_deadline(entry.deadline(),
                          entry.has_field_deadlines() ? FieldDeadlines(entry).first() : kNoDeadline);
}

}  // namespace ringhold
