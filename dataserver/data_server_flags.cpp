#include "dataserver/data_server_flags.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <uv.h>

#include <filesystem>

#include "cluster/raft_io/file_names.h"
#include "cluster/raft_io/identity.h"
#include "cluster/topology/servers_file.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/disk/file_access.h"
#include "common/disk/uv_disk.h"
#include "common/loop/system_rng.h"
#include "common/process/run_id.h"
#include "common/status/leader_zones.h"

namespace ringhold {

namespace {

// Returns the folder in which this server keeps its files, or an empty string if it keeps none.
std::string data_folder(const DataServerFlags& flags) {
  if (!flags.data_dir.empty() || flags.backup.empty()) return flags.data_dir;
  const std::string folder = std::filesystem::path(follow_links(flags.backup)).parent_path();
  return folder.empty() ? "." : folder;
}

ServerKind kind_of(const DataServerFlags& flags) {
  return flags.data_dir.empty() ? ServerKind::kCache : ServerKind::kDurable;
}

// Returns the memory that the data servers of this machine or cgroup have together.
std::uint64_t memory_within(std::uint64_t cgroup_limit) {
  return cgroup_limit != 0 ? cgroup_limit : uv_get_total_memory();
}

std::uint64_t derived_keys_bytes(ServerKind kind, std::uint64_t cgroup_limit, std::uint32_t servers) {
  return memory_budget(kind, memory_within(cgroup_limit) / servers).keys_bytes;
}

}  // namespace

void declare(CommandLine& line, DataServerFlags& flags) {
  declare(line, static_cast<ServerFlags&>(flags));
  line.text("name", flags.name, "The shard that this server is a replica of");
  line.size("value-bytes-max", flags.value_bytes_max,
            "The largest value that is accepted (with --data-dir: 128mb at most)");
  line.size("max-memory", flags.max_memory,
            "The memory limit for keys and values; 0 means no limit (default: derived from the memory of the "
            "machine or cgroup)");
  line.number("memory-shared-by", flags.memory_shared_by, {1, kMemorySharersMax},
              "How many data servers share that memory; each derives its --max-memory from an equal part");
  line.size("script-memory", flags.script_memory,
            "The memory limit for Lua and the scripts' source code, for all tenants together (default: 2gb, "
            "or less if the cgroup has a memory limit)");
  line.duration("tenant-script-time-limit", flags.tenant_script_time,
                "How long a tenant's script may run while other clients are waiting");
  line.text("machine", flags.machine,
            "The name of this server's machine (default: the host of its advertised address)",
            IfEmpty::kWarn);
  line.text(
      "zone", flags.zone,
      "The failure domain of this server, such as a rack or an availability zone (default: its machine)",
      IfEmpty::kWarn);
  line.text("leader-zones", flags.leader_zones,
            "The preferred zones for leaders, best first, such as east,west; give all servers the same list",
            IfEmpty::kWarn);
  line.size("archive-log-max", flags.archive_log_bytes_max,
            "With --data-dir: how much log to keep for a backup that has fallen behind");
  line.each(
      "keep-flushed",
      "With --data-dir: how long to keep flushed keys for `ringhold undo-flush`; 0 keeps none (default: 1d)",
      [&flags](const std::string& text) -> Result<void> {
        const auto time = text == "0" ? parse_duration(text) : parse_duration_with_unit(text);
        if (!time) return time.error();
        flags.keep_flushed = *time;
        return {};
      });
  const std::string policies = fmt::format("lru, volatile, none, {}", fmt::join(kEvictionPolicyNames, ", "));
  line.each("eviction",
            "What to evict at --max-memory, as Redis's maxmemory-policy; default: none with --data-dir, else "
            "lru\n(" +
                policies + ")",
            [&flags, policies](const std::string& text) -> Result<void> {
              const std::string word = to_lower(text);
              flags.eviction = parse_eviction_policy(word == "lru"        ? "allkeys-lru"
                                                     : word == "volatile" ? "volatile-lru"
                                                     : word == "none"     ? "noeviction"
                                                                          : word);
              if (flags.eviction) return {};
              return Error{fmt::format("'{}' is not one of {}", text, policies)};
            });
  line.text("data-dir", flags.data_dir,
            "Make this server durable, and keep its log and snapshots in this directory; without this "
            "option, the server is a cache");
  line.text("join", flags.join,
            "Join the shard of the replica at this HOST:PORT, if the data directory is empty",
            IfEmpty::kWarn);
  line.flag("bootstrap", flags.bootstrap,
            "Create shard --name with one replica in the empty --data-dir, print its id and exit");
  line.text("force-new-group", flags.force_new_group,
            "Recover a shard that has lost its majority: make this its only replica, and exit. First run "
            "--force-new-group ask, which explains the risk");
  line.choice(
      "reads", flags.reads, {{"lease", Reads::kLease}, {"quorum", Reads::kQuorum}, {"local", Reads::kLocal}},
      "How a replica makes sure that a read is not stale: by the leader's lease, by asking a majority, "
      "or not at all");
  line.duration("election-timeout", flags.election_timeout,
                "Start an election when the leader has been silent for between this long and twice this "
                "long; raise it for slow networks");
  line.text("backup", flags.backup,
            "The file that a cache saves its keys to, and loads them from at the start (default: "
            "cache-HOST-PORT.rh in the working directory)",
            IfEmpty::kWarn);
  line.flag("no-backup", flags.no_backup, "Write no backup file: this cache loses its keys when it stops");
  line.text("backup-interval", flags.backup_interval,
            "The time between two backups (0: only on SAVE, BGSAVE and shutdown)");
  line.text("check-backup", flags.check_backup, "Verify this backup, print a summary and exit");
}

Result<void> check(const DataServerFlags& flags) {
  if (Result<void> good = check(static_cast<const ServerFlags&>(flags)); !good) return good;
  if (!parse_duration(flags.backup_interval)) {
    return Error{fmt::format("--backup-interval {}: {}", flags.backup_interval,
                             parse_duration(flags.backup_interval).error().message)};
  }
  if (flags.value_bytes_max == 0 || flags.value_bytes_max > limits::kStringBytesMax) {
    return Error{fmt::format("--value-bytes-max must be between 1 and {}", limits::kStringBytesMax)};
  }
  if (flags.election_timeout < limits::kElectionTimeoutMin ||
      flags.election_timeout > limits::kElectionTimeoutMax) {
    return Error{fmt::format("--election-timeout must be between {}ms and {}s",
                             limits::kElectionTimeoutMin.count(), limits::kElectionTimeoutMax.count())};
  }
  if (flags.script_memory && *flags.script_memory < limits::kMiB)
    return Error{"--script-memory must be at least 1mb"};
  if (!is_zone_name(flags.machine) || !is_zone_name(flags.zone)) {
    return Error{
        fmt::format("--machine and --zone take up to {} printable characters", limits::kZoneNameBytesMax)};
  }
  if (const Result<LeaderZones> zones = LeaderZones::parse(flags.leader_zones); !zones)
    return Error{"--leader-zones: " + zones.error().message};
  return {};
}

Result<void> check_combinations(const DataServerFlags& flags) {
  if (!flags.data_dir.empty() && !flags.backup.empty()) {
    return Error{
        "--backup is for caches: with --data-dir, snapshots in the same format are written to DATA_DIR/raft"};
  }
  if (flags.no_backup && !flags.backup.empty()) return Error{"--no-backup cannot be combined with --backup"};
  if (flags.is_once() && flags.data_dir.empty())
    return Error{"--bootstrap and --force-new-group need --data-dir"};
  if (flags.bootstrap && (flags.name.empty() || !flags.join.empty() || !flags.force_new_group.empty()))
    return Error{"--bootstrap needs --name, and cannot be combined with --join or --force-new-group"};
  if (flags.data_dir.empty() && (!flags.join.empty() || flags.reads != Reads::kLease))
    return Error{"--join and --reads need --data-dir: a cache has no replicas"};
  if (!flags.join.empty()) {
    if (const auto parsed = parse_address(flags.join); !parsed)
      return Error{fmt::format("--join {}: {}", flags.join, parsed.error().message)};
  }
  return {};
}

Result<void> check_name(const DataServerFlags& flags) {
  if (flags.name.empty() || is_shard_name(flags.name)) return {};
  const std::string directory = flags.data_dir + "/raft";
  Loop loop;
  UvDisk disk(loop);
  if (!flags.data_dir.empty() && disk.file_exists(raft_io::identity_path(directory))) {
    const auto identity = raft_io::read_identity(disk, directory);
    // A damaged identity file is reported later, when the replica opens it.
    if (!identity || (*identity && (*identity)->has_log)) return {};
  }
  if (!flags.join.empty() && flags.name.size() <= limits::kShardNameBytesMax) return {};
  return Error{
      fmt::format("--name '{}' is not a valid shard name; use 1 to {} letters, digits and . : _ - [ ]",
                  printable(flags.name), limits::kShardNameBytesMax)};
}

MemoryBudget budget_of(const DataServerFlags& flags, std::uint64_t limit) {
  // Buffers and scripts are not divided among servers: they are rarely full, and they limit what a client may
  // send.
  const MemoryBudget usual = memory_budget(kind_of(flags), limit);
  return {flags.max_memory.value_or(derived_keys_bytes(kind_of(flags), limit, flags.memory_shared_by)),
          flags.buffer_memory.value_or(usual.buffer_bytes), flags.script_memory.value_or(usual.script_bytes)};
}

void log_budget(const DataServerFlags& flags, const MemoryBudget& budget, std::uint64_t limit) {
  log::info("the {} {} MB{}: --max-memory is {}mb, --buffer-memory {}mb, --script-memory {}mb",
            limit != 0 ? "cgroup allows" : "machine has", memory_within(limit) / limits::kMiB,
            flags.memory_shared_by > 1 ? fmt::format(" for {} data servers", flags.memory_shared_by) : "",
            budget.keys_bytes / limits::kMiB, budget.buffer_bytes / limits::kMiB,
            budget.script_bytes / limits::kMiB);
  if (limit != 0 && budget.keys_bytes == 0)
    log::warn("with --max-memory 0, the kernel kills this server when it is full");
}

void bound_keys(DataServerOptions& options, const DataServerFlags& flags, std::uint64_t limit) {
  options.process_memory = limit;
  options.memory_shared_by = flags.memory_shared_by;
  options.max_memory = flags.max_memory.value_or(0);
  if (flags.max_memory) return;
  options.derive_max_memory = [kind = kind_of(flags), limit](std::uint32_t servers) {
    return derived_keys_bytes(kind, limit, servers);
  };
  // Keys above the default for a whole cgroup would get the server killed.
  options.raised_max_memory = limit != 0 ? options.derive_max_memory(1) : memory_within(limit);
}

DataServerOptions data_server_options_from(const DataServerFlags& flags,
                                           std::shared_ptr<const Authenticator> authenticator,
                                           std::shared_ptr<const CertificateEnds> certificates) {
  DataServerOptions options;
  options.addr = flags.addr;
  options.advertise = flags.advertise;
  options.name = flags.name;
  options.value_bytes_max = flags.value_bytes_max;
  options.tenant_script_time = std::min(flags.tenant_script_time, std::chrono::milliseconds(INT32_MAX));
  options.health_addr = flags.health_addr;
  options.machine = flags.machine;
  options.zone = flags.zone;
  options.leader_zones = LeaderZones::parse(flags.leader_zones).value();
  options.archive_log_bytes_max = flags.archive_log_bytes_max;
  options.keep_flushed = flags.keep_flushed;
  // A durable server must not lose keys, so it evicts none by default.
  options.eviction =
      flags.eviction.value_or(flags.data_dir.empty() ? EvictionPolicy::kAllKeysLru : EvictionPolicy::kNone);
  options.data_dir = flags.data_dir;
  options.join = flags.join;
  options.bootstrap = flags.bootstrap;
  options.reads = flags.reads;
  options.election_timeout = flags.election_timeout;
  options.backup_file = flags.backup;
  options.backup_interval = *parse_duration(flags.backup_interval);
  options.connections_per_address_max = flags.connections_per_address_max;
  options.deadline = flags.deadline;
  options.build_id = RINGHOLD_VERSION;
  SystemRng rng;
  options.first_client_id = draw_first_client_id(rng);
  options.acl_file = flags.acl_file;
  options.keeps_events = !flags.bootstrap && flags.force_new_group.empty();
  options.reclaims_memory = true;
  options.authenticator = std::move(authenticator);
  options.probe = make_system_process_probe(std::move(certificates), data_folder(flags));
  return options;
}

}  // namespace ringhold
