// The types of values, and a row of properties for each.
//
// Code that differs from type to type stands in switches without a default, so that the compiler names each
// of them when a type is added. What is only a name, a number, or yes or no, stands here.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/release_level.h"

namespace ringhold {

// The numbers stand in backups.
enum class ValueType : std::uint8_t { kString, kList, kSet, kZset, kHash, kStream, kJson };

struct ValueTypeRow {
  std::string_view name;                 // Redis's, as TYPE and SCAN use it
  std::string_view plural;               // in messages
  std::string_view length_command = {};  // empty if the type has none
  // The release level that added the type. It decides the backup version, and which shards may get a value.
  ReleaseLevel level = kFirstLevel;
  bool is_text = false;    // it is one run of bytes, rather than a collection
  bool has_pairs = false;  // of items: a field with its value, a member with its score
  // The order of its items depends on the layout in memory, and so differs between replicas.
  bool is_unordered = false;
  bool can_be_sorted = false;  // by SORT
  // Clients may wait on a key that exists, and have to learn that it is gone.
  bool wakes_on_removal = false;
};

// The table. It is a switch so that a type without a row does not compile; use type_row().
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

// By ValueType.
inline constexpr auto kValueTypeRows = [] {
  std::array<ValueTypeRow, kValueTypes> rows;
  for (std::size_t i = 0; i < rows.size(); ++i) rows[i] = make_type_row(static_cast<ValueType>(i));
  return rows;
}();

constexpr const ValueTypeRow& type_row(ValueType type) {
  return kValueTypeRows[static_cast<std::size_t>(type)];
}

// How a value's items are to be read (dataserver/backup/value_items.h), and its byte in files and messages.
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
  ReleaseLevel content_level = kFirstLevel;  // for parts that are newer than the type: a stream's producers
};
inline constexpr ValueNeeds kTimedHashNeeds{{ValueType::kHash, true}};

// Whether a shard at this level can hold the value. Moves, loads, imports, transactions and RESTORE ask here.
constexpr bool can_hold(ReleaseLevel level, ValueNeeds value) {
  return level >= type_row(value.form.type).level && level >= value.content_level &&
         (!value.form.has_field_deadlines || level >= kLevelOfFieldDeadlines);
}

}  // namespace ringhold
