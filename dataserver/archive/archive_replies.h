// The encoded replies of ARCHIVE, which ringhold-transfer reads. Later releases may append fields.
//
//   INFO   u8 1 if durable | u8 level | id shard | v life | v archive time | v first entry on disk
//          | v last applied | v largest value | v --max-memory | v bytes in use | u8 precision
//          | [v count × (id archive | v time of its last acknowledgement)]
//   LOG    v last applied | v count × (v index | v term | u8 kind | bytes payload)
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "common/base/release_level.h"
#include "common/wire/codec.h"

namespace ringhold {

struct ShardInfo {
  bool is_durable = false;
  ReleaseLevel level = kFirstLevel;  // The level that all replicas of the shard support.
  Id128 shard;                       // None for a cache without a topology.
  std::uint64_t life = 0;            // For a cache, a number that changes with each restart.
  UnixMs time = 0;                   // The timestamp that a new log entry would get in an archive now.
  raft::LogIndex first_entry;
  raft::LogIndex applied;
  std::uint64_t value_bytes_max = 0;
  std::uint64_t memory_bytes_max = 0;  // 0 means no limit.
  std::uint64_t used_bytes = 0;
  // The number of digits in the server's long double, on which the results of INCRBYFLOAT depend.
  std::uint8_t precision = 0;
  // The archives for which the shard keeps its log, each with the time of its last acknowledgement.
  std::map<Id128, UnixMs> claims = {};
};
std::string encode_shard_info(const ShardInfo& info);
std::optional<ShardInfo> decode_shard_info(std::string_view bytes);

struct LogRange {
  raft::LogIndex applied;  // The last applied entry when the range was read.
  std::vector<raft::Entry> entries;
};
std::string encode_log_range(const LogRange& range);
std::optional<LogRange> decode_log_range(std::string_view bytes);

// Encodes one entry of a LogRange. Archives store entries in the same format.
void write_log_entry(WireWriter& out, const raft::Entry& entry);
std::optional<raft::Entry> read_log_entry(WireReader& in);

// Information about an archive that `ringhold backup` reports to operators. The note follows the
// acknowledgement in the argument of ARCHIVE ACK, where earlier releases ignore it. It is turned into a
// cluster event, and is never written to a shard's log.
struct ArchiveNote {
  std::string location;
  // The archive can restore every point in time from this time on, by the archiver's clock. 0 means that it
  // cannot restore anything yet. 1 means that it covers everything since the cluster's first write.
  UnixMs covers_from = 0;
};
std::string encode_archive_note(const ArchiveNote& note);
// Returns an empty note if the bytes are missing or malformed.
ArchiveNote decode_archive_note(std::string_view bytes);

// The error codes of ARCHIVE that `ringhold backup` reacts to.
// GAP: the log does not continue after the requested entry.
inline constexpr std::string_view kArchiveGap = "GAP";
// NOSNAPSHOT: the snapshot is gone or has failed, so the backup process should ask for a new one.
inline constexpr std::string_view kArchiveNoSnapshot = "NOSNAPSHOT";
// DISPLACED: the token does not identify the backup process for which the shard currently keeps its log.
inline constexpr std::string_view kArchiveDisplaced = "DISPLACED";

}  // namespace ringhold
