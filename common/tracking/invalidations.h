// Invalidations: the keys that have changed, as a shard sends them.
//
//   for each key: database u8 | writer varint | name with its length
//
// No key at all says that every key is invalid.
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
  std::uint64_t writer = 0;  // the id of the client that has changed it, if that has asked for NOLOOP
};

void append_invalidation(ByteBuffer& out, const Invalidation& invalidation);
// Empty if every key is invalid, which malformed bytes also mean.
std::vector<Invalidation> decode_invalidations(std::string_view bytes);

}  // namespace ringhold
