// The command-line flags that a data server has in addition to those of every server. main.cpp adds the flags
// of --proxy.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "common/cli/memory_budget.h"
#include "common/cli/server_flags.h"
#include "common/process/process_probe.h"
#include "dataserver/server.h"

namespace ringhold {

struct DataServerFlags : ServerFlags {
  std::string name;
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  std::optional<std::uint64_t> max_memory;
  std::uint32_t memory_shared_by = 1;
  std::optional<std::uint64_t> script_memory;
  std::chrono::milliseconds tenant_script_time = limits::kTenantScriptTime;
  std::string machine;
  std::string zone;
  std::string leader_zones;
  std::uint64_t archive_log_bytes_max = limits::kArchiveLogBytesMax;
  std::chrono::milliseconds keep_flushed = limits::kKeepFlushedTime;
  std::optional<EvictionPolicy> eviction;
  std::string data_dir;
  std::string join;
  bool bootstrap = false;
  std::string force_new_group;
  Reads reads = Reads::kLease;
  std::chrono::milliseconds election_timeout = limits::kElectionTimeoutMin;
  std::string backup;
  bool no_backup = false;
  std::string backup_interval = "300s";
  std::string check_backup;

  // Returns true if the process does one job and then ends.
  bool is_once() const { return bootstrap || !force_new_group.empty() || !check_backup.empty(); }
};

// Declares these flags and those of ServerFlags.
void declare(CommandLine& line, DataServerFlags& flags);

// The errors of the next three functions are usage errors. This one checks each flag's value.
Result<void> check(const DataServerFlags& flags);
// Checks that the flags of durable servers and those of caches are not mixed, and that none is missing.
Result<void> check_combinations(const DataServerFlags& flags);
// Refuses a name that servers.json does not allow, unless the replica already exists or joins a shard. Earlier
// releases accepted such names.
Result<void> check_name(const DataServerFlags& flags);

// Takes each share of memory from its flag, or else derives it from `limit`, which is the cgroup's limit or 0.
MemoryBudget budget_of(const DataServerFlags& flags, std::uint64_t limit);
void log_budget(const DataServerFlags& flags, const MemoryBudget& budget, std::uint64_t limit);
// Sets the options for the memory limit of keys. `limit` is the cgroup's limit or 0.
void bound_keys(DataServerOptions& options, const DataServerFlags& flags, std::uint64_t limit);
// Returns the options that do not depend on the memory budget. Precondition: check() has succeeded.
DataServerOptions data_server_options_from(const DataServerFlags& flags,
                                           std::shared_ptr<const Authenticator> authenticator,
                                           std::shared_ptr<const CertificateEnds> certificates);

}  // namespace ringhold
