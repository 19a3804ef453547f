#include "dataserver/store/types/sort.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <string>
#include <utility>

#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/set/set_members.h"
#include "dataserver/store/types/zset/zset_view.h"

namespace ringhold::sorting {

namespace {

// Elements, of which some are passed over; in the order of the key's type, or its reverse.
struct Window {
  std::size_t first = 0;
  std::size_t count = 0;
  bool reversed = false;
};

struct Item {
  StringValue element;
  StringValue text = StringValue::raw("");  // that it is ordered by
  double number = 0;
  std::uint32_t position = 0;
  bool has_text = false;  // without one, it counts as 0, and as text comes before all others
};

// --- reading the elements ---

void read_list(Store& store, std::string_view key, const Window& window, UnixMs now,
               std::vector<StringValue>& elements) {
  const lists::List list(store, key, now, Use::kWrite);  // the hit was counted already
  std::size_t left = window.count;
  if (left == 0) return;
  const std::size_t at = window.reversed ? list.size() - 1 - window.first : window.first;
  list.walk(at, window.reversed ? ListEnd::kFront : ListEnd::kBack, [&](const StringValue& item) {
    elements.push_back(item);
    return --left > 0;
  });
}

void read_zset(const ZsetView& view, const Window& window, std::vector<StringValue>& elements) {
  if (window.count == 0) return;
  const std::size_t at = window.reversed ? view.size() - 1 - window.first : window.first;
  const auto direction = window.reversed ? Direction::kBackward : Direction::kForward;
  view.walk(at, window.count, direction, [&elements](std::string_view member, double) {
    elements.push_back(StringValue::encode(member));
  });
}

// A set's elements come in the order of SMEMBERS; the window is that of the others.
std::vector<StringValue> read_elements(Store& store, std::string_view key, const Place& place,
                                       const Window& window, UnixMs now) {
  std::vector<StringValue> elements;
  elements.reserve(window.count);
  switch (place.entry->type()) {
    case ValueType::kList:
      read_list(store, key, window, now, elements);
      break;
    case ValueType::kZset:
      read_zset(ZsetView(*place.entry), window, elements);
      break;
    case ValueType::kSet:
      SetMembers(*place.entry, store.member_seed(key)).for_each([&elements](const StringValue& member) {
        elements.push_back(member);
      });
      break;
    case ValueType::kString:
    case ValueType::kHash:
    case ValueType::kStream:
    case ValueType::kJson:
      break;
  }
  return elements;
}

std::size_t size_of(Store& store, std::string_view key, const Place& place, UnixMs now) {
  switch (place.entry->type()) {
    case ValueType::kList:
      return lists::List(store, key, now, Use::kWrite).size();
    case ValueType::kZset:
      return ZsetView(*place.entry).size();
    case ValueType::kSet:
      return SetMembers(*place.entry, store.member_seed(key)).size();
    case ValueType::kString:
    case ValueType::kHash:
    case ValueType::kStream:
    case ValueType::kJson:
      break;
  }
  return 0;
}

// --- ordering them ---

// As C's strtod reads it, up to a NUL; nothing at all is 0.
std::optional<double> parse_number(std::string_view text, std::string& terminated) {
  terminated = text;
  char* end = nullptr;
  errno = 0;
  const double number = std::strtod(terminated.c_str(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(number)) return std::nullopt;
  return number;
}

Status find_weights(Store& store, const SortOptions& options, std::vector<Item>& items, UnixMs now,
                    const Scratch& scratch) {
  Lookups lookups(store, now);
  std::string terminated;
  bool good = true;
  for (Item& item : items) {
    const auto text = options.by ? lookups.value_of(*options.by, item.element) : item.element;
    if (!text) continue;
    item.text = *text;
    item.has_text = true;
    if (options.as_text) continue;
    if (3 * text->bytes().size() > scratch.left()) return Status::kNoRoom;
    IntText digits;
    const auto number = parse_number(text->text(digits), terminated);
    good = good && number;
    item.number = number.value_or(0);
  }
  if (lookups.are_too_much()) return Status::kTooMuch;
  return good ? Status::kOk : Status::kNotANumber;
}

int compare_texts(const StringValue& a, const StringValue& b) {
  IntText a_digits;
  IntText b_digits;
  const std::string_view one = a.text(a_digits);
  const std::string_view other = b.text(b_digits);
  // Many elements may lead to the same large value.
  return one.data() == other.data() && one.size() == other.size() ? 0 : one.compare(other);
}

int compare(const Item& a, const Item& b, const SortOptions& options) {
  if (options.as_text)
    return a.has_text == b.has_text ? compare_texts(a.text, b.text) : int{a.has_text} - int{b.has_text};
  if (a.number != b.number) return a.number < b.number ? -1 : 1;
  return a.element == b.element ? 0 : compare_texts(a.element, b.element);
}

// What compares as equal keeps its order, but a set has none.
void order(std::vector<Item>& items, const SortOptions& options, ValueType type) {
  std::sort(items.begin(), items.end(), [&options, type](const Item& a, const Item& b) {
    const int compared = compare(a, b, options);
    if (compared != 0) return options.descending ? compared > 0 : compared < 0;
    return type == ValueType::kSet ? compare_texts(a.element, b.element) < 0 : a.position < b.position;
  });
}

// The part of `size` elements that is wanted.
Window limited(std::size_t size, const SortOptions& options) {
  const auto all = static_cast<std::int64_t>(size);
  const std::int64_t first = std::clamp<std::int64_t>(options.offset, 0, all);
  const std::int64_t left = all - first;
  const std::int64_t count = options.count < 0 ? left : std::min(options.count, left);
  return {static_cast<std::size_t>(first), static_cast<std::size_t>(count)};
}

std::vector<StringValue> cut(std::vector<StringValue> elements, const Window& window) {
  elements.erase(elements.begin(), elements.begin() + static_cast<std::ptrdiff_t>(window.first));
  elements.erase(elements.begin() + static_cast<std::ptrdiff_t>(window.count), elements.end());
  return elements;
}

}  // namespace

SortResult sort(Store& store, std::string_view key, const SortOptions& given, UnixMs now, Scratch& scratch) {
  const Place place = store.find(key, now, Use::kRead);
  if (!place) return {Status::kOk, {}};
  const ValueType type = place.entry->type();
  if (!type_row(type).can_be_sorted) return {Status::kWrongType, {}};
  SortOptions options = given;
  if (options.keep_order && type == ValueType::kSet && options.same_order) {
    options.keep_order = false;
    options.as_text = true;
    options.by.reset();
  }
  const std::size_t size = size_of(store, key, place, now);
  const Window window = limited(size, options);
  const bool reads_window = options.keep_order && type != ValueType::kSet;
  const std::size_t count = reads_window ? window.count : size;
  if (count > limits::kSortElementsMax) return {Status::kTooMany, {}};
  if (!scratch.take(count * (sizeof(StringValue) + (options.keep_order ? 0 : sizeof(Item)))))
    return {Status::kNoRoom, {}};
  if (reads_window) {
    const Window part{window.first, window.count, options.descending};
    return {Status::kOk, read_elements(store, key, place, part, now)};
  }
  std::vector<StringValue> elements = read_elements(store, key, place, {0, size}, now);
  if (options.keep_order) return {Status::kOk, cut(std::move(elements), window)};
  std::vector<Item> items;
  items.reserve(elements.size());
  for (const StringValue& element : elements)
    items.push_back({.element = element, .position = static_cast<std::uint32_t>(items.size())});
  if (const Status status = find_weights(store, options, items, now, scratch); status != Status::kOk)
    return {status, {}};
  order(items, options, type);
  for (std::size_t i = 0; i < items.size(); ++i) elements[i] = items[i].element;
  return {Status::kOk, cut(std::move(elements), window)};
}

std::optional<StringValue> Lookups::value_of(std::string_view pattern, const StringValue& element) {
  if (are_too_much()) return std::nullopt;
  IntText digits;
  const std::string_view text = element.text(digits);
  bytes_ += pattern.size() + text.size();
  if (pattern == "#") return element;
  const std::optional<StringValue> value = find(pattern, text);
  if (value) bytes_ += value->text(digits).size();
  return value;
}

std::pair<std::string, std::string_view> Lookups::place_of(std::string_view pattern,
                                                           std::string_view element) {
  const std::size_t star = pattern.find('*');
  std::string_view rest = pattern.substr(star + 1);
  std::string_view field;
  const std::size_t arrow = rest.find("->");
  if (arrow != std::string_view::npos && arrow + 2 < rest.size()) {
    field = rest.substr(arrow + 2);
    rest = rest.substr(0, arrow);
  }
  return {std::string(pattern.substr(0, star)).append(element).append(rest), field};
}

// A look-up changes only what has expired, so it leaves the results of earlier ones valid.
std::optional<StringValue> Lookups::find(std::string_view pattern, std::string_view element) {
  if (!pattern.contains('*')) return std::nullopt;
  const auto [key, field] = place_of(pattern, element);
  if (!field.empty()) {
    const auto fields = hashes::read(store_, key, now_);
    return fields ? fields->find(field) : std::nullopt;
  }
  const Place place = store_.find(key, now_, Use::kRead);
  if (!place || place.entry->type() != ValueType::kString) return std::nullopt;
  IntText digits;
  return StringValue::encode(place.entry->text(digits));
}

void SortedItems::add(const StringValue& item, Scratch& scratch) {
  IntText digits;
  const std::string_view text = item.text(digits);
  const std::size_t growth =
      text_.size() < limits::kLargeBytesMin ? 3 * text.size() : text.size() / 4 * 5 + 1;
  if (!scratch.take(sizeof(std::size_t) + growth)) return;
  text_.append(text);
  ends_.push_back(text_.size());
}

void SortedItems::store_as_list(Store& store, std::string_view key, UnixMs now) const {
  constexpr std::size_t kItemsAtOnce = 4096;
  const HashedKey hashed = store.hash(key);
  if (const Place old = store.find(hashed, now, Use::kWrite))
    store.erase(hashed, old, ends_.empty() ? KeyEvent::kDel : KeyEvent::kOverwritten);
  lists::List list(store, key, now, Use::kWrite);
  std::vector<std::string_view> items;
  for (std::size_t i = 0; i < ends_.size(); ++i) {
    const std::size_t begin = i == 0 ? 0 : ends_[i - 1];
    items.push_back(text_.view().substr(begin, ends_[i] - begin));
    if (items.size() < kItemsAtOnce && i + 1 < ends_.size()) continue;
    list.push(ListEnd::kBack, items);
    items.clear();
  }
}

}  // namespace ringhold::sorting
