// DataServer: one replica of one shard, on one loop. The simulator runs the same class.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cluster/raft/core.h"
#include "cluster/topology/topology.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/base/result.h"
#include "common/process/authenticator.h"
#include "common/process/process_probe.h"
#include "common/reactor/world.h"

namespace ringhold {

// How a replica ensures that reads are not stale.
enum class Reads : std::uint8_t {
  kLease,   // by the leader's lease: no message, and clocks that run at about the same rate
  kQuorum,  // the leader asks a majority: no assumption about clocks
  kLocal,   // any replica answers from its own state
};

class ReplicatedStore;
class SlotMoves;
class Store;

// What is evicted when the store has reached --max-memory.
enum class Eviction : std::uint8_t {
  kNone,         // nothing: commands that add data are refused
  kLru,          // the least recently used keys
  kVolatileLru,  // the same, but only keys with a deadline; like kNone if there are none
};

struct DataServerOptions {
  Address addr{"127.0.0.1", 9443};
  std::optional<Address> advertise;  // the address for others; default: addr with the real port
  std::string name;  // the shard's name; empty: stand-alone until a topology lists the address
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  std::string data_dir;    // for the log; empty: a cache
  bool bootstrap = false;  // creates a shard of one replica in an empty data_dir, even with a `name`
  std::string join;        // HOST:PORT of a replica whose shard it joins, if data_dir is empty
  Reads reads = Reads::kLease;
  std::chrono::milliseconds election_timeout = limits::kElectionTimeoutMin;
  std::uint64_t snapshot_log_bytes = limits::kSnapshotLogBytes;  // raft_io::DriverOptions
  std::uint64_t max_memory = 0;                                  // of the store, in bytes; 0: no bound
  Eviction eviction = Eviction::kLru;
  std::string backup_file;                             // empty: there are no backups
  std::chrono::milliseconds backup_interval{300'000};  // 0: only when asked for, and at the end
  std::uint32_t connections_max = limits::kConnectionsMax;
  std::uint32_t connections_per_address_max = limits::kConnectionsPerAddressMax;
  std::chrono::milliseconds deadline{2000};  // of a forwarded command
  std::string build_id;                      // shown by INFO
  // The release level that it reports and uses. For tests of upgrades; there is no flag for it.
  ReleaseLevel level = kOwnLevel;
  std::shared_ptr<const Authenticator> authenticator = std::make_shared<Authenticator>();
  std::shared_ptr<const ProcessProbe> probe = std::make_shared<FixedProcessProbe>();
};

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
  // Bytes written and read back of the current backup: while this grows, stop() is making progress.
  std::uint64_t backup_bytes() const;
  // After stop(): the last backup failed.
  bool has_unsaved_changes() const;
  // The topology in use, or null. For the simulator, which checks that it never goes back.
  TopologyPtr topology() const;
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
  };
  ReplicaView replica() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold
