// ArchiveCommands implements the ARCHIVE subcommands, through which `ringhold backup` reads a shard from its
// leader. README.md describes them. There is one object per server, on the server's event loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/guard.h"
#include "common/status/job_status.h"
#include "dataserver/archive/served_snapshot.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class ArchiveCommands {
 public:
  using Done = std::function<void(std::string_view reply)>;

  // `durable` points to the same object as `shard`, or is null on a cache.
  ArchiveCommands(const World& world, LocalShard& shard, DurableShard* durable)
      : world_(world), shard_(shard), durable_(durable) {}

  // `done` is called exactly once, immediately or later. Precondition: is_archive_request(*call.row).
  void answer(const Call& call, const Done& done);
  // Call this every limits::kHousekeepingInterval.
  void tick();
  // Returns how much of their snapshots the backup processes have read, or nullopt if none has read recently.
  std::optional<CopyProgress> progress() const;
  void release_all() { readers_.clear(); }

 private:
  struct Reader {
    std::string snapshot;  // The name that the backup process chose for the snapshot.
    std::unique_ptr<ServedSnapshot> served;
    MonoTime used_at{};
    CopyProgress progress = {};
  };

  Replica* replica() const { return durable_ != nullptr ? durable_->replica() : nullptr; }
  void describe(const Done& done);
  void acknowledge(std::string_view encoded, const Done& done);
  void read_log(const Call& call, const Done& done);
  void begin_snapshot(const Call& call, const Done& done);
  void read_snapshot(const Call& call, const Done& done);
  void list_flushes(const Done& done);
  void read_flushed(const Call& call, const Done& done);

  World world_;
  LocalShard& shard_;
  DurableShard* durable_;
  // Keyed by the name that each backup process chose for itself.
  std::map<std::string, Reader, std::less<>> readers_;
  Guard guard_;
};

}  // namespace ringhold
