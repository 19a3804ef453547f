// RdbExport: writes records as an RDB file that Redis 7.0 and later, and every Valkey, load. If fields
// have deadlines, it needs Redis 7.4. A file in Valkey's dialect needs Valkey 9.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/formats/rdb_forms.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class RdbExport : public RecordSink {
 public:
  // Gets the file in pieces of about a megabyte. It may wait.
  using Write = std::function<Result<void>(std::string bytes)>;
  // A value in parts is kept in memory until its last part, since the format has its size in front.
  // `drops_field_deadlines`: fields that are due at `created_at` are left out, and the others never expire.
  // Precondition of take(): the database is not kOneRedisSource.
  static std::unique_ptr<RdbExport> make(Write write, UnixMs created_at,
                                         rdb::Dialect dialect = rdb::Dialect::kRedis,
                                         bool drops_field_deadlines = false);
  // Writes the end.
  virtual Result<void> finish() = 0;
  // What the user should know of the file; empty if there is nothing.
  virtual std::string warning() const = 0;
};

}  // namespace ringhold::transfer
