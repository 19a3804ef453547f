// The state that `import --follow` stores with its job, so that another process can resume the import.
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

// A shard's position in one master's replication stream. The position is inside a MULTI only next to a
// command on keys of several slots (SpanningWrite).
struct MasterPosition {
  std::uint64_t copy = 0;  // A random id of the master's full copy, or 0 if the shard has no complete copy.
  StreamMark mark;
  SourceDatabase database = 0;  // The database that the stream has selected.
  // True if incompatible keys were skipped. Only the process that skipped them knows which later commands to
  // drop, so another process cannot resume.
  bool has_skipped_keys = false;
  Address address;  // The master's last known address.
  // True if the values of some keys must still be fetched (stale_keys.h). Only the running process knows
  // these keys, so another process cannot resume.
  bool has_stale_keys = false;
  bool has_huge_integers = false;  // See JsonOrigin::has_huge_integers.
};
using ShardPosition = std::vector<MasterPosition>;

std::string encode_position(const ShardPosition& position);
// Decodes the result of encode_position(). Malformed input yields a position in which no master has a full
// copy.
ShardPosition decode_position(std::string_view bytes, std::size_t masters);

std::string encode_source_note(const SourceShape& shape);
std::optional<SourceShape> decode_source_note(std::string_view bytes);

// Says where to resume one master's replication stream.
struct Resumption {
  // The position of the shard that is furthest behind, with the replication id of the shard that is furthest
  // ahead.
  MasterPosition from;
  std::uint64_t needed = 0;  // The offset of the shard that is furthest ahead.
};
// Returns where to resume the stream of `master`, or nullopt if the shards need a new full copy.
std::optional<Resumption> find_resumption(const std::vector<ShardPosition>& shards, std::size_t master);

}  // namespace ringhold::transfer
