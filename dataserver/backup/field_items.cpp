#include "dataserver/backup/field_items.h"

#include <algorithm>
#include <cstdint>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold {

std::string encode_field_item(const FieldItem& field) {
  std::string item(field.name);
  for (std::size_t i = 0; i < FieldItem::kDeadlineBytes; ++i)
    item += static_cast<char>(static_cast<std::uint64_t>(field.deadline) >> (8 * i));
  return item;
}

std::optional<FieldItem> decode_field_item(std::string_view item) {
  if (item.size() < FieldItem::kDeadlineBytes) return std::nullopt;
  const std::string_view name = item.substr(0, item.size() - FieldItem::kDeadlineBytes);
  const auto deadline = load_fixed<UnixMs>(item, name.size());
  if (deadline != kNoDeadline && (deadline < 1 || deadline > limits::kFieldDeadlineMax)) return std::nullopt;
  return FieldItem{name, deadline};
}

UnixMs shifted_field_deadline(UnixMs deadline, UnixMs later) {
  if (deadline == kNoDeadline || broken("field-deadline-not-shifted")) return deadline;
  if (__builtin_add_overflow(deadline, later, &deadline)) return limits::kFieldDeadlineMax;
  return std::clamp<UnixMs>(deadline, 1, limits::kFieldDeadlineMax);
}

void shift_field_deadlines(std::vector<std::string>& items, UnixMs later) {
  for (std::size_t i = 0; i < items.size() && later != 0; i += 2) {
    if (const std::optional<FieldItem> field = decode_field_item(items[i]))
      items[i] = encode_field_item({field->name, shifted_field_deadline(field->deadline, later)});
  }
}

Result<void> add_timed_fields(Store& store, std::string_view key, const std::vector<std::string>& items,
                              UnixMs now) {
  hashes::HashEditor hash(store, key, now);
  for (std::size_t i = 0; i < items.size(); i += 2) {
    const std::optional<FieldItem> field = decode_field_item(items[i]);
    if (!field) return Error{"a field has an invalid deadline"};
    if (!hash.put(field->name, items[i + 1])) return Error{"a hash has the same field twice"};
    hash.set_deadline(field->name, field->deadline);
  }
  return {};
}

}  // namespace ringhold
