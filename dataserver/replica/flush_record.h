// FlushRecord: one shard's part of a FLUSHALL or FLUSHDB, or of a deletion that is kept like one. It is the
// note of a raft_io::KeptPoint; README.md has the format.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/base/ids.h"

namespace ringhold {

// The values are stored.
enum class FlushCause : std::uint8_t { kCommand, kLoad, kDrop };

struct FlushRecord {
  bool has_content() const { return !keys.empty() || libraries > 0; }

  UnixMs time = 0;          // archive time
  std::uint64_t id = 0;     // the same at all shards; 0: the client has sent it to this shard itself
  DatabaseSet databases;    // that the command clears
  std::uint64_t epoch = 0;  // of the shard's topology; 0: it had none
  // What this shard had of them.
  std::uint32_t slots = 0;  // of database 0
  DatabaseSet whole;
  std::map<Database, std::uint64_t> keys;  // of databases that had some
  TenantId tenant = kNoTenant;
  std::string tenant_name;
  bool is_unusual = false;  // see flush_ranks.h

  FlushCause cause = FlushCause::kCommand;
  std::string tenants = {};     // unless a command is the cause: a TenantTable with the owners of `databases`
  std::uint64_t job = 0;        // LoadSpec::name
  std::string title = {};       // LoadSpec::title, perhaps shortened
  std::uint64_t libraries = 0;  // that the shard had, if the load changes functions
  // Set by later entries: see FlushMark.
  DatabaseSet loaded = {};
  DatabaseSet undone = {};
  bool is_forgotten = false;
};

std::string encode_flush_record(const FlushRecord& record);
std::optional<FlushRecord> decode_flush_record(std::string_view bytes);

}  // namespace ringhold
