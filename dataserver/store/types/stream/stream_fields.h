// The fields of a stream's entry have two forms. Files, links and digests know only the plain one.
//
//   plain    | number of names and values, which is even | length | name | length | value | ...
//   packed   | 2 * index of its schema + 1 | value | value | ...
//
// All numbers are varints. A schema is a list of field names, which the stream stores once. A packed value is
// twice its length and its bytes or, for an integer, twice its zigzag code plus 1.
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

// The plain form.
class StreamFields {
 public:
  static void encode(ByteBuffer& out, std::span<const std::string_view> fields);
  // False: they are not well-formed.
  static bool check(std::string_view encoded);
  // Gives them to `visit`, after their number to `begin`.
  template <typename Begin, typename Visit>
  static void visit(std::string_view encoded, Begin&& begin, Visit&& visit) {
    WireReader in(encoded);
    std::uint64_t left = in.varint();
    for (begin(left); left > 0; --left) visit(in.bytes());
  }
};

// The schemas of one stream. Which entries are packed depends on its history, and decides no result.
class StreamSchemas {
 public:
  using Buffer = char[limits::kStreamPackedBytesMax];

  // Returns the form in which to store a plain entry that is about to join `entries`: packed into `buffer`,
  // or unchanged. Tells `heap` how bytes() changes.
  std::string_view pack(CountedHeap& heap, const ItemById& entry, const ItemsById& entries, Buffer& buffer);
  // As StreamFields::visit, for either form. Each view is valid only during its call.
  template <typename Begin, typename Visit>
  void visit(std::string_view stored, Begin&& begin, Visit&& visit) const;
  // The plain form of either; it may be a view into `scratch`.
  std::string_view plain(std::string_view stored, ByteBuffer& scratch) const;

  // The memory of the schemas, without this object.
  std::size_t bytes() const;
  // An upper bound of the bytes of names that a stream with so many entries does not repeat.
  std::size_t shared_bytes(std::size_t entries) const;

 private:
  struct Schema {
    std::string names;  // each after its length
    std::size_t fields = 0;
    StreamId last_use = {};  // no entry with a greater ID uses it
    std::size_t uses = 0;    // also by entries that have gone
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
  std::uint64_t last_refused_ = 0;  // the hash of the last names that got no schema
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
