// Turns records into values in the encoding of Redis 7.0, for an RDB file or a RESTORE payload. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/formats/rdb_writer.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

rdb::Type exported_type(ValueType type);
// The length that precedes a value: the bytes of a string, or the elements of a collection.
std::uint64_t exported_count(const Record& record);
// Returns false if the items are malformed. Precondition: the record is not a stream.
bool export_items(const Record& record, rdb::Writer& out);
// Fails if a field lacks its value, or a member its score.
Result<void> check_pairs(const Record& record);
Error cannot_export(std::string_view key, std::string_view why);
// The warning for a stream that has_losses().
std::string stream_losses_warning(std::string_view key);

class ExportedStream {
 public:
  // Returns false if the item is malformed, or out of place.
  bool add(std::string_view bytes);
  // Writes the form of Redis 7.0, which has neither producers nor released entries.
  void finish(rdb::Writer& out);
  bool has_losses() const { return has_losses_; }
  bool has_unportable_field() const { return writer_.has_unportable_field(); }

 private:
  bool add_entry(const rdb::EntryId& id, std::string_view encoded);

  rdb::StreamWriter writer_;
  rdb::StreamState state_;
  rdb::EntryId top_;
  // Maps the consumer numbers of the current group to their indexes.
  std::map<std::uint32_t, std::size_t> consumers_;
  std::vector<std::string_view> fields_;
  bool has_losses_ = false;
};

struct ExportedValue {
  // These two return false if the items are malformed.
  bool add(const Record& record);
  bool add_timed_items(const Record& record);
  // Leaves out the fields that are due at `now`, and forgets `earliest`.
  void drop_field_deadlines(UnixMs now);

  std::uint64_t count = 0;  // see exported_count()
  rdb::Writer body;         // the items, unless they are in `timed_items`
  ExportedStream stream;
  // The items of a hash with expiring fields. They are buffered, because the encoding depends on all expiry
  // times.
  std::vector<std::string> timed_items;
  UnixMs earliest = kNoDeadline;  // The earliest expiry time in `timed_items`.
};

// Keeps each value in memory until its last part has come, because the encoding begins with its size.
class ExportedValues {
 public:
  // Returns the value if this record completes it.
  Result<std::optional<ExportedValue>> add(const Record& record);
  // Fails if a value still lacks its last part.
  Result<void> check_all_whole() const;

 private:
  std::map<std::pair<SourceDatabase, std::string>, ExportedValue> open_;
};

}  // namespace ringhold::transfer
