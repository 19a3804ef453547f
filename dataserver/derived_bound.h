// DerivedBound chooses the memory limit of a data server that was started without --max-memory. The limit
// follows from the server's share of the machine or cgroup, but it never cuts into what the server holds: a
// server that had no limit before, or whose share has become smaller, keeps its keys and an eighth more room.
// That higher limit falls to the derived one as the keys shrink, and does not rise again.
//
// A server that was full at its derived limit must not gain an eighth at every restart. So a server that
// comes near its limit records the limit in a file beside its data, as a number of bytes. If that file is
// missing or unreadable, the limit of the last run is unknown, as it is after an upgrade.
//
// It is owned by the DataServer, and lives on its loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/process/config_table.h"
#include "common/reactor/file_saver.h"
#include "common/reactor/world.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class DerivedBound {
 public:
  DerivedBound(const World& world, const DataServerOptions& options, LocalShard& shard);

  // Must be called before any keys are loaded.
  void start();
  // Adapts the limit to the keys. Must be called only while the server has all keys of its shard.
  void follow_keys();
  // Returns `memory-shared-by`, with which a script that starts a further server informs the running ones.
  ConfigParameter parameter();

 private:
  void use(std::uint64_t bytes);
  void record();

  Disk& disk_;
  const DataServerOptions& options_;
  LocalShard& shard_;
  std::string path_;
  FileSaver saver_{disk_};
  std::uint32_t servers_ = options_.memory_shared_by;
  std::uint64_t bytes_ = 0;
  // The limit is never raised above this value on account of the keys.
  std::uint64_t raised_bytes_max_ = 0;
  std::optional<std::uint64_t> recorded_bytes_;
  bool is_recording_ = false;
  bool is_announced_ = false;
};

}  // namespace ringhold
