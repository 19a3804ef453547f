// ShutdownCommand: SHUTDOWN at a data server. One per server.
//
// It saves while the server still serves, so that it can refuse if that fails; only then it asks for the
// stop. Meanwhile a cache refuses writes, so that the file has all that were acknowledged.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "common/session/shutdown_arguments.h"
#include "dataserver/shard/cache_backups.h"

namespace ringhold {

class ShutdownCommand {
 public:
  // `file` is null unless the shard is a cache with --backup.
  ShutdownCommand(LocalShard& shard, CacheBackups* file, std::function<void()> stop)
      : shard_(shard), file_(file), stop_(std::move(stop)) {}

  // A ShutdownHandler.
  void execute(const ShutdownOptions& options, const ShutdownDone& done);
  // Whether the server is stopping without a save, and so need not wait for an endless script.
  bool discards() const { return discards_; }

 private:
  void on_saved(const Result<void>& outcome);
  void answer_all(const Result<void>& outcome);
  void stop(bool discards);

  LocalShard& shard_;
  CacheBackups* const file_;
  const std::function<void()> stop_;
  std::vector<ShutdownDone> waiting_;  // for the save; one for each connection at most
  bool is_forced_ = false;             // by one of them
  bool discards_ = false;
  Guard saving_;  // is replaced when nobody waits for that save any more
};

}  // namespace ringhold
