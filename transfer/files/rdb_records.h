// Reads Redis's RDB files and DUMP payloads as records.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "transfer/base/json_flavour.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

// Returns the next bytes, in any convenient amount. Returns an empty string at the end.
using ReadBytes = std::function<Result<std::string>()>;

struct RdbSummary {
  std::uint64_t bytes = 0;     // The size of the RDB, including its checksum.
  std::uint64_t checksum = 0;  // The checksum of the RDB's bytes. It is computed even if the RDB stores none.
  std::string rest;            // The bytes that were read beyond the end of the RDB.
  // The database that is selected at the start of the following replication stream. It comes from the field
  // repl-stream-db, and defaults to 0.
  SourceDatabase stream_database = 0;
  std::optional<JsonFlavour> flavour;  // Nullopt if the RDB does not name its server.
};

// Passes all keys to `sink`, including expired keys. Errors in the file begin with `prefix` and "at byte N:
// ". Errors of the sink are returned unchanged.
Result<RdbSummary> read_rdb(const ReadBytes& read, RecordSink& sink, const std::string& prefix = {});

// Passes the value in a DUMP payload to `sink`. `key` supplies the database, the name, the expiry time and
// the idle time.
Result<void> read_dump(std::string_view payload, const Record& key, RecordSink& sink);

}  // namespace ringhold::transfer
