// Refill: replaces the state of a replica that was outvoted (consistency_check.h) by that of the majority.
//
//   save the own state aside ─▶ fetch a snapshot ─▶ wait until the own log has reached it ─▶ check it, and
//   make it the newest snapshot ─▶ load it, and apply the log behind it again
//
// A majority can be wrong, so the own state is not given up before it is in a file.
//
// Raft knows nothing of it: the replica keeps its log and its vote, and goes on acknowledging entries. The
// snapshot stands for entries that are committed and applied here, like one that it has taken itself. After
// any failure, the step is tried again or the fetch begins anew.
//
// Owned by the driver, on its loop. No callback follows its destruction.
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
    std::vector<raft::ReplicaId> sources;  // the majority
    raft::LogIndex least;                  // the last entry that was compared
    SendCheck send;
    std::function<bool()> may_save;         // whether the state is that of the applied entries
    std::function<void()> on_saved;         // snapshots can be taken again
    std::function<bool()> may_load;         // whether the state can be replaced now
    std::function<void(bool load)> on_end;  // false: no replica is left to fetch from
  };
  // The references must outlive it.
  Refill(const World& world, const raft::Core& core, SnapshotFiles& snapshots, Options options);

  void take(raft::ReplicaId from, const RefillChunk& chunk);
  // It does nothing more, and no callback follows.
  void stop() {
    timer_->stop();
    guard_.end();
  }

 private:
  enum class Step : std::uint8_t { kSave, kFetch, kAdopt, kLoad };

  void on_timer();
  void save();
  void on_saved(const Result<std::string>& path);
  void fetch();
  void request();
  void write(std::string data);
  void adopt();
  void fetch_again(const std::string& why);

  World world_;
  const raft::Core& core_;
  SnapshotFiles& snapshots_;
  Options options_;
  std::unique_ptr<Timer> timer_;
  Step step_ = Step::kSave;
  bool is_working_ = false;  // the disk is
  int tries_ = 0;            // without an answer from sources.front()
  std::optional<raft::SnapshotMeta> snapshot_;
  std::uint64_t stored_ = 0;  // bytes of it
  std::unique_ptr<WritableFile> file_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
