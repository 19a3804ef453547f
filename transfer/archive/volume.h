// Volume: a folder of objects that one archiver has written, and the index that describes those objects.
// README.md has the object names and the encoding.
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

// Records that some slots or databases (units) entered a new state on a shard, at the log entry `index`.
struct UnitChange {
  // kFenced means that the shard still has the keys, but has frozen them for their hand-over to another
  // shard.
  enum class State : std::uint8_t { kServed, kFenced, kGone };
  std::uint64_t index = 0;
  UnixMs time = 0;
  TopologyVersion version;  // The version of the topology in the shard's log.
  State state = State::kServed;
  Id128 new_owner;  // Unless the state is kServed, the shard that receives the slots or databases.
  SlotSet units;
};

// Returns `units`, a set of slots and databases, in which each tenant database from number `placed` on is
// present exactly if the --one-redis database is. A tenant database that no topology has assigned yet is
// empty, and counts as being on the same shard as the --one-redis database.
SlotSet with_unplaced(SlotSet units, std::uint32_t placed = kSharedUnits);

struct Flush {
  UnixMs time = 0;
  DatabaseSet databases;
};

// A sequence of consecutively numbered objects in the volume's folder.
struct ObjectRun {
  std::uint32_t number = 0;  // The number of the record within its volume.
  std::uint32_t count = 0;
  std::uint64_t bytes = 0;  // The total size of the objects' bodies.
};

// Describes an archived snapshot. The snapshot belongs to a history, which is a sequence of a shard's log
// entries without a gap. A history begins with a snapshot, and may contain later snapshots.
struct SnapshotRecord {
  std::uint64_t history = 0;
  Id128 shard;
  std::string shard_name;
  bool is_cache = false;
  std::uint8_t precision = 0;  // See ShardInfo::precision.
  raft::Position position;     // The position of the last entry that the snapshot contains.
  UnixMs time = 0;
  TopologyVersion version;
  // The slots and databases that the shard serves or has frozen for a hand-over.
  std::vector<UnitChange> units;
  ObjectRun objects;  // If there are no objects, this is the empty state before the log's first entry.
};

// Describes a range of a shard's log entries in the archive.
struct LogRecord {
  std::uint64_t history = 0;
  // The index of the first entry.
  std::uint64_t first = 0;
  raft::Position last;
  // The time of the last entry, by the servers' clocks. For a cache, which has no entries, it is the time
  // until which its snapshot is used.
  UnixMs last_time = 0;
  ObjectRun objects;
  std::uint32_t state = 0;  // The number of the object after which the LogScanner's state was last stored.
  std::vector<UnitChange> changes;
  std::vector<Flush> flushes;
};

// A reading of the servers' time, together with the archiver's clock at that moment. A mark is recorded at
// the start of a volume, and whenever the offset between the two changes.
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
  Id128 cluster;          // The cluster's id, or the shard's id for a server without a topology.
  UnixMs written_at = 0;  // When the index was written, by the archiver's clock.
  // True if the backup has completed or is continuous. A one-time backup resumes only an unfinished volume.
  bool is_finished = false;
  // If another cluster used this archive before, the time at which this cluster first wrote to it. Otherwise
  // 0.
  UnixMs took_over_at = 0;
  // A random id that all volumes of an archive share. It is 0 in an archive that an earlier release created.
  std::uint64_t archive_id = 0;
  // These are deques, so that pointers to records stay valid when records are added.
  std::deque<SnapshotRecord> snapshots;
  std::deque<LogRecord> logs;
  std::vector<ClockMark> marks;
};

std::string make_volume_name(const Id128& cluster, UnixMs now, std::uint64_t token);
// Returns the time at which the volume was begun, or nullopt if `name` is not a volume's name.
std::optional<UnixMs> time_of_volume(std::string_view name);

std::string encode_index(const Volume& volume);
// Decodes an index, but does not set Volume::name. Returns nullopt if the index is malformed.
std::optional<Volume> decode_index(std::string_view bytes);

}  // namespace ringhold::transfer
