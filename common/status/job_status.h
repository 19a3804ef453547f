// The status that a shard reports about restores, imports and backups. It is sent in pongs, and shown by
// `ringhold status`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ringhold {

// A restore or import that has begun, and has neither finished nor been aborted.
struct JobStatus {
  std::string title;           // For example "import redis://old:6379".
  std::string phase;           // "begun", "loading" or "readable".
  std::string error;           // The reason why the job cannot continue, or empty.
  std::string id = {};         // The id for --job.
  std::int64_t silent_ms = 0;  // The time since the job's process last contacted the shard.
  // The number of keys that the job has handled so far, or nullopt if it has not reported that.
  std::optional<std::uint64_t> keys = {};
  std::uint64_t total_keys = 0;  // The number of keys in the source, for all shards. 0 means unknown.
  bool operator==(const JobStatus&) const = default;
};

// Returns the subcommand of `ringhold` that has begun the job with this title, and that can abort it.
inline std::string_view subcommand_of_job(std::string_view title) {
  return title.starts_with("import") ? "import" : title.starts_with("export") ? "export" : "restore";
}

// The progress of the backups that are copying a shard's snapshots.
struct CopyProgress {
  std::uint64_t bytes = 0;
  std::uint64_t total_bytes = 0;  // 0 means unknown.
  bool operator==(const CopyProgress&) const = default;
};

// Says what a restore did not take from a backup, although the target cluster had no users or revocations of
// its own. The values are written to disk, so do not renumber them.
enum class LeftOutUsers : std::uint8_t { kNone, kRevocations, kUsers };

}  // namespace ringhold
