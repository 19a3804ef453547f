// The options that a data server is started with.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cluster/topology/topology.h"
#include "common/base/eviction_policy.h"
#include "common/base/limits.h"
#include "common/base/memory_limits.h"
#include "common/base/release_level.h"
#include "common/process/authenticator.h"
#include "common/process/process_probe.h"
#include "common/status/leader_zones.h"

namespace ringhold {

class WaitReport;

// How a replica ensures that reads are not stale.
enum class Reads : std::uint8_t {
  // The leader relies on its lease. This needs no messages, but the clocks must run at about the same rate.
  kLease,
  // The leader asks a majority before it reads. This makes no assumption about clocks.
  kQuorum,
  // Any replica answers from its own state, so reads may be stale.
  kLocal,
};

// The largest --memory-shared-by. It is above the 700 servers that cluster/up can start.
inline constexpr std::uint32_t kMemorySharersMax = 1000;

struct DataServerOptions {
  Address addr{"127.0.0.1", 9443};
  // The address that other processes use. The default is `addr` with the port that was actually bound.
  std::optional<Address> advertise;
  std::optional<Address> health_addr;
  std::string machine;  // Identifies this server's machine. If it is empty, the host of the address is used.
  std::string zone;
  LeaderZones leader_zones;
  // The shard's name. If it is empty, the server is standalone until a topology lists its address.
  std::string name;
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  // The directory of the log. If it is empty, the shard is a cache.
  std::string data_dir;
  // If true and `data_dir` has no data yet, creates a shard of one replica, even if `name` is set.
  bool bootstrap = false;
  // The HOST:PORT of a replica whose shard this server joins if `data_dir` has no data yet.
  std::string join;
  Reads reads = Reads::kLease;
  std::chrono::milliseconds election_timeout = limits::kElectionTimeoutMin;
  // The amount of log, in bytes, after which a snapshot is due. See raft_io::DriverOptions.
  std::uint64_t snapshot_log_bytes = limits::kSnapshotLogBytes;
  // The maximum amount of log, in bytes, that is kept for a continuous backup. See raft_io::DriverOptions.
  std::uint64_t archive_log_bytes_max = limits::kArchiveLogBytesMax;
  // How long flushed data is kept for undo-flush. See FlushKeeper.
  std::chrono::milliseconds keep_flushed = limits::kKeepFlushedTime;
  // How long a tenant's scripts may delay other clients. See TenantTimeLimit.
  std::chrono::milliseconds tenant_script_time = limits::kTenantScriptTime;
  // The memory limit of the store in bytes, or 0 for no limit.
  std::uint64_t max_memory = 0;
  // If this function is set, DerivedBound replaces `max_memory`. It returns the limit for a server that shares
  // the memory with so many data servers, itself included.
  std::function<std::uint64_t(std::uint32_t servers)> derive_max_memory;
  std::uint32_t memory_shared_by = 1;
  // The highest limit to which DerivedBound may raise the derived one.
  std::uint64_t raised_max_memory = 0;
  // The memory that the kernel allows the process, or 0 if no limit is known. See MemoryLimit::sample.
  std::uint64_t process_memory = 0;
  // Enables the MemoryReclaimer. It is off in the simulator, where all servers share one allocator.
  bool reclaims_memory = false;
  // The memory limit of Lua in bytes. If it is 0, limits::script_memory_bytes_max applies.
  std::uint64_t script_memory = 0;
  MemoryLimits memory_limits;
  EvictionPolicy eviction = EvictionPolicy::kAllKeysLru;
  // The backup file of a cache. If it is empty, no backups are made.
  std::string backup_file;
  // If the interval is 0, backups are made only on request and at shutdown.
  std::chrono::milliseconds backup_interval{300'000};
  std::uint32_t connections_max = limits::kConnectionsMax;
  std::uint32_t connections_per_address_max = limits::kConnectionsPerAddressMax;
  std::chrono::milliseconds deadline{2000};  // The timeout of a forwarded command.
  std::string build_id;                      // Shown by INFO.
  // The release level that the server reports and uses. Only tests of upgrades change it, and it has no flag.
  ReleaseLevel level = kOwnLevel;
  std::uint64_t first_client_id = 1;  // The id of the first client that connects. See draw_first_client_id.
  std::string acl_file;               // Empty if there is no ACL file.
  bool keeps_events = false;  // True if the server records cluster events. See cluster/events/README.md.
  std::shared_ptr<const Authenticator> authenticator = std::make_shared<Authenticator>();
  std::shared_ptr<const ProcessProbe> probe = std::make_shared<FixedProcessProbe>();
  // Reports the files that the program watches itself and has refused to load. May be null.
  std::function<void(WaitReport&)> report_file_waits;

  bool is_durable() const { return !data_dir.empty(); }
};

}  // namespace ringhold
