// Reads one large key of a Redis with GETRANGE, LRANGE, SSCAN, HSCAN or ZSCAN, so that no single command
// blocks the source's clients. This must run in a task.
#pragma once

#include <optional>
#include <string_view>

#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

// Converts a reply to TYPE. Returns nullopt for types that only DUMP can read completely.
std::optional<ValueType> type_with_ranges(std::string_view name);

// Passes one large key to `sink`. `key` has all fields set except the items. `bytes` is the key's approximate
// size. Nothing is passed to `sink` if the key no longer exists.
Result<void> read_in_ranges(RedisNode& node, const Record& key, std::uint64_t bytes, RecordSink& sink);

}  // namespace ringhold::transfer
