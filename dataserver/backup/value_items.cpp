#include "dataserver/backup/value_items.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "common/base/old_levels.h"
#include "common/json/canonical.h"
#include "common/wire/codec.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/store/types/documents.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/chunked_list.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/member_collection.h"
#include "dataserver/store/types/packed.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/string/strings.h"
#include "dataserver/store/types/zset/zset_view.h"
#include "dataserver/store/types/zset/zsets.h"

namespace ringhold {

ScoreItem score_item(double score) {
  ScoreItem item{};
  store_fixed(item.bytes, std::bit_cast<std::uint64_t>(score));
  return item;
}

namespace {

// Members of a packed set come in an order of their own, which nothing depends on.
constexpr std::uint64_t kAnySeed = 0;

void visit_value(const VisitItem& visit, const StringValue& item) {
  IntText scratch;
  visit(item.text(scratch));
}

void visit_packed(const Entry& entry, const VisitItem& visit) {
  const PackedItems items = Packed(entry.packed()).items();
  for (std::size_t at = 0; at < items.size(); at = items.next(at)) visit_value(visit, items.at(at));
}

const MemberTable& members_of(const Entry& entry) {
  return static_cast<const MemberCollection&>(*entry.collection()).members();
}

void visit_list(const Entry& entry, const VisitItem& visit) {
  if (entry.is_packed()) return visit_packed(entry, visit);
  static_cast<const ChunkedList&>(*entry.collection()).walk(0, ListEnd::kBack, [&](const StringValue& item) {
    visit_value(visit, item);
    return true;
  });
}

void visit_hash(const Entry& entry, const VisitItem& visit, UnixMs now) {
  if (entry.has_field_deadlines()) {
    return FieldDeadlines(entry).for_each_live(
        now, [&](std::string_view field, std::string_view value, UnixMs deadline) {
          visit(encode_field_item({field, deadline}));
          visit(value);
        });
  }
  if (entry.is_packed()) return visit_packed(entry, visit);
  const MemberTable& fields = members_of(entry);
  for (auto place = fields.first(); place; place = fields.next(place)) {
    visit(place.element->name());
    visit(place.element->value());
  }
}

void visit_set(const Entry& entry, const VisitItem& visit) {
  SetMembers(entry, kAnySeed).for_each([&visit](const StringValue& member) { visit_value(visit, member); });
}

void visit_zset(const Entry& entry, const VisitItem& visit) {
  const ZsetView view(entry);
  view.walk(0, view.size(), Direction::kForward, [&visit](std::string_view member, double score) {
    visit(member);
    visit(score_item(score).view());
  });
}

Result<double> score_from(std::string_view bytes) {
  if (bytes.size() != sizeof(double)) return Error{"a score is not 8 bytes long"};
  const auto score = std::bit_cast<double>(load_fixed<std::uint64_t>(bytes));
  if (std::isnan(score)) return Error{"a score is not a number"};
  return score;
}

Result<void> add_string(Store& store, std::string_view key, const std::vector<std::string>& items,
                        UnixMs now) {
  for (const std::string& item : items) {
    const HashedKey hashed = store.hash(key);
    if (Place place = store.find(hashed, now, Use::kWrite); !place) {
      store.set_string(hashed, place, StringValue::encode(item), kNoDeadline, now);
    } else if (strings::append(store, key, item, now).status != strings::Status::kOk) {
      return Error{"a string is longer than the limit"};
    }
  }
  return {};
}

Result<void> add_list(Store& store, std::string_view key, const std::vector<std::string>& items, UnixMs now) {
  if (items.empty()) return {};
  const std::vector<std::string_view> views(items.begin(), items.end());
  lists::List(store, key, now, Use::kWrite).push(ListEnd::kBack, views);
  return {};
}

Result<void> add_set(Store& store, std::string_view key, const std::vector<std::string>& items, UnixMs now,
                     Repeats repeats) {
  if (items.empty()) return {};
  const std::vector<std::string_view> members(items.begin(), items.end());
  const bool refuses = repeats == Repeats::kRefuse;
  if (!refuses && store.level() < kLevelOfOneOrder) {
    sets::add_with_repeats(store, key, members, now);
  } else if (sets::add(store, key, members, now) != items.size() && refuses) {
    return Error{"a set has the same member twice"};
  }
  return {};
}

Result<void> add_zset(Store& store, std::string_view key, const std::vector<std::string>& items, UnixMs now) {
  if (items.size() % 2 != 0) return Error{"a sorted set has a member without a score"};
  zsets::Zset zset(store, key, now);
  for (std::size_t i = 0; i < items.size(); i += 2) {
    const Result<double> score = score_from(items[i + 1]);
    if (!score) return score.error();
    if (zset.add(items[i], *score).outcome != zsets::AddOutcome::kAdded) {
      return Error{"a sorted set has the same member twice"};
    }
  }
  return {};
}

Result<void> add_hash(Store& store, ItemForm form, std::string_view key,
                      const std::vector<std::string>& items, UnixMs now) {
  if (items.size() % 2 != 0) return Error{"a hash has a field without a value"};
  if (items.empty()) return {};
  if (form.has_field_deadlines) return add_timed_fields(store, key, items, now);
  const std::vector<std::string_view> pairs(items.begin(), items.end());
  if (hashes::set(store, key, pairs, now).count != items.size() / 2)
    return Error{"a hash has the same field twice"};
  return {};
}

// Commands trust the text, so it is checked here.
Result<void> add_document(Store& store, std::string_view key, const std::vector<std::string>& items,
                          UnixMs now) {
  if (items.empty()) return {};
  documents::Document document(store, key, now, Use::kWrite);
  if (document.exists() || items.size() > 1) return Error{"a document has more than one text"};
  const Result<json::Canonical> text = json::Canonical::of(items.front());
  if (!text) return Error{"a document is no JSON: " + text.error().message};
  document.set(text->text());
  return {};
}

}  // namespace

ValueNeeds needs_of(ItemForm form, std::span<const std::string_view> items) {
  ReleaseLevel level = kFirstLevel;
  if (form.type == ValueType::kStream) {
    for (const std::string_view item : items) level = std::max(level, level_of_stream_item(item));
  }
  return {form, level};
}

ValueNeeds needs_of(const Entry& entry) {
  if (entry.type() != ValueType::kStream) return {{entry.type(), entry.has_field_deadlines()}};
  return {{ValueType::kStream}, static_cast<const StreamValue&>(*entry.collection()).level()};
}

ValueNeeds needs_of(const Store& store) {
  return {{ValueType::kHash, store.timed_hashes() > 0}, store.values_level()};
}

std::size_t count_members(ValueType type, const std::vector<std::string>& items) {
  switch (type) {
    case ValueType::kStream:
      return count_entries(items);
    case ValueType::kString:
    case ValueType::kList:
    case ValueType::kSet:
    case ValueType::kZset:
    case ValueType::kHash:
    case ValueType::kJson:
      break;
  }
  return type_row(type).has_pairs ? items.size() / 2 : items.size();
}

void visit_items(const Entry& entry, const VisitItem& visit, UnixMs now) {
  switch (entry.type()) {
    case ValueType::kString:
      IntText scratch;
      return visit(entry.text(scratch));
    case ValueType::kList:
      return visit_list(entry, visit);
    case ValueType::kSet:
      return visit_set(entry, visit);
    case ValueType::kZset:
      return visit_zset(entry, visit);
    case ValueType::kHash:
      return visit_hash(entry, visit, now);
    case ValueType::kStream:
      return visit_stream(entry, visit);
    case ValueType::kJson:
      return visit(entry.packed());
  }
}

Result<void> add_items(Store& store, ItemForm form, std::string_view key,
                       const std::vector<std::string>& items, UnixMs now, Repeats repeats) {
  const Place place = store.find(key, now, Use::kWrite);
  if (place && place.entry->type() != form.type) return Error{"a key has values of two types"};
  switch (form.type) {
    case ValueType::kString:
      return add_string(store, key, items, now);
    case ValueType::kList:
      return add_list(store, key, items, now);
    case ValueType::kSet:
      return add_set(store, key, items, now, repeats);
    case ValueType::kZset:
      return add_zset(store, key, items, now);
    case ValueType::kHash:
      return add_hash(store, form, key, items, now);
    case ValueType::kStream:
      return add_stream(store, key, items, now);
    case ValueType::kJson:
      return add_document(store, key, items, now);
  }
  return Error{"a value of an unknown type"};
}

}  // namespace ringhold
