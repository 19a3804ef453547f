// The fields of a stream entry have two encodings. Files, links and digests use only the plain form.
//
//   plain    | number of names and values, which is even | length | name | length | value | ...
//   packed   | 2 * index of its schema + 1 | value | value | ...
//
// All numbers are varints. A schema is a list of field names, which the stream stores only once. A packed
// string is its length times two, followed by its bytes. A packed integer is its zigzag code times two, plus
// 1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "dataserver/store/types/stream/items_by_id.h"

namespace ringhold {

// Functions for the plain form.
class StreamFields {
 public:
  static void encode(ByteBuffer& out, std::span<const std::string_view> fields);
  // Returns true if `encoded` is a valid plain form.
  static bool check(std::string_view encoded);
  // Calls `begin` with the number of names and values, and then calls `visit` with each of them.
  template <typename Begin, typename Visit>
  static void visit(std::string_view encoded, Begin&& begin, Visit&& visit) {
    WireReader in(encoded);
    std::uint64_t left = in.varint();
    for (begin(left); left > 0; --left) visit(in.bytes());
  }
};

// The schemas of one stream. Which entries are packed depends on the stream's history, but never affects the
// result of a command.
class StreamSchemas {
 public:
  using Buffer = char[limits::kStreamPackedBytesMax];

  // Returns the form in which to store a plain entry that is about to be added to `entries`. The result is
  // either packed into `buffer`, or is the unchanged plain form. Any change of bytes() is reported to `heap`.
  std::string_view pack(CountedHeap& heap, const ItemById& entry, const ItemsById& entries, Buffer& buffer);
  // Like StreamFields::visit, but accepts both forms. Each view is valid only during its call of `visit`.
  template <typename Begin, typename Visit>
  void visit(std::string_view stored, Begin&& begin, Visit&& visit) const;
  // Converts either form to the plain form. The result may be a view into `scratch`.
  std::string_view plain(std::string_view stored, ByteBuffer& scratch) const;

  // Returns the memory of the schemas, excluding this object itself.
  std::size_t bytes() const;
  // Returns an upper bound of the bytes that the field names would add if a stream with this many entries
  // were converted to the plain form.
  std::size_t shared_bytes(std::size_t entries) const;

 private:
  struct Schema {
    std::string names;  // Each name is preceded by its length.
    std::size_t fields = 0;
    // No entry with a greater ID uses this schema.
    StreamId last_use = {};
    // The number of entries that have ever used this schema, including removed entries.
    std::size_t uses = 0;
  };
  static bool is_packed(std::string_view stored) { return (stored.front() & 1) != 0; }
  static StringValue read_value(WireReader& in) {
    const std::uint64_t head = in.varint();
    if (head % 2 == 0) return StringValue::raw(in.raw(head / 2));
    const auto magnitude = static_cast<std::int64_t>(head / 4);
    return StringValue::number((head & 2U) != 0 ? -1 - magnitude : magnitude);
  }
  Schema* find_or_add(CountedHeap& heap, std::string_view names, std::size_t fields,
                      const ItemsById& entries);

  std::vector<Schema> schemas_;
  // The hash of the last list of names that was refused a schema.
  std::uint64_t last_refused_ = 0;
};

template <typename Begin, typename Visit>
void StreamSchemas::visit(std::string_view stored, Begin&& begin, Visit&& visit) const {
  if (!is_packed(stored)) return StreamFields::visit(stored, begin, visit);
  WireReader values(stored);
  const Schema& schema = schemas_[values.u8() / 2U];
  begin(2 * schema.fields);
  for (WireReader names(schema.names); names.left() > 0;) {
    IntText scratch;
    visit(names.bytes());
    visit(read_value(values).text(scratch));
  }
}

}  // namespace ringhold
