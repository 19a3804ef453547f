// The items of a stream in backups. Each begins with a letter; IDs and numbers are varints.
//
//   h  ID given last | largest ID deleted | entries ever added             first, and once
//   e  ID | fields (StreamFields)                                           each entry, ascending
//   g  last ID given out | entries read up to there + 1, 0: not known | name      each group, by name
//   c  number | seen at, ms | name                                          each of its consumers, by number
//   a  number | active at, ms; 2^64 - 1: never                              after a consumer that has this time
//   p  ID | consumer's number | delivered at, ms | deliveries               each of its pending entries
//   m  seconds | most of one producer | IDs ever added | duplicates         once, if it has producers
//   i  ID | length of the producer's name | that name | idempotent ID       each entry that they have added
//
// From version 7 on there are `m` and `i`, and a released entry has the consumer 0. Version 8 adds `a`.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/list/list_reader.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

// One item, taken apart.
struct StreamItem {
  enum class Kind : char {
    kHead = 'h',
    kEntry = 'e',
    kGroup = 'g',
    kConsumer = 'c',
    kActiveTime = 'a',
    kPending = 'p',
    kProducerMarks = 'm',
    kProduced = 'i'
  };
  Kind kind = Kind::kHead;
  StreamId id = {};            // of all but the items of a consumer and the marks of producers
  StreamId max_deleted = {};   // of the head
  std::uint64_t count = 0;     // entries ever added; entries read + 1; deliveries
  std::uint32_t consumer = 0;  // its number
  UnixMs time = 0;             // seen at; active at; delivered at
  std::string_view rest = {};  // fields, or a name
  std::string_view producer = {};
  ProducerMarks producer_marks = {};
};
std::string encode_stream_item(const StreamItem& item);
// Nullopt if it is malformed. `rest` is a view into `bytes`.
std::optional<StreamItem> decode_stream_item(std::string_view bytes);

// The level that a release needs for the item, beyond that of streams as such.
ReleaseLevel level_of_stream_item(std::string_view bytes);

// Reads the items one after the other, as they were when the reader was created.
class StreamReader final : public SlowReader {
 public:
  StreamReader(StreamValue& stream, std::size_t& held);
  ~StreamReader() { stream_.readers().remove(*this); }

  // Visits the next items, about `bytes_max` bytes of them; false once all have been read.
  bool read(std::size_t bytes_max, const std::function<void(std::string_view)>& visit);

 private:
  struct Part {
    std::vector<std::string> heads;  // items that come first
    std::size_t head = 0;
    char kind = 0;  // of the others
    std::optional<ListReader> items;
  };
  Part& add_part(char kind, const ItemsById& items, std::size_t& held);

  StreamValue& stream_;
  StreamSchemas schemas_;  // a copy, since the stream may replace those of entries that it trims
  std::list<Part> parts_;
};

// A time of a consumer or a pending entry, on a clock that is `later` ms ahead.
UnixMs shifted_time(std::uint64_t time, UnixMs later);
// The same for a time that may be StreamConsumer::kNeverActive.
UnixMs shifted_active_time(std::uint64_t time, UnixMs later);
// Shifts all such times in these items.
void shift_stream_times(std::vector<std::string>& items, UnixMs later);

// See value_items.h.
void visit_stream(const Entry& entry, const std::function<void(std::string_view)>& visit);
std::size_t count_entries(const std::vector<std::string>& items);
Result<void> add_stream(Store& store, std::string_view key, const std::vector<std::string>& items,
                        UnixMs now);

}  // namespace ringhold
