#include "transfer/export/memory_estimate.h"

#include <algorithm>
#include <bit>

#include "common/base/text.h"
#include "dataserver/backup/field_items.h"

namespace ringhold::transfer {

namespace {

// The bytes that a server spends beside the texts themselves, at the fullest that its tables get.
struct Overheads {
  std::uint64_t key;
  std::uint64_t deadline;
  std::uint64_t member;         // For a member of a set, or a field of a hash, that is not in a listpack.
  std::uint64_t sorted_member;  // The same for a sorted set, with the node of the skip list.
};
constexpr Overheads kClassicOverheads{.key = 48, .deadline = 32, .member = 32, .sorted_member = 80};
constexpr Overheads kLeanOverheads{.key = 22, .deadline = 16, .member = 10, .sorted_member = 48};

// Returns the size of the allocation for a text. jemalloc has four size classes for each doubling.
std::uint64_t allocated_bytes(std::uint64_t text_bytes, const RedisAbilities& server) {
  const std::uint64_t bytes = text_bytes + (text_bytes < 32 ? 2 : 4);
  const std::uint64_t step =
      server.has_jemalloc ? std::max<std::uint64_t>(std::bit_floor(bytes - 1) / 4, 8) : 8;
  return (bytes + step - 1) / step * step;
}

// A listpack stores a number in binary, and a score too if it is a small whole number.
std::uint64_t packed_bytes(std::string_view item) {
  constexpr std::size_t kDigitsMax = 20;
  return item.size() <= kDigitsMax && parse_int64(item) ? item.size() / 3 + 2 : item.size() + 2;
}

bool is_intset(const Record& record, const RedisAbilities& server) {
  return record.items.size() <= server.intset_items &&
         std::ranges::all_of(record.items,
                             [](std::string_view item) { return parse_int64(item).has_value(); });
}

std::uint64_t collection_bytes(const Record& record, const RedisAbilities& server,
                               const Overheads& overheads) {
  const bool is_sorted = record.type == ValueType::kZset;
  const std::size_t step = type_row(record.type).has_pairs ? 2 : 1;
  std::uint64_t packed = 0;
  std::uint64_t spread = 0;
  std::size_t longest = 0;
  for (std::size_t i = 0; i < record.items.size(); ++i) {
    const bool is_name = i % step == 0;
    if (is_sorted && !is_name) {
      packed += 2;
      continue;
    }
    const std::optional<FieldItem> field =
        record.has_field_deadlines && is_name ? decode_field_item(record.items[i]) : std::nullopt;
    const std::string_view text = field ? field->name : record.items[i];
    packed += packed_bytes(text);
    spread += allocated_bytes(text.size(), server) + (!is_name    ? 0
                                                      : is_sorted ? overheads.sorted_member
                                                                  : overheads.member);
    longest = std::max(longest, text.size());
  }
  if (record.type == ValueType::kList) return packed;
  const CompactBounds& bounds = is_sorted ? server.sorted_sets : step == 2 ? server.hashes : server.sets;
  if (!record.is_first || !record.is_last) return spread;
  if (record.type == ValueType::kSet && is_intset(record, server)) return packed;
  return record.items.size() / step <= bounds.items && longest <= bounds.item_bytes
             ? allocated_bytes(packed, server)
             : spread;
}

std::uint64_t value_bytes(const Record& record, const RedisAbilities& server, const Overheads& overheads) {
  std::uint64_t bytes = 0;
  for (const std::string_view item : record.items) bytes += item.size();
  switch (record.type) {
    case ValueType::kString:
      if (record.items.size() == 1 && parse_int64(record.items.front())) return 0;
      return record.is_first && record.is_last ? allocated_bytes(bytes, server) : bytes;
    case ValueType::kStream:
      return 0;
    case ValueType::kJson:
      return bytes;
    case ValueType::kList:
    case ValueType::kSet:
    case ValueType::kZset:
    case ValueType::kHash:
      break;
  }
  return collection_bytes(record, server, overheads);
}

}  // namespace

std::uint64_t estimate_memory_bytes(const Record& record, const RedisAbilities& server) {
  const Overheads& overheads = server.has_lean_tables ? kLeanOverheads : kClassicOverheads;
  const std::uint64_t value = value_bytes(record, server, overheads);
  if (!record.is_first) return value;
  return value + overheads.key + allocated_bytes(record.key.size(), server) +
         (record.deadline != kNoDeadline ? overheads.deadline : 0);
}

}  // namespace ringhold::transfer
