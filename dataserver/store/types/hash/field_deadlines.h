// FieldDeadlines: a view of the deadlines of a hash's fields, valid until the store changes.
//
// A packed hash has them behind its items, 8 bytes for each field, in the fields' order. A large one has a
// SortedSet of the fields that have one. A deadline is kNoDeadline, or from 1 to limits::kFieldDeadlineMax.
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

  // Precondition: the field exists.
  UnixMs of(std::string_view field) const;
  // The earliest deadline that is later than `time`, or kNoDeadline.
  UnixMs first_after(UnixMs time) const;
  UnixMs first() const { return first_after(0); }
  // kNoDeadline if some field has none.
  UnixMs last() const;
  std::size_t count_due(UnixMs now) const;
  std::vector<std::string> due_fields(UnixMs now, std::size_t count_max) const;

  using Visit = std::function<void(std::string_view field, std::string_view value, UnixMs deadline)>;
  // Visits all fields, also those that have no deadline or are due.
  void for_each(const Visit& visit) const;
  // Visits the fields that are not due, those of a large hash in any order. Many due ones do not slow it
  // down.
  void for_each_live(UnixMs now, const Visit& visit) const;

  // Where the field's deadline is in the payload. Precondition: the hash is packed, and the field exists.
  std::size_t offset_of(std::string_view field) const;

 private:
  UnixMs at(std::size_t offset) const;

  const Entry& entry_;
  const SortedSet* large_ = nullptr;
  std::string_view payload_;  // if it is packed
  std::size_t begin_ = 0;     // of the deadlines in the payload
};

// The earliest deadline of any key, or of one of its fields; kNoDeadline if there is none.
inline UnixMs first_deadline(const Entry& entry) {
  return earlier_deadline(entry.deadline(),
                          entry.has_field_deadlines() ? FieldDeadlines(entry).first() : kNoDeadline);
}

}  // namespace ringhold
