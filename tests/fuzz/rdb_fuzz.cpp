// An RDB file from anywhere: it is read alike however its bytes are split, and what was read survives an
// export.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "common/formats/crc64.h"
#include "dataserver/backup/field_items.h"
#include "transfer/base/limits.h"
#include "transfer/files/rdb_export.h"
#include "transfer/files/rdb_records.h"

namespace {

using namespace ringhold;
using namespace ringhold::transfer;

// Sums up the keys, whatever parts they come in, and exports them.
struct Digest final : RecordSink {
  Result<void> take(const Record& record) override {
    INVARIANT(record.is_first == is_complete && !record.items.empty());
    INVARIANT(record.deadline == kNoDeadline || record.deadline > 0);
    is_complete = record.is_last;
    if (record.is_first)
      sum = rdb::crc64(record.key,
                       sum + record.database + record.idle_s + static_cast<std::uint64_t>(record.deadline));
    for (std::size_t i = 0; i < record.items.size(); ++i) {
      // A hash without any deadline is exported in the plain form.
      const std::string_view item = record.items[i];
      const FieldItem field =
          record.has_field_deadlines && i % 2 == 0 ? decode_field_item(item).value() : FieldItem{item};
      sum = rdb::crc64(field.deadline == kNoDeadline ? field.name : item, sum);
    }
    INVARIANT(file->take(record).ok());
    return {};
  }
  Result<void> take_library(std::string_view code) override {
    sum = rdb::crc64(code, sum);
    return file->take_library(code);
  }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    INVARIANT(is_complete);
    return {};
  }

  // The error, if any.
  std::string read(std::string_view bytes, std::size_t chunk_bytes) {
    const auto more = [&]() -> Result<std::string> {
      std::string chunk(bytes.substr(0, chunk_bytes));
      bytes.remove_prefix(chunk.size());
      return chunk;
    };
    const Result<RdbSummary> summary = read_rdb(more, *this);
    INVARIANT(summary || summary.error().message.starts_with("at byte "));
    return summary ? std::string() : summary.error().message;
  }

  std::uint64_t sum = 0;
  bool is_complete = true;
  std::string exported;
  std::unique_ptr<RdbExport> file = RdbExport::make(
      [this](const std::string& piece) -> Result<void> {
        exported += piece;
        return {};
      },
      0);
};

}  // namespace

// The seeds are of version 4, which has no checksum: hardly any input would have the right one.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  limits::record_bytes = 8;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  Digest whole;
  Digest split;
  const std::string error = whole.read(bytes, size);
  INVARIANT(split.read(bytes, 1 + size % 7) == error && split.sum == whole.sum);
  if (!error.empty()) return 0;
  INVARIANT(whole.file->finish().ok());
  Digest copy;
  INVARIANT(copy.read(whole.exported, whole.exported.size()).empty());
  // An export sorts the producers of a stream, which changes the digest.
  INVARIANT(copy.sum == whole.sum || whole.file->warning().find("has idempotent IDs") != std::string::npos);
  return 0;
}
