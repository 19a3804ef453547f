// The encoding in which a shard reports changed keys for client-side caching.
//
//   for each key: database u8 | writer varint | name with its length
//
// An empty list means that all keys are invalid.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/database.h"

namespace ringhold {

struct Invalidation {
  Database database;
  std::string_view key;
  std::uint64_t writer = 0;  // The id of the client that changed the key, if that client uses NOLOOP.
};

void append_invalidation(ByteBuffer& out, const Invalidation& invalidation);
// An empty result means that all keys are invalid. Malformed input also yields an empty result.
std::vector<Invalidation> decode_invalidations(std::string_view bytes);

}  // namespace ringhold
