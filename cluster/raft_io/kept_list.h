// The list of log points whose history a replica keeps (kept_history.h), with the names of their files. The
// list is stored in the file `kept`, and is also the reply of ARCHIVE FLUSHES. README.md has the format.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "common/base/ids.h"

namespace ringhold::raft_io {

inline constexpr std::string_view kKeptListName = "kept";
// The name of a kept file is this prefix, followed by the file's original name in the replica's directory.
inline constexpr std::string_view kKeptPrefix = "kept-";

// A recovery point: a point in time within a log entry. Replaying the segments on top of the snapshot
// reproduces the state at that point.
struct KeptPoint {
  enum class State : std::uint8_t { kWithoutFiles, kPending, kKept };

  raft::Position entry;
  std::uint32_t number = 0;  // Distinguishes several points within one entry.
  std::string note;          // Opaque data of the state machine.
  State state = State::kWithoutFiles;
  // The snapshot's file name without the prefix. Empty if the log starts at its first entry.
  std::string snapshot;
  raft::LogIndex snapshot_index;
  std::uint32_t first_segment = 0;  // Both segment numbers are 0 until the entry is on this replica's disk.
  std::uint32_t last_segment = 0;

  bool has_files() const { return state != State::kWithoutFiles; }
  // Returns the names of the point's files, without the prefix.
  std::vector<std::string> files() const;
};

struct KeptList {
  Id128 cluster;  // The cluster's id. May be none.
  Id128 shard;
  Id128 replica;
  std::string shard_name;
  std::chrono::milliseconds keep{0};      // How long the replica keeps a recovery point.
  std::vector<KeptPoint> points;          // In log order.
  std::vector<std::string> members = {};  // The addresses of the shard's replicas. Set only in replies.
};

std::string encode_kept_list(const KeptList& list);
// Returns nullopt if the bytes are damaged, or in a later format.
std::optional<KeptList> decode_kept_list(std::string_view bytes);

}  // namespace ringhold::raft_io
