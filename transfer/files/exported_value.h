// Turns records into values in the oldest RDB encoding that can hold them, for an RDB file or a RESTORE
// payload. This code does no I/O.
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

// Why the server that an export is for cannot hold a key or a library.
struct Misfit {
  IncompatibilityKind reason = IncompatibilityKind::kModule;
  std::string detail;
  std::string_view remedy;  // What the user can do, other than --skip. It refers to a string literal.
};

rdb::Type exported_type(ValueType type);
// Returns the length that precedes a value: the number of bytes in a string, or of elements in a collection.
std::uint64_t exported_count(const Record& record);
// Writes the record's items to `out`. Returns false if the items are malformed. Precondition: the record is
// not a stream.
bool export_items(const Record& record, rdb::Writer& out);
// Fails if a hash field lacks its value, or a member of a sorted set lacks its score.
Result<void> check_pairs(const Record& record);
Error cannot_export(std::string_view key, std::string_view why);
// Returns the warning for a stream for which ExportedStream::has_losses() is true.
std::string stream_losses_warning(std::string_view key);

// Collects the items of a stream, and encodes the stream.
class ExportedStream {
 public:
  // Adds one encoded StreamItem. Returns false if the item is malformed or out of order.
  bool add(std::string_view bytes);
  // Writes the stream in form(), which is at most `newest_form`. Below Form::kStream5, the stream loses its idempotent
  // producers and its released entries, and has_losses() then returns true. Below Form::kStream3, the server knows no
  // active times of consumers.
  void finish(rdb::Writer& out, rdb::Form newest_form);
  rdb::Form form() const { return state_.form(); }
  bool has_losses() const { return has_losses_; }
  bool has_unportable_field() const { return writer_.has_unportable_field(); }

 private:
  bool add_entry(const rdb::EntryId& id, std::string_view encoded);

  rdb::StreamWriter writer_;
  rdb::StreamState state_;
  rdb::EntryId last_entry_id_;
  // Maps the consumer numbers of the current group to their indexes.
  std::map<std::uint32_t, std::size_t> consumer_indexes_;
  std::vector<std::string_view> fields_;
  bool has_losses_ = false;
};

// One key's value, which is assembled from the key's records.
struct ExportedValue {
  // These two functions add the record's items, and return false if the items are malformed.
  bool add(const Record& record, rdb::Form newest_stream_form);
  bool add_timed_items(const Record& record);
  // Removes the hash fields that have expired at `now`, and resets `earliest_expiry`, so that the other
  // fields are exported without an expiry.
  void drop_field_deadlines(UnixMs now);

  std::uint64_t count = 0;  // The sum of exported_count() over the value's records.
  rdb::Writer body;         // The encoded items, unless they are in `timed_items`.
  ExportedStream stream;
  // The items of a hash with expiring fields. They are buffered, because the encoding depends on all expiry
  // times.
  std::vector<std::string> timed_items;
  UnixMs earliest_expiry = kNoDeadline;  // The earliest expiry time in `timed_items`.
};

// Keeps each value in memory until its last record has arrived, because the encoding begins with the value's
// size.
class ExportedValues {
 public:
  // See ExportedStream::finish().
  explicit ExportedValues(rdb::Form newest_stream_form) : newest_stream_form_(newest_stream_form) {}

  // Returns the value if this record completes it.
  Result<std::optional<ExportedValue>> add(const Record& record);
  // Fails if a value still lacks its last record.
  Result<void> check_all_complete() const;

 private:
  rdb::Form newest_stream_form_;
  std::map<std::pair<SourceDatabase, std::string>, ExportedValue> incomplete_values_;
};

}  // namespace ringhold::transfer
