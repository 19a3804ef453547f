// What SORT means: the elements of a list, set or sorted set in an order of their own, or of values that
// stand elsewhere.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "dataserver/store/memory/scratch.h"
#include "dataserver/store/store.h"

namespace ringhold::sorting {

struct SortOptions {
  bool descending = false;
  bool as_text = false;  // else as numbers
  // The result is stored, or a script gets it: it has to be the same whatever the form of a set.
  bool same_order = false;
  // Not at all: lists and sorted sets keep their own order, or its reverse.
  bool keep_order = false;
  // Elements are ordered by the values that this pattern leads to: see Lookups.
  std::optional<std::string_view> by;
  // LIMIT: `offset` elements of the result are skipped and `count` are taken, all if it is negative.
  std::int64_t offset = 0;
  std::int64_t count = -1;
};

enum class Status : std::uint8_t {
  kOk,
  kWrongType,
  kNotANumber,  // an element, or the value that it is ordered by
  kTooMany,     // elements to read: see limits::kSortElementsMax
  kTooMuch,     // what the pattern of `by` leads to: see Lookups
  kNoRoom,      // the scratch memory is spent
};
struct SortResult {
  Status status;
  std::vector<StringValue> elements;  // valid until the store changes
};
// A missing key counts as an empty list. Equal numbers are ordered by the bytes of the elements.
SortResult sort(Store& store, std::string_view key, const SortOptions& options, UnixMs now, Scratch& scratch);

// What patterns of BY and GET lead to. A short command can lead to the same large value again and again:
// there is a limit to the bytes of all patterns, elements and values together. It depends on nothing but the
// keys, so all replicas meet it at the same place.
class Lookups {
 public:
  Lookups(Store& store, UnixMs now) : store_(store), now_(now) {}

  // "#" leads to the element itself; else the element takes the place of the first '*', and that is the key
  // of a string, or, with "->field" behind it, of a hash. Nothing where there is no '*', no such key or
  // field, or a value of another type; nor once it is too much.
  std::optional<StringValue> value_of(std::string_view pattern, const StringValue& element);
  // Returns the key to which a pattern with a '*' leads, and the field if it names one.
  static std::pair<std::string, std::string_view> place_of(std::string_view pattern,
                                                           std::string_view element);
  // More than one value of the greatest size.
  bool are_too_much() const { return bytes_ > limits::kRequestBytesMax; }

 private:
  std::optional<StringValue> find(std::string_view pattern, std::string_view element);

  Store& store_;
  UnixMs now_;
  std::uint64_t bytes_ = 0;
};

// The items of a list that SORT stores. They are copied, since that list may replace the key that they are
// of.
class SortedItems {
 public:
  // Does nothing if `scratch` has no room for it.
  void add(const StringValue& item, Scratch& scratch);
  std::size_t size() const { return ends_.size(); }
  // Of the list, about.
  std::uint64_t bytes() const { return (text_.size() + 4 * size()) / 4 * 5; }
  // Puts them in the place of whatever the key holds; if there are none, the key is erased.
  void store_as_list(Store& store, std::string_view key, UnixMs now) const;

 private:
  ByteBuffer text_;
  std::deque<std::size_t> ends_;
};

}  // namespace ringhold::sorting
