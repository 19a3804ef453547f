// Encodes the keys of an export for a running Redis, counts them, and finds those that the server cannot hold.
// read_contents() blocks, so it must be called from a single task (transfer/base/tasks.h).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "transfer/commands/export_source.h"
#include "transfer/export/redis_sender.h"

namespace ringhold::transfer {

// The keys and libraries that one pass over the export's source has found.
struct ExportContents {
  struct KeyCounts {
    std::uint64_t all = 0;
    std::uint64_t without_expiry = 0;  // The number of keys that cannot expire.
  };
  std::array<KeyCounts, kSelectableDatabases> keys{};
  ExportSource::Origins origins;
  std::vector<std::string> libraries;
  std::uint64_t bytes = 0;
  // The number of keys that the server cannot hold, by reason. Keys that --skip leaves out are not counted.
  std::map<IncompatibilityKind, std::uint64_t> incompatible_keys;
  // One line of text for each of the first keys that the server cannot hold.
  std::vector<std::string> incompatible_lines;
  // The same keys as JSON objects, for the machine-readable report.
  std::vector<JsonObject> incompatible_fields;
  // The number of keys that --skip leaves out.
  std::uint64_t skipped = 0;
};

// Encodes all keys, and passes them to `sender` unless it is null.
Result<ExportContents> read_contents(const Context& context, ExportSource& source,
                                     const RedisAbilities& abilities, RedisSender* sender);

// Returns the failure that names the keys which the server at `url` cannot hold, with a remedy for each cause.
Report incompatible_keys_report(const ExportContents& contents, const std::string& url);

}  // namespace ringhold::transfer
