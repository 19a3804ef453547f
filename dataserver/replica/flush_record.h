// FlushRecord describes one shard's part of a FLUSHALL or FLUSHDB, or of another deletion that is kept like a
// flush. It is stored as the note of a raft_io::KeptPoint. README.md describes the format.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/base/ids.h"

namespace ringhold {

// These values are written to disk, so do not renumber them.
enum class FlushCause : std::uint8_t { kCommand, kLoad, kDrop };

struct FlushRecord {
  bool has_content() const { return !keys.empty() || libraries > 0; }

  // When the flush happened, by the clock that point-in-time restores use (ReplicatedStore::archive_time).
  UnixMs time = 0;
  // Identifies the flush, and is the same at all shards. It is 0 if a client sent the flush directly to this
  // shard.
  std::uint64_t id = 0;
  // The databases that the flush has cleared.
  DatabaseSet databases;
  // The epoch of the shard's topology, or 0 if the shard had no topology.
  std::uint64_t epoch = 0;
  // The number of cleared slots of database 0 that this shard served.
  std::uint32_t slots = 0;
  // The cleared unsharded databases that this shard served.
  DatabaseSet whole;
  // The number of deleted keys in each database that was not empty.
  std::map<Database, std::uint64_t> keys;
  TenantId tenant = kNoTenant;
  std::string tenant_name;
  // True if the flush differs from the recent flushes. See is_unusual() in flush_ranks.h.
  bool is_unusual = false;

  FlushCause cause = FlushCause::kCommand;
  // An encoded TenantTable with the owners of `databases`. Empty if the cause is a command.
  std::string tenants = {};
  // Identifies the restore or import that caused the flush (LoadSpec::name).
  std::uint64_t job = 0;
  // The description of that restore or import (LoadSpec::title), perhaps shortened.
  std::string title = {};
  // The number of function libraries that the shard had, if the restore or import changes functions.
  std::uint64_t libraries = 0;
  // The next three fields record what has happened to the flush since. Later log entries set them. See
  // FlushMark.
  DatabaseSet loaded = {};
  DatabaseSet undone = {};
  bool is_forgotten = false;
};

std::string encode_flush_record(const FlushRecord& record);
std::optional<FlushRecord> decode_flush_record(std::string_view bytes);

}  // namespace ringhold
