// Volume: a folder of objects that one archiver has written, and the index that says what they are. README.md
// has the names and the encoding.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "cluster/topology/topology.h"

namespace ringhold::transfer {

// From one entry of a shard's log on, these units are in this state there.
struct UnitChange {
  enum class State : std::uint8_t { kServed, kFenced, kGone };
  std::uint64_t index = 0;
  UnixMs time = 0;
  TopologyVersion version;  // of the topology in the log
  State state = State::kServed;
  Id128 heir;  // the shard that is to get them, or has them
  SlotSet units;
};

// A database for tenants that no topology has placed yet is empty, and counts as being where the one behind
// --one-redis is. Returns `units` with those from number `placed` on set by that rule.
SlotSet with_unplaced(SlotSet units, std::uint32_t placed = kSharedUnits);

struct Flush {
  UnixMs time = 0;
  DatabaseSet databases;
};

// Numbered objects in the volume's folder.
struct ObjectRun {
  std::uint32_t number = 0;  // of the record, within its volume
  std::uint32_t count = 0;
  std::uint64_t bytes = 0;  // of their bodies
};

// A history is a sequence of a shard's entries without a gap. It begins with a snapshot, and may have more.
struct SnapshotRecord {
  std::uint64_t history = 0;
  Id128 shard;
  std::string shard_name;
  bool is_cache = false;
  std::uint8_t precision = 0;  // ShardInfo::precision
  raft::Position position;     // of its last entry
  UnixMs time = 0;
  TopologyVersion version;
  std::vector<UnitChange> units;  // those that are served or fenced
  ObjectRun objects;              // none: the empty state before the log's first entry
};

struct LogRecord {
  std::uint64_t history = 0;
  std::uint64_t first = 0;
  raft::Position last;
  UnixMs last_time = 0;  // of a cache, which has no entries: until when its snapshot stands in for it
  ObjectRun objects;
  std::uint32_t state = 0;  // the object after which LogScanner's state was stored last
  std::vector<UnitChange> changes;
  std::vector<Flush> flushes;
};

// What the archiver's clock showed at an archive time. Only where the two begin or cease to agree, and while
// they differ.
struct ClockMark {
  UnixMs clock = 0;
  UnixMs time = 0;
};

struct Volume {
  std::string object_name(const ObjectRun& run, std::uint32_t place) const;
  std::string state_name(const ObjectRun& run, std::uint32_t place) const;
  std::string folder() const { return "data/" + name; }
  std::string index_name(std::uint64_t number) const;
  std::uint64_t bytes() const;

  std::string name;
  Id128 cluster;             // of a server without a topology: its shard
  UnixMs written_at = 0;     // the index, by the archiver's clock
  bool is_finished = false;  // or its archiver follows the log: a single backup does not go on with it
  // When its cluster first wrote to this archive, if another cluster had written there before; else 0.
  UnixMs took_over_at = 0;
  // Random, and the same in all volumes of an archive; 0 in one that an earlier release has begun.
  std::uint64_t archive_id = 0;
  // Records stay where they are while others are added.
  std::deque<SnapshotRecord> snapshots;
  std::deque<LogRecord> logs;
  std::vector<ClockMark> marks;
};

std::string make_volume_name(const Id128& cluster, UnixMs now, std::uint64_t token);
// When it was begun; nullopt if it is no volume's name.
std::optional<UnixMs> time_of_volume(std::string_view name);

std::string encode_index(const Volume& volume);
// Without its name. Nullopt if it is malformed.
std::optional<Volume> decode_index(std::string_view bytes);

}  // namespace ringhold::transfer
