// ReplicaNotes: a short text that each replica tells the others of its shard with its pings. Raft does not
// read it. A link carries a ping before any vote, so a leader has the notes of those who have elected it.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "cluster/raft/types.h"

namespace ringhold::raft_io {

// A ping with such a note fits into limits::kRaftSmallFrameBytesMax.
inline constexpr std::size_t kNoteBytesMax = 900;

struct ReplicaNotes {
  std::string own;  // At most kNoteBytesMax.
  // The last note of each other member that has sent one since this process started.
  std::map<raft::ReplicaId, std::string> of_members;
  // Called when `of_members` has changed. It must not use the replica.
  std::function<void()> on_change;
  // Sends `own` now. It is set while the replica has a Transport.
  std::function<void()> announce;
};

}  // namespace ringhold::raft_io
