// The list of points whose past a replica keeps (kept_history.h), and the names of their files. The file
// `kept` has it, and so has the reply of ARCHIVE FLUSHES. README.md has the format.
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
// A kept file has this in front of the name that it had in the replica's directory.
inline constexpr std::string_view kKeptPrefix = "kept-";

// A moment within an entry. Replaying the segments on top of the snapshot leads there.
struct KeptPoint {
  enum class State : std::uint8_t { kWithoutFiles, kPending, kKept };

  raft::Position entry;
  std::uint32_t number = 0;  // among the points of that entry
  std::string note;          // the state machine's
  State state = State::kWithoutFiles;
  std::string snapshot;  // its name without the prefix; empty: the log begins with its first entry
  raft::LogIndex snapshot_index;
  std::uint32_t first_segment = 0;  // both are 0 until the entry is on this replica's disk
  std::uint32_t last_segment = 0;

  bool has_files() const { return state != State::kWithoutFiles; }
  // Without the prefix.
  std::vector<std::string> files() const;
};

struct KeptList {
  Id128 cluster;  // may be none
  Id128 shard;
  Id128 replica;
  std::string shard_name;
  std::chrono::milliseconds keep{0};      // for how long the replica keeps a point
  std::vector<KeptPoint> points;          // in the order of the log
  std::vector<std::string> members = {};  // the addresses of the shard's replicas; only in replies
};

std::string encode_kept_list(const KeptList& list);
// Nullopt if the bytes are damaged, or of a later format.
std::optional<KeptList> decode_kept_list(std::string_view bytes);

}  // namespace ringhold::raft_io
