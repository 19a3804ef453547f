// What an import that follows stores with its job, so that another process can go on. Pure.
//
//   note      u8 1 | u8 is a cluster | v masters | master ... | v nodes | address ...
//   master    address | v ranges | (v first slot | v count) ...
//   position  for each master: u64 copy | bytes id | v offset | v database | u8 flags | address
//   flags     1: has skipped keys; 2: has stale keys; 4: has huge integers
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

// How much of one master a shard has. A MULTI is open there only beside a SpanningWrite.
struct MasterPosition {
  std::uint64_t copy = 0;  // drawn for each copy of the master's keys; 0: the shard has no whole one
  StreamMark mark;
  SourceDatabase database = 0;  // that the stream has selected
  // Only the process that has left keys out knows which later commands it has to drop.
  bool has_skipped_keys = false;
  Address address;  // where the master was
  // Likewise, only that process knows which keys it has yet to fetch.
  bool has_stale_keys = false;
  bool has_huge_integers = false;  // see JsonOrigin
};
using ShardPosition = std::vector<MasterPosition>;

std::string encode_position(const ShardPosition& position);
// Bytes that are no position give one without copies.
ShardPosition decode_position(std::string_view bytes, std::size_t masters);

std::string encode_source_note(const SourceShape& shape);
std::optional<SourceShape> decode_source_note(std::string_view bytes);

struct Resumption {
  MasterPosition from;       // of the shard that has least, with the id of the one that has most
  std::uint64_t needed = 0;  // the offset of that one
};
// Nullopt if the shards need a new copy of this master.
std::optional<Resumption> find_resumption(const std::vector<ShardPosition>& shards, std::size_t master);

}  // namespace ringhold::transfer
