#include "transfer/export/memory_estimate.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "common/base/text.h"
#include "common/formats/lzf.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"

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
// What expiring fields add to a hash, and to each such field, with and without a listpack.
constexpr std::uint64_t kPackedTimedHashBytes = 48;
constexpr std::uint64_t kPackedFieldDeadlineBytes = 10;
constexpr std::uint64_t kTimedHashBytes = 160;
constexpr std::uint64_t kFieldDeadlineBytes = 16;

// Returns the size of the allocation for a text. jemalloc has four size classes for each doubling.
std::uint64_t allocated_bytes(std::uint64_t text_bytes, const RedisAbilities& server) {
  const std::uint64_t bytes = text_bytes + (text_bytes < 32 ? 2 : 4);
  const std::uint64_t step =
      server.has_jemalloc ? std::max<std::uint64_t>(std::bit_floor(bytes - 1) / 4, 8) : 8;
  return (bytes + step - 1) / step * step;
}

// Returns the size of a number in a listpack, which has encodings of 7, 13, 16, 24, 32 and 64 bits.
std::uint64_t packed_number_bytes(std::int64_t number) {
  if (number >= 0 && number < 128) return 2;
  const auto bits = std::bit_width(static_cast<std::uint64_t>(number < 0 ? ~number : number)) + 1;
  return bits <= 13 ? 3 : bits <= 16 ? 4 : bits <= 24 ? 5 : bits <= 32 ? 6 : 10;
}

std::uint64_t packed_bytes(std::string_view item) {
  constexpr std::size_t kDigitsMax = 20;
  const std::optional<std::int64_t> number = item.size() <= kDigitsMax ? parse_int64(item) : std::nullopt;
  return number ? packed_number_bytes(*number) : item.size() + 2;
}

// A listpack stores a score as text, unless it is a whole number.
std::uint64_t packed_score_bytes(std::string_view item, const RedisAbilities& server) {
  std::uint64_t bits = 0;
  for (const char byte : item) bits = (bits >> 8U) | (std::uint64_t{static_cast<unsigned char>(byte)} << 56U);
  const auto score = std::bit_cast<double>(bits);
  if (std::abs(score) < 0x1p62 && score == std::trunc(score))
    return packed_number_bytes(static_cast<std::int64_t>(score));
  return 2 +
         (server.has_short_scores ? fmt::formatted_size("{}", score) : fmt::formatted_size("{:.17g}", score));
}

// Returns nullopt unless the set is stored as an array of numbers, which all have the width of the largest.
std::optional<std::uint64_t> intset_bytes(const Record& record, const RedisAbilities& server) {
  if (record.type != ValueType::kSet || record.items.size() > server.intset_items) return std::nullopt;
  std::uint64_t width = 2;
  for (const std::string_view item : record.items) {
    const std::optional<std::int64_t> number = parse_int64(item);
    if (!number) return std::nullopt;
    if (!std::in_range<std::int16_t>(*number))
      width = std::max<std::uint64_t>(width, std::in_range<std::int32_t>(*number) ? 4 : 8);
  }
  return width * record.items.size();
}

// Returns about the size to which LZF compresses the text. It replaces 3 to 264 bytes that have occurred shortly
// before with a reference of 2 or 3 bytes.
std::uint64_t compressed_bytes(std::string_view text) {
  constexpr std::size_t kMatchBytesMin = 3;
  constexpr std::size_t kShortMatchBytesMax = 8;
  constexpr std::size_t kMatchBytesMax = 264;
  std::vector<std::size_t> last_seen_at(2 * rdb::kLzfWindowBytes);
  std::uint64_t bytes = 0;
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view rest = text.substr(at, kMatchBytesMax);
    const std::size_t hash = std::hash<std::string_view>()(rest.substr(0, kMatchBytesMin));
    const std::size_t earlier = std::exchange(last_seen_at[hash % last_seen_at.size()], at);
    std::size_t length = 0;
    if (earlier < at && at - earlier <= rdb::kLzfWindowBytes) {
      while (length < rest.size() && text[earlier + length] == rest[length]) ++length;
    }
    if (length < kMatchBytesMin) length = 1;
    bytes += length == 1 ? 1 : length <= kShortMatchBytesMax ? 2 : 3;
    at += length;
  }
  return bytes;
}

// With list-compress-depth, a server compresses all nodes of a list except that many at each end.
std::uint64_t list_bytes(const Record& record, const RedisAbilities& server) {
  constexpr std::uint64_t kNodeBytes = 8 * limits::kKiB;
  std::uint64_t packed = 0;
  for (const std::string_view item : record.items) packed += packed_bytes(item);
  const std::uint64_t end_bytes = server.list_compress_depth * kNodeBytes;
  if (end_bytes == 0 || (record.is_first && record.is_last && packed <= 2 * end_bytes)) return packed;
  std::string text;
  for (const std::string_view item : record.items)
    text.append(item).append(2, static_cast<char>(item.size()));
  const std::uint64_t plain = record.is_first ? std::min(packed, end_bytes) : 0;
  return plain + (packed - plain) * compressed_bytes(text) / std::max<std::size_t>(text.size(), 1);
}

// Returns what a stream takes beyond its encoded form. That is mostly the trees that index its pending entries.
std::uint64_t stream_overhead_bytes(const Record& record, const RedisAbilities& server) {
  constexpr std::uint64_t kStreamBytes = 96;
  constexpr std::uint64_t kGroupBytes = 144;
  constexpr std::uint64_t kConsumerBytes = 72;
  const std::uint64_t pending_bytes = server.newest_stream_form == rdb::Form::kStream5 ? 136 : 40;
  std::uint64_t bytes = record.is_first ? kStreamBytes : 0;
  for (const std::string_view encoded : record.items) {
    const std::optional<StreamItem> item = decode_stream_item(encoded);
    if (!item) continue;
    if (item->kind == StreamItem::Kind::kGroup) bytes += kGroupBytes;
    if (item->kind == StreamItem::Kind::kConsumer) bytes += kConsumerBytes;
    if (item->kind == StreamItem::Kind::kPending) bytes += pending_bytes;
  }
  return bytes;
}

std::uint64_t collection_bytes(const Record& record, const RedisAbilities& server,
                               const Overheads& overheads) {
  const bool is_sorted = record.type == ValueType::kZset;
  const std::size_t step = type_row(record.type).has_pairs ? 2 : 1;
  const CompactBounds& bounds = is_sorted ? server.sorted_sets : step == 2 ? server.hashes : server.sets;
  const bool is_whole = record.is_first && record.is_last;
  if (const std::optional<std::uint64_t> bytes = is_whole ? intset_bytes(record, server) : std::nullopt)
    return *bytes;
  bool is_packed = is_whole && record.items.size() / step <= bounds.items;
  std::uint64_t packed = 0;
  std::uint64_t spread = 0;
  std::uint64_t deadlines = 0;
  for (std::size_t i = 0; i < record.items.size(); ++i) {
    const bool is_name = i % step == 0;
    if (is_sorted && !is_name) {
      if (is_packed) packed += packed_score_bytes(record.items[i], server);
      continue;
    }
    const std::optional<FieldItem> field =
        record.has_field_deadlines && is_name ? decode_field_item(record.items[i]) : std::nullopt;
    if (field && field->deadline != kNoDeadline && server.has_field_deadlines) ++deadlines;
    const std::string_view text = field ? field->name : record.items[i];
    packed += packed_bytes(text);
    spread += allocated_bytes(text.size(), server) + (!is_name    ? 0
                                                      : is_sorted ? overheads.sorted_member
                                                                  : overheads.member);
    is_packed = is_packed && text.size() <= bounds.item_bytes;
  }
  if (deadlines == 0) return is_packed ? allocated_bytes(packed, server) : spread;
  if (is_packed && server.packs_field_deadlines)
    return allocated_bytes(packed + deadlines * kPackedFieldDeadlineBytes, server) + kPackedTimedHashBytes;
  return spread + deadlines * kFieldDeadlineBytes + (record.is_first ? kTimedHashBytes : 0);
}

std::uint64_t value_bytes(const Record& record, const RedisAbilities& server, const Overheads& overheads) {
  std::uint64_t bytes = 0;
  for (const std::string_view item : record.items) bytes += item.size();
  switch (record.type) {
    case ValueType::kString:
      if (record.items.size() == 1 && parse_int64(record.items.front())) return 0;
      return record.is_first && record.is_last ? allocated_bytes(bytes, server) : bytes;
    case ValueType::kStream:
      return stream_overhead_bytes(record, server);
    case ValueType::kJson:
      return bytes;
    case ValueType::kList:
      return list_bytes(record, server);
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
