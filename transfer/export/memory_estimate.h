// Estimates the memory that a key takes in a Redis. This code does no I/O.
#pragma once

#include <cstdint>

#include "transfer/base/records.h"
#include "transfer/export/redis_abilities.h"

namespace ringhold::transfer {

// Returns the memory of a whole key, or of one part of a large key. The estimate errs on the low side, so that
// no export is refused that would fit. It leaves out the content of a stream, which a server stores as it is encoded.
std::uint64_t estimate_memory_bytes(const Record& record, const RedisAbilities& server);

}  // namespace ringhold::transfer
