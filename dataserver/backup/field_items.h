// The items of a hash whose fields may expire (ItemForm::has_field_deadlines). As for any hash, the items are
// pairs of a field and a value, but each field's name is followed by its expiry time:
//
//   field   name | i64 deadline, ms, little-endian (-1: none)
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct FieldItem {
  static constexpr std::size_t kDeadlineBytes = 8;
  std::string_view name;
  UnixMs deadline = kNoDeadline;
};

std::string encode_field_item(const FieldItem& field);
// Returns nullopt if the item is too short, or if its expiry time is out of range.
std::optional<FieldItem> decode_field_item(std::string_view item);

// Converts an expiry time to a clock that is `later` ms ahead. kNoDeadline stays unchanged.
UnixMs shifted_field_deadline(UnixMs deadline, UnixMs later);
// Applies shifted_field_deadline() to all fields. Malformed items stay unchanged.
void shift_field_deadlines(std::vector<std::string>& items, UnixMs later);

// Like add_items(), for a hash with expiring fields. Expired fields are added, too. Precondition: the number
// of items is even.
Result<void> add_timed_fields(Store& store, std::string_view key, const std::vector<std::string>& items,
                              UnixMs now);

}  // namespace ringhold
