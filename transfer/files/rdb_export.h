// RdbExport: writes records as an RDB file, and keeps out the keys that the file's readers could not serve.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/formats/rdb_forms.h"
#include "transfer/files/exported_value.h"

namespace ringhold::transfer {

struct RdbExportOptions {
  // The server that will load the file, which must have the features that the keys use. Without a dialect,
  // the file is for every Redis from 7.0 on, and every Valkey.
  std::optional<rdb::Dialect> dialect = rdb::Dialect::kRedis;
  // If true, hash fields that have expired are omitted, and the other fields are written without expiry times.
  bool drops_field_deadlines = false;
  // Receives the keys that are left out because they do not fit. If it is null, all keys are written.
  std::function<void(const Record& record, const Misfit& misfit)> on_misfit = {};
};

class RdbExport : public RecordSink {
 public:
  // Receives the file in pieces of about a megabyte. It may suspend the task.
  using Write = std::function<Result<void>(std::string bytes)>;
  // A value that arrives in parts is buffered until its last part, because the format stores the size first.
  // Precondition of take(): the record's database is not kOneRedisSource.
  static std::unique_ptr<RdbExport> make(Write write, UnixMs created_at, RdbExportOptions options = {});
  // Returns true if a file that begins with these bytes is an RDB file that a server has saved, and not one of
  // an export. The first kHeadBytes are enough.
  static bool is_saved_by_server(std::string_view head);
  static constexpr std::size_t kHeadBytes = 16;

  // Writes the end marker and the checksum.
  virtual Result<void> finish() = 0;
  // Returns a warning that says which features the server needs, or an empty string.
  virtual std::string warning() const = 0;
};

}  // namespace ringhold::transfer
