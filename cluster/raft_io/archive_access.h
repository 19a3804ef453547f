// ArchiveAccess: what a replica lets an archiver read: snapshots, which stay while they are being read, and
// committed entries. The driver implements it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"

namespace ringhold::raft_io {

class ArchiveAccess {
 public:
  // Keeps the newest snapshot, and the log behind it, in place of the one that `reader` had. Nullopt if there
  // is none.
  virtual std::optional<raft::SnapshotMeta> pin_newest(const Id128& reader) = 0;
  virtual void unpin(const Id128& reader) = 0;
  // `done` is called in a later turn, with null if the range cannot be read.
  virtual void read_snapshot(const raft::SnapshotMeta& snapshot, std::uint64_t offset, std::size_t bytes_max,
                             std::function<void(raft::Payload)> done) = 0;
  // Reads applied entries that follow `after`, about `bytes_max` of them; none if there are none yet. `done`
  // is called at once or later, with nullopt if this log does not have that entry, or no longer has the next.
  using Entries = std::optional<std::vector<raft::Entry>>;
  virtual void read_applied(raft::Position after, std::size_t bytes_max,
                            std::function<void(Entries)> done) = 0;

 protected:
  ~ArchiveAccess() = default;
};

}  // namespace ringhold::raft_io
