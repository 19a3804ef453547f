// RedisAbilities: the features and limits of the Redis that an export writes to.
#pragma once

#include <cstddef>

#include "common/formats/rdb_forms.h"
#include "transfer/export/limits.h"

namespace ringhold::transfer {

// The global variables of Ringhold's Lua that not every server has.
struct LuaGlobals {
  bool has_server = false;  // Only Valkey has `server`.
  bool has_os = false;      // Redis has `os` from 7.4 on, and Valkey from 8.0 on.
};

// The bounds up to which a server stores a collection in one listpack.
struct CompactBounds {
  std::size_t items = 128;
  std::size_t item_bytes = 64;
};

struct RedisAbilities {
  bool has_field_deadlines = false;
  bool has_documents = false;
  rdb::Form newest_stream_form = rdb::Form::kStream2;
  LuaGlobals lua;
  std::size_t argument_bytes_max = limits::kRedisArgumentBytesMax;
  std::size_t request_bytes_max = limits::kRedisRequestBytesMax;  // The maximum size of one transaction.

  // The following fields decide how much memory a key takes.
  bool has_lean_tables =
      false;  // True from Redis 8.2 and Valkey 8.1 on, whose tables have no separate entries.
  bool has_jemalloc = false;
  bool has_short_scores = false;       // False for Redis 7.0, which writes a fraction with 17 digits.
  bool packs_field_deadlines = false;  // False for Valkey, which has no listpack with expiring fields.
  std::size_t list_compress_depth = 0;
  CompactBounds hashes = {.items = 512};
  CompactBounds sets;
  CompactBounds sorted_sets;
  std::size_t intset_items = 512;
};

}  // namespace ringhold::transfer
