// StateMachine: what a shard's committed entries are applied to: the store, with what belongs to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/raft/types.h"
#include "common/base/result.h"

namespace ringhold {
class SnapshotThrottle;
}  // namespace ringhold

namespace ringhold::raft_io {

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Whether entries of `term` and snapshots can be applied now. If false, it is busy and calls
  // Driver::resume() when done. `is_urgent`: it should abandon the current work.
  virtual bool may_change(raft::Term /*term*/, bool /*is_urgent*/) { return true; }

  // Applies a committed entry; called once for each, in order. The result must depend only on the state and
  // the entry.
  virtual void apply(const raft::Entry& entry) = 0;
  // A digest of what the last apply() did, equal on all replicas whose states are right. Nullopt: replicas
  // must not be compared at that entry, or at any before it.
  virtual std::optional<std::uint64_t> digest() const { return std::nullopt; }

  // Writes the state as of one moment to a file at `path`. The state machine chooses the moment, and calls
  // `about` in that same turn for a description to be stored with the state. (If it has to choose again, it
  // calls `about` again, and the last result counts.) `done` is called when the file is durable and has
  // passed the checks of restore(), or with an error, and then there is no file. One at a time.
  virtual void save(const std::string& path, std::function<std::string()> about,
                    std::function<void(Result<void>)> done) = 0;
  // Gives priority to the current save, if any, because the driver is waiting for it.
  virtual void hurry_save() {}
  // Lets the current save work for so long without giving way to others.
  virtual void grant_to_save(std::chrono::microseconds /*time*/) {}
  // About how many millionths of the current save are done.
  virtual std::uint64_t saved_millionths() const { return 0; }
  // Saves should use the disk as this allows. It lives as long as the driver.
  virtual void share_disk(SnapshotThrottle& /*share*/) {}
  // Reads the description that was stored with the state. With `all`, the whole file is verified. Blocks.
  virtual Result<std::string> inspect(const std::string& path, bool all) = 0;
  // Replaces the state by the one in the file; a current save ends with an error. Blocks. After an error, the
  // state must not be used.
  virtual Result<void> restore(const std::string& path) = 0;

  // A state machine whose files can be large does the same two things in steps.
  // A Check is given all bytes of a file in order, and has verified it if no call fails. Empty: use
  // inspect().
  using Check = std::function<Result<void>(std::string_view bytes)>;
  virtual Check begin_check(std::uint64_t /*file_bytes*/) { return {}; }
  // A Load does a short part of restore() in each call. It returns how far it has read the file, or nullopt
  // at the end. From begin_load() until then, the state is incomplete.
  using Load = std::function<Result<std::optional<std::uint64_t>>()>;
  virtual Load begin_load(const std::string& path) {
    return [this, path]() -> Result<std::optional<std::uint64_t>> {
      if (const Result<void> restored = restore(path); !restored) return restored.error();
      return std::optional<std::uint64_t>();
    };
  }

  // Resets to the state before the first entry; a current save ends with an error.
  virtual void clear() {}
  // The last entry that all archives have: the replica keeps later ones. Nullopt: no archive needs the log.
  virtual std::optional<raft::LogIndex> archived_up_to() const { return std::nullopt; }
  // The approximate size of a snapshot now.
  virtual std::uint64_t bytes() const = 0;
  // About how long restore() would take for that snapshot; rather too little than too much.
  virtual std::chrono::microseconds restore_time() const { return {}; }
};

}  // namespace ringhold::raft_io
