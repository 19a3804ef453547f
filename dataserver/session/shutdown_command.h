// ShutdownCommand executes SHUTDOWN at a data server. Each server has one instance.
//
// The backup file is saved while the server is still running, so that SHUTDOWN can fail if the save fails.
// Only then is the server asked to stop. A cache refuses writes during the save, so the file contains every
// acknowledged write.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "common/session/shutdown_arguments.h"
#include "dataserver/shard/cache_backups.h"

namespace ringhold {

class ShutdownCommand {
 public:
  // `file` is null unless the shard is a cache with a backup file.
  ShutdownCommand(LocalShard& shard, CacheBackups* file, std::function<void()> stop)
      : shard_(shard), backups_(file), stop_(std::move(stop)) {}

  // Executes one SHUTDOWN, and calls `done` with its outcome. Can be used as a ShutdownHandler.
  void execute(const ShutdownOptions& options, const ShutdownDone& done);
  // Returns true if the server is stopping without a save, and so need not wait for an endless script.
  bool discards() const { return skips_save_; }

 private:
  void on_saved(const Result<void>& outcome);
  void answer_all(const Result<void>& outcome);
  void stop(bool discards);

  LocalShard& shard_;
  CacheBackups* const backups_;
  const std::function<void()> stop_;
  // The SHUTDOWN commands that wait for the save. Each connection has at most one.
  std::vector<ShutdownDone> waiting_commands_;
  // True if one of the waiting commands has the option FORCE.
  bool is_forced_ = false;
  bool skips_save_ = false;
  // Guards the callback of the running save. It is replaced when no command waits for that save any more.
  Guard save_guard_;
};

}  // namespace ringhold
