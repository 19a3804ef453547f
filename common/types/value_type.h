// The types of values, and a table of their properties.
//
// Behaviour that differs between types belongs in switches without a default case, so that the compiler flags
// each switch when a type is added. Simple properties, such as a name, a number or a flag, belong in this
// table.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/old_levels.h"
#include "common/base/release_level.h"

namespace ringhold {

// These values are written to backups, so do not renumber them.
enum class ValueType : std::uint8_t { kString, kList, kSet, kZset, kHash, kStream, kJson };

struct ValueTypeRow {
  std::string_view name;                 // The name in Redis, as TYPE and SCAN use it.
  std::string_view plural;               // The plural name for messages.
  std::string_view length_command = {};  // The command that returns the length, or empty.
  // The release level that added the type. It decides the backup version, and which shards may get a value.
  ReleaseLevel level = kFirstLevel;
  bool is_text = false;    // True if a value is a single byte string rather than a collection.
  bool has_pairs = false;  // True if items come in pairs: a field and its value, or a member and its score.
  // True if the order of items depends on the layout in memory, and so differs between replicas.
  bool is_unordered = false;
  bool can_be_sorted = false;  // True if SORT accepts the type.
  // True if clients can block on an existing key of this type, and must be woken when the key is removed.
  bool wakes_on_removal = false;
};

// Defines the table. It is a switch so that a type without a row does not compile. Use type_row() to look up
// a row.
constexpr ValueTypeRow make_type_row(ValueType type) {
  switch (type) {
    case ValueType::kString:
      return {.name = "string", .plural = "strings", .length_command = "STRLEN", .is_text = true};
    case ValueType::kList:
      return {.name = "list", .plural = "lists", .length_command = "LLEN", .can_be_sorted = true};
    case ValueType::kSet:
      return {.name = "set",
              .plural = "sets",
              .length_command = "SCARD",
              .is_unordered = true,
              .can_be_sorted = true};
    case ValueType::kZset:
      return {.name = "zset",
              .plural = "sorted sets",
              .length_command = "ZCARD",
              .has_pairs = true,
              .is_unordered = true,
              .can_be_sorted = true};
    case ValueType::kHash:
      return {.name = "hash",
              .plural = "hashes",
              .length_command = "HLEN",
              .has_pairs = true,
              .is_unordered = true};
    case ValueType::kStream:
      return {.name = "stream",
              .plural = "streams",
              .length_command = "XLEN",
              .level = kLevelOfStreams,
              .wakes_on_removal = true};
    case ValueType::kJson:
      return {.name = "ReJSON-RL", .plural = "documents", .level = kLevelOfJson, .is_text = true};
  }
  return {};
}

inline constexpr std::size_t kValueTypes = [] {
  std::size_t count = 0;
  while (!make_type_row(static_cast<ValueType>(count)).name.empty()) ++count;
  return count;
}();

// Indexed by ValueType.
inline constexpr auto kValueTypeRows = [] {
  std::array<ValueTypeRow, kValueTypes> rows;
  for (std::size_t i = 0; i < rows.size(); ++i) rows[i] = make_type_row(static_cast<ValueType>(i));
  return rows;
}();

constexpr const ValueTypeRow& type_row(ValueType type) {
  return kValueTypeRows[static_cast<std::size_t>(type)];
}

// Says how a value's items are laid out (dataserver/backup/value_items.h). byte() encodes it for files and
// messages.
struct ItemForm {
  static constexpr std::uint8_t kHashWithDeadlines = 64 + static_cast<std::uint8_t>(ValueType::kHash);

  ValueType type = ValueType::kString;
  bool has_field_deadlines = false;

  static ItemForm of_byte(std::uint8_t byte) {
    return byte == kHashWithDeadlines ? ItemForm{ValueType::kHash, true}
                                      : ItemForm{static_cast<ValueType>(byte)};
  }
  std::uint8_t byte() const {
    return has_field_deadlines ? kHashWithDeadlines : static_cast<std::uint8_t>(type);
  }
  bool is_known() const { return static_cast<std::size_t>(type) < kValueTypes; }
};

// Everything about a value that an older release may not support. See needs_of() in backup/value_items.h.
struct ValueNeeds {
  ItemForm form;
  // The release level that the value's contents need, if they use a feature that is newer than the type
  // itself, such as a stream's producers.
  ReleaseLevel content_level = kFirstLevel;
};
inline constexpr ValueNeeds kTimedHashNeeds{{ValueType::kHash, true}};

// Returns true if a shard at `level` can hold the value. Slot migrations, restores, imports, transactions and
// RESTORE all use this check.
constexpr bool can_hold(ReleaseLevel level, ValueNeeds value) {
  return level >= type_row(value.form.type).level && level >= value.content_level &&
         (!value.form.has_field_deadlines || level >= kLevelOfFieldDeadlines);
}

}  // namespace ringhold
