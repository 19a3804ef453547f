// Encodes the keys of an export for a running Redis, counts them, and finds those that the server cannot hold.
// read_contents() blocks, so it must be called from a single task (transfer/base/tasks.h).
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "transfer/commands/export_misfits.h"
#include "transfer/commands/export_source.h"
#include "transfer/export/final_look.h"
#include "transfer/export/redis_sender.h"

namespace ringhold::transfer {

// The keys and libraries that one pass over the export's source has found.
struct ExportContents {
  ExportMisfits misfits;
  ExportedState state = {};
  ExportSource::Origins origins = {};
  std::uint64_t bytes = 0;         // The size of the keys as they are sent.
  std::uint64_t memory_bytes = 0;  // An estimate of the memory that they take in the server.
  // The names of the commands that follow a key's first command.
  std::set<std::string, std::less<>> further_commands = {};
};

// Encodes all keys, and passes them to `sender` unless it is null.
Result<ExportContents> read_contents(const Context& context, ExportSource& source,
                                     const RedisAbilities& abilities, const ExportClocks& clocks,
                                     RedisSender* sender);

}  // namespace ringhold::transfer
