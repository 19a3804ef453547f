// Record: the common format in which every source yields its keys and every target receives them.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/base/result.h"
#include "common/types/value_type.h"
#include "dataserver/store/keyspace/entry.h"

namespace ringhold::transfer {

// A database number as the source uses it. A Redis may have more than 16 databases.
using SourceDatabase = std::uint32_t;
inline constexpr SourceDatabase kOneRedisSource = std::numeric_limits<SourceDatabase>::max();
// Returns the source number of a Ringhold database. The one-redis database and the tenants' databases get
// numbers that count down from kOneRedisSource, so that they cannot collide with the databases of a Redis.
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

// A whole key, or one part of a large key. Every part has all fields set. The parts of a key arrive in order,
// but other records may come between them. The string views are valid only during the call that receives the
// record.
struct Record {
  SourceDatabase database = 0;
  std::string_view key;
  ValueType type = ValueType::kString;
  UnixMs deadline = kNoDeadline;  // The expiry time: kNoDeadline, or at least 1. It may be in the past.
  std::uint32_t idle_s = 0;
  // The elements of the value, encoded as in backups (dataserver/backup/backup_records.h). A field and its
  // value are always in the same part.
  std::span<const std::string_view> items;
  bool is_first = true;
  bool is_last = true;
  bool has_field_deadlines = false;  // See dataserver/backup/field_items.h.

  ItemForm form() const { return {type, has_field_deadlines}; }
  void set_form(ItemForm form) {
    type = form.type;
    has_field_deadlines = form.has_field_deadlines;
  }
};

// The reason why a key or a function library of a source cannot be loaded into Ringhold. Such a key or
// library is called incompatible.
enum class IncompatibilityKind : std::uint8_t {
  kFieldDeadlines,
  kModule,
  kTooLarge,
  kDatabase,
  kFunction,
  kNotExact
};
struct Incompatibility {
  IncompatibilityKind reason = IncompatibilityKind::kModule;
  std::string detail;  // Completes the sentence "it does not fit: ...".
  std::string foreign_type =
      {};  // The type's name (ForeignType::plural_name), if Ringhold lacks the value's type.
  bool operator==(const Incompatibility&) const = default;
};
// Returns the name by which --skip refers to `reason`.
std::string_view incompatibility_name(IncompatibilityKind reason);
std::optional<IncompatibilityKind> parse_incompatibility(std::string_view name);
std::string all_incompatibility_names();

// The prefix of the error that a sink returns for an invalid record. A file reader adds the record's location
// to such an error.
inline constexpr std::string_view kDamagedRecord = "the source is damaged";

// Receives the records of a source. An error from a sink ends the reading. Source::read() returns that error
// unchanged, unless it begins with kDamagedRecord. A sink may suspend its task (see tasks.h).
class RecordSink {
 public:
  virtual ~RecordSink() = default;
  virtual Result<void> take(const Record& record) = 0;
  // Receives the source code of a function library.
  virtual Result<void> take_library(std::string_view code) = 0;
  // Receives a key that cannot be loaded, instead of that key's records.
  virtual Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                         const Incompatibility& cause) = 0;
  // Reports that the source has skipped or changed something. Each text is reported only once.
  virtual void warn(std::string_view /*text*/) {}
  // Reports progress, in any unit. A source calls this at least once per megabyte, so that the sink can yield
  // to other tasks.
  virtual void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) {}
};

// A sink that passes records, libraries and incompatible keys to another sink, unless a subclass overrides
// the function. It does not pass on warnings or progress.
class ForwardingSink : public RecordSink {
 public:
  explicit ForwardingSink(RecordSink& sink) : sink_(sink) {}
  Result<void> take(const Record& record) override { return sink_.take(record); }
  Result<void> take_library(std::string_view code) override { return sink_.take_library(code); }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    return sink_.take_incompatible(database, key, cause);
  }

 protected:
  RecordSink& inner() const { return sink_; }

 private:
  RecordSink& sink_;
};

// A source of records that can be read repeatedly. Every reading yields the same records in the same order,
// even in another process.
class Source {
 public:
  virtual ~Source() = default;
  // Passes all records to `sink`. An error names the file or object, the offset and the cause.
  virtual Result<void> read(RecordSink& sink) = 0;
  // Returns a number that changes whenever the records may have changed. Precondition: read() has succeeded
  // once.
  virtual std::uint64_t fingerprint() const = 0;
};

}  // namespace ringhold::transfer
