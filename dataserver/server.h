// DataServer: one replica of one shard, on one loop. The simulator runs the same class.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/raft/core.h"
#include "cluster/topology/topology.h"
#include "common/base/release_level.h"
#include "common/base/result.h"
#include "common/reactor/world.h"
#include "common/session/shutdown_arguments.h"
#include "dataserver/shard/options.h"

namespace ringhold {

class ReplicatedStore;
class SlotLocks;
class SlotMoves;
class Store;

class DataServer {
 public:
  DataServer(World world, DataServerOptions options);
  ~DataServer();  // like a crash: connections are dropped without a message
  DataServer(const DataServer&) = delete;
  DataServer& operator=(const DataServer&) = delete;

  // Restores the backup, if there is one, then listens; the result is the address with the real port. An
  // error leaves the backup unchanged. `ready` is called in a later turn, when the data directory, if any,
  // has been read; an error says what is wrong with it and what to do.
  Result<Address> start(const std::function<void(const Result<void>&)>& ready = {});
  // Stops accepting, answers what was received, closes, writes a backup if something has changed since the
  // last one, then calls `done` (from a later callback).
  void stop(std::function<void()> done);
  // Called when the replica must stop, because its disk has lost acknowledged entries. The owner ends the
  // process, and prints why.
  void on_fault(std::function<void(const std::string& why)> callback);
  // A client asked for SHUTDOWN; the owner calls stop() and ends the process.
  void on_shutdown_request(std::function<void()> callback);
  // Executes a SHUTDOWN that another part of the process has received.
  void shut_down(const ShutdownOptions& options, const ShutdownDone& done);
  // Whether a script has run for so long that commands are refused.
  bool has_long_script() const;
  // Whether SHUTDOWN has told it to save nothing, so that stop() does not wait for such a script.
  bool is_discarding() const;
  // Whether it is the only replica of a durable shard, so that no other replica waits for its messages.
  bool is_lone_replica() const;
  // Bytes written and read back of the current backup: while this grows, stop() is making progress.
  std::uint64_t backup_bytes() const;
  // After stop(): the last backup failed.
  bool has_unsaved_changes() const;
  // The topology in use, or null. For the simulator, which checks that it never goes back.
  TopologyPtr topology() const;
  // For the simulator: see Router::report_lost_elements.
  std::uint64_t lost_elements() const;
  // See NewGroup. Once, after `ready`.
  void force_new_group(const std::string& confirmation, std::function<void(const Result<std::string>&)> done);
  // The replica's shard; none if it has no shard yet.
  Id128 shard_id() const;
  // The replica's internal state, for the simulator's checks. Without a replica, only `store` is set.
  struct ReplicaView {
    const raft::Core* core = nullptr;
    const Store* store = nullptr;
    UnixMs log_time = 0;
    std::size_t reply_bytes = 0;  // kept because a write may be sent again
    ReleaseLevel log_level = kFirstLevel;
    const SlotMoves* moves = nullptr;
    bool is_handing_over = false;            // it is handing over slots, which no shard serves meanwhile
    std::uint64_t differences = 0;           // from other replicas, since its start: raft_io::Consistency
    std::uint64_t unreadable_snapshots = 0;  // that it wrote since its start, and could not read back
    const ReplicatedStore* state = nullptr;
    const SlotLocks* locks = nullptr;
  };
  ReplicaView replica() const;
  // For the simulator: a slice of compaction that moves every block it meets. Call it between turns.
  void relocate_blocks(std::size_t steps);
  // For the simulator: lets a cache answer like a leader of release 0.4.0 whose log has that level.
  void set_level_of_cache(ReleaseLevel level);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold
