// The items of a hash whose fields may have deadlines (ItemForm::has_field_deadlines). They are pairs, as
// those of any hash, but each field's name is followed by its deadline. Pure.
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
// Nullopt if it is too short, or its deadline is out of range.
std::optional<FieldItem> decode_field_item(std::string_view item);

// A deadline, or kNoDeadline, on a clock that is `later` ms ahead.
UnixMs shifted_field_deadline(UnixMs deadline, UnixMs later);
// Malformed items stay as they are.
void shift_field_deadlines(std::vector<std::string>& items, UnixMs later);

// See add_items. Fields that are due are added, too. Precondition: the items are pairs.
Result<void> add_timed_fields(Store& store, std::string_view key, const std::vector<std::string>& items,
                              UnixMs now);

}  // namespace ringhold
