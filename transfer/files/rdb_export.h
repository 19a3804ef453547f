// RdbExport: writes records as an RDB file that Redis 7.0 and later, and every Valkey, can load. If hash
// fields have expiry times, the file needs Redis 7.4. A file in Valkey's dialect needs Valkey 9.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/formats/rdb_forms.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class RdbExport : public RecordSink {
 public:
  // Receives the file in pieces of about a megabyte. It may suspend the task.
  using Write = std::function<Result<void>(std::string bytes)>;
  // A value that arrives in parts is buffered until its last part, because the format stores the size first.
  // If `drops_field_deadlines` is true, hash fields that have expired at `created_at` are omitted, and the
  // other fields are written without expiry times. Precondition of take(): the record's database is not
  // kOneRedisSource.
  static std::unique_ptr<RdbExport> make(Write write, UnixMs created_at,
                                         rdb::Dialect dialect = rdb::Dialect::kRedis,
                                         bool drops_field_deadlines = false);
  // Writes the end marker and the checksum.
  virtual Result<void> finish() = 0;
  // Returns a warning about the file's compatibility, or an empty string.
  virtual std::string warning() const = 0;
};

}  // namespace ringhold::transfer
