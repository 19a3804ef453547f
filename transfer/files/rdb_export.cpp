#include "transfer/files/rdb_export.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/base/text.h"
#include "common/formats/crc64.h"
#include "common/formats/rdb_writer.h"
#include "dataserver/backup/field_items.h"

namespace ringhold::transfer {

namespace {

constexpr std::size_t kExportPieceBytes = limits::kMiB;
// Servers begin their files with another field: their version.
constexpr std::string_view kFirstExportedField = "ctime";

rdb::Form newest_stream_form(std::optional<rdb::Dialect> dialect) {
  if (!dialect) return rdb::Form::kStream2;
  return dialect == rdb::Dialect::kValkey ? rdb::Form::kStream3 : rdb::Form::kStream5;
}

class RdbFileExport final : public RdbExport {
 public:
  RdbFileExport(Write write, UnixMs created_at, RdbExportOptions options)
      : write_(std::move(write)),
        created_at_(created_at),
        options_(std::move(options)),
        is_for_valkey_(options_.dialect == rdb::Dialect::kValkey),
        values_(newest_stream_form(options_.dialect)) {
    out_.raw(is_for_valkey_ ? fmt::format("VALKEY{:03}", rdb::kFirstValkeyVersion)
                            : fmt::format("REDIS{:04}", rdb::kVersion));
    out_.opcode(rdb::Opcode::kField);
    out_.text(kFirstExportedField);
    out_.text(std::to_string(created_at / 1000));
  }

  Result<void> take(const Record& record) override {
    INVARIANT(record.database != kOneRedisSource);
    if (!record.is_first || !record.is_last || record.type == ValueType::kStream ||
        record.type == ValueType::kJson || record.has_field_deadlines)
      return take_part(record);
    if (Result<void> paired = check_pairs(record); !paired) return paired;
    if (begin_key(record, exported_count(record)) && !export_items(record, out_))
      return cannot_export(record.key, "its items are malformed");
    return flush_if_full();
  }

  Result<void> take_library(std::string_view code) override {
    out_.library(code);
    return flush_if_full();
  }

  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view key,
                                 const Incompatibility& cause) override {
    return cannot_export(key, cause.detail);
  }

  Result<void> finish() override {
    if (Result<void> whole = values_.check_all_complete(); !whole) return whole;
    out_.opcode(rdb::Opcode::kEnd);
    out_.little(rdb::crc64(out_.bytes(), checksum_), sizeof checksum_);
    return write_(out_.take());
  }

  std::string warning() const override {
    std::string all;
    const auto add = [&all](const std::string& text) {
      all.append(all.empty() ? "" : ". Also, ").append(text);
    };
    if (first_timed_hash_)
      add(fmt::format("fields of the hash \"{}\" have deadlines, so the file needs Redis 7.4 or later",
                      *first_timed_hash_));
    if (first_active_stream_ && !is_for_valkey_)
      add(fmt::format(
          "consumers of the stream \"{}\" have active times, so the file needs Redis 7.2 or later",
          *first_active_stream_));
    if (first_newest_stream_)
      add(fmt::format(
          "the stream \"{}\" has idempotent IDs or released entries, so the file needs Redis 8.8 or later",
          *first_newest_stream_));
    if (first_document_)
      add(fmt::format("the key \"{}\" is a JSON document, so the file needs a server with the JSON module",
                      *first_document_));
    if (first_lossy_stream_) add(stream_losses_warning(*first_lossy_stream_));
    return all;
  }

 private:
  std::optional<Misfit> misfit_of(const Record& record, const ExportedValue& value) const {
    // Neither the dialect nor a file's version tells the two kinds of servers apart.
    if (value.stream.has_unportable_field())
      return Misfit{IncompatibilityKind::kNotExact,
                    "it has a field of exactly 16378, 2097146 or 268435450 bytes, and every encoding of that "
                    "crashes some releases of Redis and Valkey",
                    "export to a running server, which can then save a file for its own release"};
    if (options_.dialect) return std::nullopt;
    if (record.type == ValueType::kJson)
      return Misfit{IncompatibilityKind::kModule, "it is a JSON document",
                    "say --format redis or --format valkey if that server has the JSON module"};
    if (value.earliest_expiry != kNoDeadline)
      return Misfit{IncompatibilityKind::kFieldDeadlines, "its fields have expiry times",
                    "say --format redis for Redis 7.4 or later, --format valkey for Valkey 9, "
                    "--no-field-deadlines to let the fields last for ever"};
    if (value.stream.has_losses())
      return Misfit{IncompatibilityKind::kNotExact,
                    "it has idempotent IDs, or entries that XNACK has released",
                    "say --format redis for Redis 8.8 or later, --format valkey for Valkey 9, export to a "
                    "running server"};
    return std::nullopt;
  }

  Result<void> take_part(const Record& record) {
    Result<std::optional<ExportedValue>> whole = values_.add(record);
    if (!whole) return whole.error();
    if (!*whole) return {};
    ExportedValue& value = **whole;
    if (options_.drops_field_deadlines && value.earliest_expiry != kNoDeadline)
      value.drop_field_deadlines(created_at_);
    if (const std::optional<Misfit> misfit = misfit_of(record, value); misfit && options_.on_misfit) {
      options_.on_misfit(record, *misfit);
      return {};
    }
    if (value.stream.form() == rdb::Form::kStream5 && !first_newest_stream_)
      first_newest_stream_ = printable(record.key);
    if (value.stream.form() == rdb::Form::kStream3 && !first_active_stream_)
      first_active_stream_ = printable(record.key);
    if (value.stream.has_losses() && !first_lossy_stream_) first_lossy_stream_ = record.key;
    if (!begin_key(record, value.count, value.earliest_expiry, value.stream.form())) return {};
    if (record.has_field_deadlines) return write_fields(value);
    for (std::size_t at = 0; at < value.body.bytes().size(); at += kExportPieceBytes) {
      out_.raw(value.body.bytes().substr(at, kExportPieceBytes));
      if (Result<void> flushed = flush_if_full(); !flushed) return flushed;
    }
    return {};
  }

  Result<void> write_fields(const ExportedValue& hash) {
    for (std::size_t i = 0; i < hash.timed_items.size(); i += 2) {
      const FieldItem field = decode_field_item(hash.timed_items[i]).value();
      if (hash.earliest_expiry == kNoDeadline) {
        out_.text(field.name);
        out_.text(hash.timed_items[i + 1]);
      } else if (is_for_valkey_) {
        out_.valkey_timed_field(field.name, hash.timed_items[i + 1], field.deadline);
      } else {
        out_.timed_field(field.name, hash.timed_items[i + 1], field.deadline);
      }
      if (Result<void> flushed = flush_if_full(); !flushed) return flushed;
    }
    return {};
  }

  // Writes everything that precedes the items. Returns false for an empty collection, which is not written.
  bool begin_key(const Record& record, std::uint64_t count, UnixMs earliest_field = kNoDeadline,
                 rdb::Form stream_form = rdb::Form::kStream2) {
    if (count == 0 && record.type != ValueType::kString) return false;
    if (std::exchange(database_, record.database) != record.database) {
      out_.opcode(rdb::Opcode::kDatabase);
      out_.length(record.database);
    }
    if (record.deadline != kNoDeadline) {
      out_.opcode(rdb::Opcode::kDeadlineMs);
      out_.little(static_cast<std::uint64_t>(record.deadline), sizeof(UnixMs));
    }
    if (record.idle_s > 0) {
      out_.opcode(rdb::Opcode::kIdle);
      out_.length(record.idle_s);
    }
    if (earliest_field == kNoDeadline) {
      record.type == ValueType::kStream ? out_.form(stream_form) : out_.type(exported_type(record.type));
      out_.text(record.key);
      if (record.type != ValueType::kStream && record.type != ValueType::kJson) out_.length(count);
      if (record.type == ValueType::kJson && !first_document_) first_document_ = printable(record.key);
    } else if (is_for_valkey_) {
      out_.form(rdb::Form::kValkeyTimedHash);
      out_.text(record.key);
      out_.length(count);
    } else {
      if (!first_timed_hash_) first_timed_hash_ = printable(record.key);
      out_.form(rdb::Form::kTimedHash);
      out_.text(record.key);
      out_.timed_hash(count, earliest_field);
    }
    return true;
  }

  Result<void> flush_if_full() {
    if (out_.bytes().size() < kExportPieceBytes) return {};
    checksum_ = rdb::crc64(out_.bytes(), checksum_);
    return write_(out_.take());
  }

  Write write_;
  UnixMs created_at_;
  RdbExportOptions options_;
  bool is_for_valkey_;
  rdb::Writer out_;
  std::uint64_t checksum_ = 0;                 // The checksum of the bytes flushed so far.
  SourceDatabase database_ = kOneRedisSource;  // Initially, no database is selected.
  ExportedValues values_;
  std::optional<std::string> first_active_stream_;
  std::optional<std::string> first_newest_stream_;
  std::optional<std::string> first_timed_hash_;
  std::optional<std::string> first_document_;
  std::optional<std::string> first_lossy_stream_;
};

}  // namespace

std::unique_ptr<RdbExport> RdbExport::make(Write write, UnixMs created_at, RdbExportOptions options) {
  return std::make_unique<RdbFileExport>(std::move(write), created_at, std::move(options));
}

bool RdbExport::is_saved_by_server(std::string_view head) {
  return (head.starts_with("REDIS") || head.starts_with("VALKEY")) &&
         !head.substr(0, kHeadBytes).ends_with(kFirstExportedField);
}

}  // namespace ringhold::transfer
