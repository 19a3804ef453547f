// Converts values of any type to a sequence of items, and back. Backups store values this way.
//
// A string or a document is one item; of the others see backup_records.h. Large values have an ItemReader
// instead. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "dataserver/store/store.h"

namespace ringhold {

// A score, as backups have it: the 8 bytes of an IEEE 754 double, little-endian.
struct ScoreItem {
  char bytes[8];
  std::string_view view() const { return {bytes, sizeof bytes}; }
};
ScoreItem score_item(double score);

// The number of fields, members or entries, as clients count them.
std::size_t count_members(ValueType type, const std::vector<std::string>& items);

// For can_hold(). The needs of a store cover all its values, and may include values that were deleted.
ValueNeeds needs_of(ItemForm form, std::span<const std::string_view> items);
ValueNeeds needs_of(const Entry& entry);
ValueNeeds needs_of(const Store& store);

using VisitItem = std::function<void(std::string_view)>;

// Visits all items of the value, but for fields that are due at `now`.
void visit_items(const Entry& entry, const VisitItem& visit, UnixMs now = 0);

// What becomes of a member that a set has twice (store/types/set/repeated_members.h).
enum class Repeats : std::uint8_t {
  kByLevel,  // it is kept once; twice in a store of an earlier level
  kRefuse,
};

// Adds items to the value of a key, which has this type or does not exist; for a string, appends bytes.
// Errors: a score that is not a number, a field without a value, a field or a scored member twice.
Result<void> add_items(Store& store, ItemForm form, std::string_view key,
                       const std::vector<std::string>& items, UnixMs now,
                       Repeats repeats = Repeats::kByLevel);

}  // namespace ringhold
