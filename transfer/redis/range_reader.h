// Reads one large key of a Redis with GETRANGE, LRANGE, SSCAN, HSCAN or ZSCAN, so that no command holds up
// its clients. For code in a task.
#pragma once

#include <optional>
#include <string_view>

#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

// By the reply to TYPE. Nullopt for the types that only DUMP shows in full.
std::optional<ValueType> type_with_ranges(std::string_view name);

// `key`: all but the items. `bytes`: about its size. The sink gets nothing if the key has gone.
Result<void> read_in_ranges(RedisNode& node, const Record& key, std::uint64_t bytes, RecordSink& sink);

}  // namespace ringhold::transfer
