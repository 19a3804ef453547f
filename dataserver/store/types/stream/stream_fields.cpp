#include "dataserver/store/types/stream/stream_fields.h"

#include <algorithm>
#include <utility>

namespace ringhold {

namespace {

static_assert(2 * limits::kStreamSchemasMax <= 0x80, "a schema's index takes one byte");
static_assert(limits::kStreamPackedBytesMax < 0x2000, "a length takes at most two bytes in either form");

std::size_t plain_length_bytes(std::size_t length) {
  return length < 0x80 ? 1 : 2;
}

// A packed value takes at most one byte more than its plain form. The omitted name saves at least one byte,
// so a packed entry is never larger.
char* pack_stream_value(char* at, std::string_view text) {
  if (const StringValue value = StringValue::encode(text); value.is_integer()) {
    const bool is_negative = value.integer() < 0;
    const auto magnitude = static_cast<std::uint64_t>(is_negative ? -1 - value.integer() : value.integer());
    if (magnitude <= UINT64_MAX / 4) return store_varint(at, 4 * magnitude + (is_negative ? 3U : 1U));
  }
  return std::copy(text.begin(), text.end(), store_varint(at, 2 * text.size()));
}

}  // namespace

void StreamFields::encode(ByteBuffer& out, std::span<const std::string_view> fields) {
  WireWriter writer(out);
  writer.varint(fields.size());
  for (const std::string_view field : fields) writer.bytes(field);
}

bool StreamFields::check(std::string_view encoded) {
  WireReader in(encoded);
  const std::uint64_t count = in.varint();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) in.bytes();
  return in.done() && count % 2 == 0 && count > 0;
}

std::string_view StreamSchemas::pack(CountedHeap& heap, const ItemById& entry, const ItemsById& entries,
                                     Buffer& buffer) {
  if (entry.rest.size() > sizeof(Buffer)) return entry.rest;
  Buffer names;
  char* names_end = names;
  char* end = buffer + 1;
  WireReader in(entry.rest);
  const std::size_t fields = in.varint() / 2;
  std::size_t plain_bytes = plain_length_bytes(2 * fields);
  for (std::size_t i = 0; i < fields; ++i) {
    const std::string_view name = in.bytes();
    const std::string_view value = in.bytes();
    names_end = std::copy(name.begin(), name.end(), store_varint(names_end, name.size()));
    end = pack_stream_value(end, value);
    plain_bytes += plain_length_bytes(value.size()) + value.size();
  }
  const auto names_bytes = static_cast<std::size_t>(names_end - names);
  // Do not pack an entry with padded varints. Unpacking would not reproduce its bytes, which replicas
  // compare.
  const bool is_padded = plain_bytes + names_bytes != entry.rest.size();
  if (fields == 0 || is_padded || names_bytes > limits::kStreamSchemaBytesMax) return entry.rest;
  Schema* schema = find_or_add(heap, {names, names_bytes}, fields, entries);
  if (schema == nullptr) return entry.rest;
  schema->last_use = std::max(schema->last_use, entry.id);
  ++schema->uses;
  buffer[0] = static_cast<char>(2 * (schema - schemas_.data()) + 1);
  return {buffer, static_cast<std::size_t>(end - buffer)};
}

// A new schema replaces a schema whose entries have all been trimmed. The second half of the schemas is
// reserved for names that occur twice in a row, so that one-off names cannot use up all schemas.
StreamSchemas::Schema* StreamSchemas::find_or_add(CountedHeap& heap, std::string_view names,
                                                  std::size_t fields, const ItemsById& entries) {
  for (Schema& schema : schemas_) {
    if (schema.names == names) return &schema;
  }
  const StreamId first = entries.empty() ? StreamId{UINT64_MAX, UINT64_MAX} : entries.at(0).id;
  const auto unused = std::find_if(schemas_.begin(), schemas_.end(),
                                   [&first](const Schema& schema) { return schema.last_use < first; });
  if (unused == schemas_.end() && schemas_.size() >= limits::kStreamSchemasMax / 2) {
    const std::uint64_t hash = HashOrder::of(names, 0).value;
    if (std::exchange(last_refused_, hash) != hash || schemas_.size() == limits::kStreamSchemasMax)
      return nullptr;
  }
  heap.leave(bytes());
  Schema& added = unused != schemas_.end() ? *unused : schemas_.emplace_back();
  added = {std::string(names), fields};
  heap.enter(bytes());
  return &added;
}

std::string_view StreamSchemas::plain(std::string_view stored, ByteBuffer& scratch) const {
  if (!is_packed(stored)) return stored;
  scratch.clear();
  WireWriter out(scratch);
  visit(
      stored, [&out](std::uint64_t count) { out.varint(count); },
      [&out](std::string_view text) { out.bytes(text); });
  return scratch.view();
}

std::size_t StreamSchemas::bytes() const {
  std::size_t sum = 0;
  for (const Schema& schema : schemas_) sum += sizeof(Schema) + malloc_class(schema.names.size() + 1);
  return sum;
}

std::size_t StreamSchemas::shared_bytes(std::size_t entries) const {
  std::size_t ever = 0;
  std::size_t longest = 0;
  for (const Schema& schema : schemas_) {
    ever += schema.uses * schema.names.size();
    longest = std::max(longest, schema.names.size());
  }
  return std::min(ever, entries * longest);
}

}  // namespace ringhold
