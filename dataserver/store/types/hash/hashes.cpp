#include "dataserver/store/types/hash/hashes.h"

#include <algorithm>

#include "common/base/copy_bytes.h"
#include "common/base/long_double.h"
#include "common/base/text.h"
#include "dataserver/store/keyspace/keys_ahead.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold::hashes {

namespace {

void put_member(CountedHeap& heap, MemberTable& table, std::string_view field, std::string_view value,
                bool& is_new) {
  const std::uint64_t hash = table.hash(field);
  MemberTable::Place place = table.find(field, hash);
  is_new = !place;
  if (is_new) {
    copy_bytes(table.insert(heap, field, hash, value.size()).element->mutable_value(), value);
  } else {
    copy_bytes(table.resize_value(heap, place, value.size()), value);
  }
}

}  // namespace

bool HashEditor::put(std::string_view field, std::string_view value) {
  if (!place_)
    Packed::put_count(store_.create_packed(key_, place_, ValueType::kHash, Packed::kHeaderBytes, now_), 0);
  const bool is_short = std::max(field.size(), value.size()) <= store_.options().encoding.hash_value_bytes;
  return is_short && !is_table() ? put_packed(field, value) : put_in_table(field, value);
}

[[gnu::noinline, gnu::flatten]] std::size_t HashEditor::replace_all(std::span<const std::string_view> pairs) {
  std::size_t count = 0;
  MembersAhead ahead(store_, key_.bytes, pairs, 2);
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
    ahead.step();
    if (replace(pairs[i], pairs[i + 1])) ++count;
  }
  return count;
}

void HashEditor::unpack() {
  store_.unpack(key_, place_, [this](CountedHeap& heap) -> Collection* {
    auto* collection = make_counted<MemberCollection>(heap, store_.seed(key_.slot));
    fields().for_each([&](const StringValue& field, const StringValue& value) {
      IntText field_text;
      IntText value_text;
      bool unused = false;
      put_member(heap, collection->members(), field.text(field_text), value.text(value_text), unused);
    });
    if (!has_deadlines()) return collection;
    FieldDeadlines(*place_.entry)
        .for_each([&](std::string_view field, std::string_view /*value*/, UnixMs deadline) {
          put_deadline(heap, *collection, field, deadline);
        });
    return collection;
  });
}

[[gnu::noinline]] bool HashEditor::put_in_table(std::string_view field, std::string_view value) {
  if (!is_table()) unpack();
  bool is_new = false;
  store_.edit(
      key_,
      [&](ValueEdits& edits) {
        edits.add({ValueEdit::kPutMember, {}, field, value});
      },
      [&](CountedHeap& heap) { put_member(heap, large().members(), field, value, is_new); });
  return is_new;
}

bool HashEditor::put_packed(std::string_view field, std::string_view value) {
  const StringValue packed_value = StringValue::encode(value);
  const PackedItems items = Fields(*place_.entry).items();
  const std::size_t value_at = find_value(items, field);
  if (value_at == items.size()) {
    append(StringValue::encode(field), packed_value);
    return true;
  }
  const std::size_t at = Packed::kHeaderBytes + value_at;
  char* payload = store_.splice_packed(
      key_, place_,
      {.at = at, .removed = items.next(value_at) - value_at, .added = packed_size(packed_value)});
  pack(payload + at, packed_value);
  return false;
}

[[gnu::noinline]] void HashEditor::append(const StringValue& field, const StringValue& value) {
  const std::size_t count = fields().size();
  const std::size_t end = Packed::kHeaderBytes + fields().items().size();
  if (has_deadlines()) append_deadlines(1);
  char* payload = store_.splice_packed(
      key_, place_, {.at = end, .removed = 0, .added = packed_size(field) + packed_size(value)});
  pack(pack(payload + end, field), value);
  Packed::put_count(payload, 2 * (count + 1));
  const std::size_t most =
      std::min<std::size_t>(store_.options().encoding.hash_entries, Packed::kItemsMax / 2 - 1);
  if (count + 1 > most) unpack();
}

bool HashEditor::remove(std::string_view field) {
  if (!place_) return false;
  const bool found = has_deadlines() ? remove_with_deadline(field)
                     : is_table()    ? remove_from_table(field)
                                     : remove_packed(field);
  if (found && size() == 0) {
    store_.erase(key_, place_);
    place_ = {};
  }
  return found;
}

bool HashEditor::remove_packed(std::string_view field) {
  const PackedItems items = fields().items();
  const std::size_t value_at = find_value(items, field);
  if (value_at == items.size()) return false;
  const std::size_t count = fields().size();
  const std::size_t at = items.previous(value_at);
  const std::size_t end = items.next(value_at);
  if (has_deadlines())
    store_.splice_packed(key_, place_,
                         {.at = FieldDeadlines(*place_.entry).offset_of(field), .removed = sizeof(UnixMs)});
  char* payload =
      store_.splice_packed(key_, place_, {.at = Packed::kHeaderBytes + at, .removed = end - at, .added = 0});
  Packed::put_count(payload, 2 * (count - 1));
  return true;
}

bool HashEditor::remove_from_table(std::string_view field) {
  MemberTable& table = large().members();
  const MemberTable::Place found = table.find(field);
  if (!found) return false;
  store_.edit(
      key_,
      [&](ValueEdits& edits) {
        edits.add({ValueEdit::kRemoveMember, {}, field});
      },
      [&](CountedHeap& heap) {
        if (has_deadlines()) put_deadline(heap, large(), field, kNoDeadline);
        table.erase(heap, found);
      });
  return true;
}

std::optional<StringValue> Fields::find_in_table(std::string_view field) const {
  const MemberTable::Place place = table_->find(field);
  if (!place) return std::nullopt;
  return StringValue::raw(place.element->value());
}

// Flat, but for new fields, tables and several fields.
[[gnu::flatten]] CountResult set(Store& store, std::string_view key, std::span<const std::string_view> pairs,
                                 UnixMs now) {
  HashEditor hash(store, key, pairs, now);
  if (hash.is_other_type()) return {Status::kWrongType};
  if (pairs.size() != 2) return {Status::kOk, hash.replace_all(pairs)};
  return {Status::kOk, hash.replace(pairs[0], pairs[1]) ? 1U : 0U};
}

CountResult set_if_absent(Store& store, std::string_view key, std::string_view field, std::string_view value,
                          UnixMs now) {
  HashEditor hash(store, key, {&field, 1}, now);
  if (hash.is_other_type()) return {Status::kWrongType};
  if (hash.fields().find(field)) return {Status::kOk};
  hash.put(field, value);
  return {Status::kOk, 1};
}

CountResult remove(Store& store, std::string_view key, std::span<const std::string_view> fields, UnixMs now) {
  HashEditor hash(store, key, fields, now);
  if (hash.is_other_type()) return {Status::kWrongType};
  CountResult result{Status::kOk};
  MembersAhead ahead(store, key, fields);
  for (const std::string_view field : fields) {
    ahead.step();
    if (hash.remove(field)) ++result.count;
  }
  return result;
}

IntegerResult increment(Store& store, std::string_view key, std::string_view field, std::int64_t by,
                        UnixMs now) {
  HashEditor hash(store, key, {&field, 1}, now);
  if (hash.is_other_type()) return {Status::kWrongType};
  std::int64_t value = 0;
  if (const auto old = hash.fields().find(field)) {
    const auto integer = old->is_integer() ? std::optional(old->integer()) : parse_int64(old->bytes());
    if (!integer) return {Status::kNotInteger};
    value = *integer;
  }
  if (__builtin_add_overflow(value, by, &value)) return {Status::kOverflow};
  IntText scratch;
  hash.put(field, StringValue::number(value).text(scratch));
  return {Status::kOk, value};
}

FloatResult increment_float(Store& store, std::string_view key, std::string_view field, long double by,
                            UnixMs now, strings::FloatText& scratch) {
  HashEditor hash(store, key, {&field, 1}, now);
  if (hash.is_other_type()) return {Status::kWrongType, {}};
  long double value = 0;
  if (const auto old = hash.fields().find(field)) {
    IntText unused;
    const auto number = parse_long_double(old->text(unused));
    if (!number) return {Status::kNotFloat, {}};
    value = *number;
  }
  const std::string_view text = format_long_double(value + by, scratch.bytes);
  if (text.empty()) return {Status::kNotFinite, {}};
  hash.put(field, text);
  return {Status::kOk, text};
}

}  // namespace ringhold::hashes
