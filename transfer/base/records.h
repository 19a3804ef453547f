// Records: the form in which every source yields its keys, and every target takes them.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/base/result.h"
#include "common/base/value_type.h"
#include "dataserver/store/entry.h"

namespace ringhold::transfer {

// A database as its source numbers it. A Redis may have more than 16.
using SourceDatabase = std::uint32_t;
inline constexpr SourceDatabase kOneRedisSource = std::numeric_limits<SourceDatabase>::max();
// The databases that no client selects by their numbers count down from there, far from those of any Redis.
inline SourceDatabase source_database(Database database) {
  return database < kOneRedis ? database.number
                              : kOneRedisSource - SourceDatabase{database.number} + kOneRedis.number;
}
inline bool is_of_tenant(SourceDatabase database) {
  return database < kOneRedisSource && database >= kOneRedisSource - kTenantDatabases;
}
// The inverse of source_database().
inline Database own_database(SourceDatabase database) {
  return {static_cast<std::uint8_t>(
      database < kSelectableDatabases ? database : kOneRedisSource - database + kOneRedis.number)};
}
std::string source_database_name(SourceDatabase database);

// A whole key, or a part of a large one. Each part has all fields. Parts of one key are in order, but other
// records may come between them. The views are valid during the call that gets the record.
struct Record {
  SourceDatabase database = 0;
  std::string_view key;
  ValueType type = ValueType::kString;
  UnixMs deadline = kNoDeadline;  // otherwise at least 1; it may be over
  std::uint32_t idle_s = 0;
  // As in backups (dataserver/backup/backup_records.h). A field and its value are in the same part.
  std::span<const std::string_view> items;
  bool is_first = true;
  bool is_last = true;
  bool has_field_deadlines = false;  // see dataserver/backup/field_items.h

  ItemForm form() const { return {type, has_field_deadlines}; }
  void set_form(ItemForm form) {
    type = form.type;
    has_field_deadlines = form.has_field_deadlines;
  }
};

// Why something of a source does not fit into Ringhold.
enum class Misfit : std::uint8_t { kFieldDeadlines, kModule, kTooLarge, kDatabase, kFunction, kNotExact };
struct MisfitCause {
  Misfit reason = Misfit::kModule;
  std::string detail;             // completes the sentence "it does not fit: ..."
  std::string foreign_type = {};  // ForeignType::many, if the value has such a type
  bool operator==(const MisfitCause&) const = default;
};
// The detail of kFieldDeadlines.
inline constexpr const char* kFieldDeadlinesUnknown =
    "its shard does not know deadlines on fields yet: upgrade all its servers";
// As --skip names it.
std::string_view misfit_name(Misfit reason);
std::optional<Misfit> parse_misfit(std::string_view name);
std::string all_misfit_names();

// How a sink's error begins if the record itself is invalid. The reader of a file adds the place.
inline constexpr std::string_view kDamagedRecord = "the source is damaged";

// Any other error from a sink ends the reading, and comes back unchanged. A sink may wait (tasks.h).
class RecordSink {
 public:
  virtual ~RecordSink() = default;
  virtual Result<void> take(const Record& record) = 0;
  // The code of a library of functions.
  virtual Result<void> take_library(std::string_view code) = 0;
  // In place of all records of a key.
  virtual Result<void> take_misfit(SourceDatabase database, std::string_view key,
                                   const MisfitCause& cause) = 0;
  // Something was left out or changed. Each text comes once.
  virtual void warn(std::string_view /*text*/) {}
  // Called at least once for each megabyte, in any unit; it lets other tasks run.
  virtual void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) {}
};

// Something that can be read several times, with the same records in the same order, also by another process.
class Source {
 public:
  virtual ~Source() = default;
  // Errors name the file or object, the offset and the cause.
  virtual Result<void> read(RecordSink& sink) = 0;
  // Another number if the records may be others. Precondition: read() has succeeded once.
  virtual std::uint64_t fingerprint() const = 0;
};

}  // namespace ringhold::transfer
