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

// Returns the next bytes, as many as is convenient; none at the end.
using ReadBytes = std::function<Result<std::string>()>;

struct RdbSummary {
  std::uint64_t bytes = 0;     // of the RDB, with its checksum
  std::uint64_t checksum = 0;  // of its bytes, also if it has none of its own
  std::string rest;            // what was read behind it
  // The database that a replication stream behind it begins with (the field repl-stream-db); 0 if it does not
  // say.
  SourceDatabase stream_database = 0;
  std::optional<JsonFlavour> flavour;  // nullopt if it does not name its server
};

// Errors of the file begin with `prefix` and "at byte N: "; those of the sink are unchanged.
// Keys whose deadline is over are yielded, too.
Result<RdbSummary> read_rdb(const ReadBytes& read, RecordSink& sink, const std::string& prefix = {});

// `key` has the database, the name, the deadline and the idle time; the payload gives the rest.
Result<void> read_dump(std::string_view payload, const Record& key, RecordSink& sink);

}  // namespace ringhold::transfer
