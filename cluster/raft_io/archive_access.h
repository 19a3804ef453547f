// ArchiveAccess is the interface through which a backup reads a replica's snapshots and committed entries. A
// pinned snapshot is not deleted while it is being read. The Driver implements this interface.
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
  // Pins the newest snapshot and the log after it for `reader`, replacing the reader's previous pin. Returns
  // nullopt if there is no snapshot.
  virtual std::optional<raft::SnapshotMeta> pin_newest(const Id128& reader) = 0;
  virtual void unpin(const Id128& reader) = 0;
  // Reads a range of the snapshot's file. `done` is called in a later callback, with null if the range cannot
  // be read.
  virtual void read_snapshot(const raft::SnapshotMeta& snapshot, std::uint64_t offset, std::size_t bytes_max,
                             std::function<void(raft::Payload)> done) = 0;
  // Reads about `bytes_max` of the applied entries that follow `after`. `done` is called immediately or
  // later. It gets an empty vector if there are no such entries yet. It gets nullopt if this log does not
  // contain `after`, or no longer contains the next entry.
  using Entries = std::optional<std::vector<raft::Entry>>;
  virtual void read_applied(raft::Position after, std::size_t bytes_max,
                            std::function<void(Entries)> done) = 0;

 protected:
  ~ArchiveAccess() = default;
};

}  // namespace ringhold::raft_io
