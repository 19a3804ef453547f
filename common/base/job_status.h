// What a shard reports of the restores and imports that fill it. It travels in pongs, and ends in `ringhold
// status`.
#pragma once

#include <cstdint>
#include <string>

namespace ringhold {

// A restore or import that has begun, and has neither ended nor been given up.
struct JobStatus {
  std::string title;           // "import redis://old:6379"
  std::string phase;           // "begun", "loading", "readable"
  std::string error;           // why it cannot go on; empty if it can
  std::string id = {};         // for --job; empty if an earlier release reports it
  std::int64_t silent_ms = 0;  // since its process was last heard of
  bool operator==(const JobStatus&) const = default;
};

// What a restore has left out of a backup, in a cluster that had nothing of the kind. The values are stored.
enum class LeftOutUsers : std::uint8_t { kNone, kRevocations, kUsers };

}  // namespace ringhold
