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
#include "common/base/leader_zones.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/process/authenticator.h"
#include "common/process/process_probe.h"

namespace ringhold {

class WaitReport;

// How a replica ensures that reads are not stale.
enum class Reads : std::uint8_t {
  kLease,   // by the leader's lease: no message, and clocks that run at about the same rate
  kQuorum,  // the leader asks a majority: no assumption about clocks
  kLocal,   // any replica answers from its own state
};

struct DataServerOptions {
  Address addr{"127.0.0.1", 9443};
  std::optional<Address> advertise;  // the address for others; default: addr with the real port
  std::optional<Address> health_addr;
  std::string machine;  // as in SiteFigures
  std::string zone;
  LeaderZones leader_zones;
  std::string name;  // the shard's name; empty: stand-alone until a topology lists the address
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  std::string data_dir;    // for the log; empty: a cache
  bool bootstrap = false;  // creates a shard of one replica in an empty data_dir, even with a `name`
  std::string join;        // HOST:PORT of a replica whose shard it joins, if data_dir is empty
  Reads reads = Reads::kLease;
  std::chrono::milliseconds election_timeout = limits::kElectionTimeoutMin;
  std::uint64_t snapshot_log_bytes = limits::kSnapshotLogBytes;              // raft_io::DriverOptions
  std::uint64_t archive_log_bytes_max = limits::kArchiveLogBytesMax;         // likewise
  std::chrono::milliseconds keep_flushed = limits::kKeepFlushedTime;         // see FlushKeeper
  std::chrono::milliseconds tenant_script_time = limits::kTenantScriptTime;  // see TenantTimeLimit
  std::uint64_t max_memory = 0;  // of the store, in bytes; 0: no bound
  // What the kernel lets the process have; 0: no limit is known. See MemoryLimit::sample.
  std::uint64_t process_memory = 0;
  // See MemoryReclaimer. Off in the simulator, where one allocator serves all processes.
  bool reclaims_memory = false;
  std::uint64_t script_memory = 0;  // Lua's; 0: limits::kScriptMemoryBytesMax
  EvictionPolicy eviction = EvictionPolicy::kAllKeysLru;
  std::string backup_file;                             // empty: there are no backups
  std::chrono::milliseconds backup_interval{300'000};  // 0: only when asked for, and at the end
  std::uint32_t connections_max = limits::kConnectionsMax;
  std::uint32_t connections_per_address_max = limits::kConnectionsPerAddressMax;
  std::chrono::milliseconds deadline{2000};  // of a forwarded command
  std::string build_id;                      // shown by INFO
  // The release level that it reports and uses. For tests of upgrades; there is no flag for it.
  ReleaseLevel level = kOwnLevel;
  std::uint64_t first_client_id = 1;  // see draw_first_client_id
  std::string acl_file;               // empty: none
  bool keeps_events = false;          // see cluster/events/README.md
  std::shared_ptr<const Authenticator> authenticator = std::make_shared<Authenticator>();
  std::shared_ptr<const ProcessProbe> probe = std::make_shared<FixedProcessProbe>();
  // Adds the refused files that the program watches itself. May be null.
  std::function<void(WaitReport&)> report_file_waits;

  bool is_durable() const { return !data_dir.empty(); }
};

}  // namespace ringhold
