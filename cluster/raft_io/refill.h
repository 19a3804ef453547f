// Refill replaces the state of a replica that differs from the majority (consistency_check.h) with the state
// of the majority.
//
// 1. Save this replica's state to a separate file.
// 2. Fetch a snapshot from a replica of the majority.
// 3. Wait until this replica's log has reached that snapshot.
// 4. Verify the snapshot, and make it the newest snapshot.
// 5. Load it, and apply the entries after it again.
//
// The first step is needed because a majority can be wrong, too.
//
// Raft is not involved: the replica keeps its log and its vote, and continues to acknowledge entries. The
// fetched snapshot covers only entries that are committed and applied here, just like a snapshot that the
// replica took itself. After any failure, the step is retried or the fetch starts over.
//
// Owned by the Driver, on its event loop. No callback is called after its destruction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft/core.h"
#include "cluster/raft_io/check_messages.h"
#include "cluster/raft_io/snapshot_files.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

class Refill {
 public:
  struct Options {
    std::vector<raft::ReplicaId> sources;  // The replicas of the majority.
    raft::LogIndex least;                  // The last entry that was compared.
    SendCheck send;
    std::function<bool()> may_save;  // Returns true if the state reflects exactly the applied entries.
    std::function<void()> on_saved;  // Called when snapshots can be taken again.
    std::function<bool()> may_load;  // Returns true if the state can be replaced now.
    // Called at the end. `load` is true if the fetched snapshot should be loaded, and false if no replica is
    // left to fetch from.
    std::function<void(bool load)> on_end;
  };
  // The references must outlive this object.
  Refill(const World& world, const raft::Core& core, SnapshotFiles& snapshots, Options options);

  void on_chunk(raft::ReplicaId from, const RefillChunk& chunk);
  // Stops all work. No callback is called afterwards.
  void stop() {
    retry_timer_->stop();
    guard_.end();
  }

 private:
  enum class Step : std::uint8_t { kSave, kFetch, kAdopt, kLoad };

  void on_timer();
  void save();
  void on_saved(const Result<std::string>& path);
  void fetch();
  void request_chunk();
  void write(std::string data);
  void adopt();
  void fetch_again(const std::string& why);

  World world_;
  const raft::Core& core_;
  SnapshotFiles& snapshots_;
  Options options_;
  std::unique_ptr<Timer> retry_timer_;
  Step step_ = Step::kSave;
  bool is_disk_busy_ = false;    // True while a disk operation is in progress.
  int unanswered_requests_ = 0;  // The number of requests to sources.front() without an answer.
  std::optional<raft::SnapshotMeta> snapshot_;
  std::uint64_t stored_bytes_ = 0;  // The number of bytes of `snapshot_` that have been written.
  std::unique_ptr<WritableFile> file_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
