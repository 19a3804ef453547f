// ringhold-dataserver: one replica of one shard. Everything that it consists of is put together here.
//
// With --proxy, a proxy runs on the same loop, and reaches this server through memory (LocalNetwork). Only
// this file knows both.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/raft_io/file_names.h"
#include "cluster/raft_io/identity.h"
#include "cluster/topology/servers_file.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/standard_streams.h"
#include "common/base/text.h"
#include "common/cli/command_line.h"
#include "common/cli/memory_budget.h"
#include "common/cli/password_file.h"
#include "common/cli/server_flags.h"
#include "common/disk/file_access.h"
#include "common/disk/uv_disk.h"
#include "common/loop/cgroup.h"
#include "common/loop/graceful_stop.h"
#include "common/loop/process.h"
#include "common/loop/service_manager.h"
#include "common/loop/signals.h"
#include "common/loop/system_rng.h"
#include "common/net/reactor.h"
#include "common/process/allocator.h"
#include "common/process/process_probe.h"
#include "common/process/run_id.h"
#include "common/reactor/local_network.h"
#include "common/status/leader_zones.h"
#include "common/tls/certificate_files.h"
#include "common/tls/certificate_reloader.h"
#include "dataserver/backup/restore.h"
#include "dataserver/server.h"
#include "dataserver/shard/memory_shares.h"
#include "proxy/proxy.h"
#include "proxy/proxy_flags.h"

namespace ringhold {
namespace {

// A replica needs for its next snapshot what it needed for the last one.
constexpr std::chrono::seconds kFreedMemoryTime = std::chrono::minutes(10);
// But it counts towards the limit of a cgroup.
constexpr std::chrono::seconds kFreedMemoryTimeInCgroup{1};

// For systemd: how long it may take to read the data, which is as long as it takes.
constexpr std::chrono::hours kLoadingTime{24};

struct Flags : ServerFlags {
  std::string name;
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  std::optional<std::uint64_t> max_memory;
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
  std::string backup_interval = "300s";
  std::string check_backup;
  std::optional<Address> proxy_addr;
  std::optional<Address> proxy_advertise;
  std::optional<Address> proxy_health_addr;
  ProxyFlags proxy;

  // The process does one job and ends.
  bool is_once() const { return bootstrap || !force_new_group.empty() || !check_backup.empty(); }
  bool runs_proxy() const { return proxy_addr && !is_once(); }
};

// Empty: this server keeps nothing on a disk.
std::string data_folder(const Flags& flags) {
  if (!flags.data_dir.empty() || flags.backup.empty()) return flags.data_dir;
  const std::string folder = std::filesystem::path(follow_links(flags.backup)).parent_path();
  return folder.empty() ? "." : folder;
}

// What the flags say, and else what fits into the cgroup.
MemoryBudget budget_of(const Flags& flags, std::uint64_t limit) {
  const MemoryBudget usual =
      memory_budget(flags.data_dir.empty() ? ServerKind::kCache : ServerKind::kDurable, limit);
  const MemoryBudget budget{flags.max_memory.value_or(usual.keys_bytes),
                            flags.buffer_memory.value_or(usual.buffer_bytes),
                            flags.script_memory.value_or(usual.script_bytes)};
  if (limit == 0) return budget;
  log::info("the cgroup allows {} MB: --max-memory is {}mb, --buffer-memory {}mb, --script-memory {}mb",
            limit / limits::kMiB, budget.keys_bytes / limits::kMiB, budget.buffer_bytes / limits::kMiB,
            budget.script_bytes / limits::kMiB);
  if (budget.keys_bytes == 0) log::warn("with --max-memory 0, the kernel kills this server when it is full");
  return budget;
}

DataServerOptions options_from(const Flags& flags, std::shared_ptr<const Authenticator> authenticator,
                               std::shared_ptr<const CertificateEnds> certificates) {
  DataServerOptions options;
  options.addr = flags.addr;
  options.advertise = flags.advertise;
  options.name = flags.name;
  options.value_bytes_max = flags.value_bytes_max;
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
  // The proxy applies the file to the cluster. A server without a name serves before it is in a cluster.
  if (!flags.runs_proxy() || flags.name.empty()) options.acl_file = flags.acl_file;
  options.keeps_events = !flags.bootstrap && flags.force_new_group.empty();
  options.reclaims_memory = true;
  options.authenticator = std::move(authenticator);
  options.probe = make_system_process_probe(std::move(certificates), data_folder(flags));
  return options;
}

ProxyOptions options_of_proxy(const Flags& flags, const DataServerOptions& of_server) {
  ProxyOptions options = proxy_options_from(flags, flags.proxy);
  options.addr = flags.proxy_addr.value_or(Address{});
  options.advertise = flags.proxy_advertise;
  options.health_addr = flags.proxy_health_addr;
  options.connections_max = of_server.connections_max;
  options.authenticator = of_server.authenticator;
  return options;
}

GracefulStop::Options stop_options(const Flags& flags, const DataServer& server) {
  auto limit = flags.backup.empty() ? limits::kStopTimeout : limits::kStopWithBackupTimeout;
  if (flags.runs_proxy()) limit += limits::kStopTimeout + *parse_duration(flags.proxy.stop_delay);
  return {.limit = limit, .progress = [&server] { return server.backup_bytes(); }};
}

Result<void> serve(const Flags& flags) {
  prepare_process();
  queue_standard_streams();
  const std::uint64_t memory_limit = read_cgroup_limits().memory_bytes;
  const MemoryBudget budget = budget_of(flags, memory_limit);
  fit_limits_into(budget.buffer_bytes);
  if (memory_limit != 0 || !flags.data_dir.empty())
    keep_freed_memory(memory_limit != 0 ? kFreedMemoryTimeInCgroup : kFreedMemoryTime);
  give_memory_back_aside();
  // Nobody connects to a process that does one job and ends.
  const std::string host = flags.is_once() ? "" : flags.advertise.value_or(flags.addr).host;
  CertificateFiles tls({.files = flags.tls,
                        .needs = {.serves = true, .role = Role::kNode, .host = host},
                        .check =
                            [&flags](const TlsContext& context) {
                              return flags.runs_proxy() ? check_proxy_role(context, flags.tls.cert_file)
                                                        : Result<void>();
                            },
                        .holds_warnings = true});
  if (Result<void> loaded = tls.load(); !loaded) return loaded;

  const auto certificate_ends = std::make_shared<CertificateEnds>(tls.context()->ends());
  ask_for_time(kLoadingTime);
  Reactor reactor(std::make_shared<ProcessResources>(budget.buffer_bytes), tls.context());
  CertificateReloader certificates(reactor.world(), std::move(tls), [&](TlsContextPtr context) {
    certificate_ends->set(context->ends());
    reactor.network().use(std::move(context));
  });
  PasswordFile passwords(reactor.world(), flags.password_file);
  if (Result<void> read = passwords.start(); !read) return read;
  DataServerOptions options = options_from(flags, passwords.authenticator(), certificate_ends);
  options.process_memory = memory_limit;
  options.connections_max = connections_max_of(flags, budget.buffer_bytes);
  options.max_memory = budget.keys_bytes;
  options.script_memory = budget.script_bytes;
  options.tenant_script_time = std::min(flags.tenant_script_time, std::chrono::milliseconds(INT32_MAX));
  options.report_file_waits = [&certificates, &passwords](WaitReport& waits) {
    certificates.report_waits(waits);
    passwords.report_waits(waits);
  };
  LocalNetwork local(reactor.world());
  const World world = flags.runs_proxy() ? local.world() : reactor.world();
  DataServer server(world, options);
  std::optional<Proxy> proxy;
  Result<void> outcome;
  if (flags.is_once()) outcome = Error{"interrupted by a signal"};
  const auto end_with = [&reactor, &outcome](const std::string& why) {
    outcome = Error{why};
    reactor.loop().stop();
  };
  server.on_fault(end_with);
  // For one-time actions: the process prints the result and ends.
  const auto end_well = [&reactor, &outcome](const std::string& what) {
    outcome = {};
    write_stdout(what + "\n");
    reactor.loop().stop();
  };
  Result<Address> address = flags.addr;
  address = server.start([&](const Result<void>& ready) {
    if (!ready) return end_with(ready.error().message);
    if (flags.bootstrap) {
      return end_well(fmt::format("created shard '{}' {} in {}: now start the server without --bootstrap",
                                  flags.name, server.shard_id().hex(), flags.data_dir));
    }
    if (!flags.force_new_group.empty()) {
      return server.force_new_group(flags.force_new_group, [&](const Result<std::string>& forced) {
        forced ? end_well(*forced) : end_with(forced.error().message);
      });
    }
    announce_ready(*address);
  });
  if (!address) return address.error();
  if (flags.runs_proxy()) {
    local.add_alias(flags.advertise.value_or(*address), *address);
    // Other replicas must not wait for this one's disk to get their entries and heartbeats.
    reactor.disk().sync_on_loop_while([&server] { return server.is_lone_replica(); });
    ProxyOptions of_proxy = options_of_proxy(flags, options);
    of_proxy.probe = make_system_process_probe(certificate_ends);
    of_proxy.shut_down = [&server](const ShutdownOptions& how, const ShutdownDone& done) {
      server.shut_down(how, done);
    };
    log::info("the data server listens on {}", address->text());
    // Clients connect to the proxy, so its address is the one that is announced.
    address = proxy.emplace(world, std::vector<World>{world}, std::move(of_proxy)).start();
    if (!address) return address.error();
  }
  certificates.release_warnings();

  const SignalWatch reloads(reactor.loop(), SignalWatch::Kind::kReload, [&](int /*signal*/) {
    certificates.reload();
    passwords.reload();
  });
  // The proxy stops first, because it needs the data server to answer what is in flight.
  const auto stop_both = [&server, &proxy](const GracefulStop::Done& done) {
    proxy ? proxy->stop([&server, done] { server.stop(done); }) : server.stop(done);
  };
  GracefulStop stop(reactor.loop(), stop_both, stop_options(flags, server));
  server.on_shutdown_request([&stop] { stop.request(); });

  reactor.loop().run();
  reactor.disk().sync_on_loop_while(nullptr);
  if (!outcome) return outcome;
  if (server.has_unsaved_changes()) return Error{"stopped without a final backup; see the log"};
  return {};
}

// ringhold-dataserver --check-backup FILE
int check(const CommandLine& line, const std::string& path) {
  Loop loop;
  UvDisk disk(loop);
  const auto summary = check_backup(disk, path, {});
  if (!summary) {
    line.complain(summary.error().message);
    return 1;
  }
  fmt::print("{}", describe_backup(path, *summary));
  return 0;
}

// Refuses names that are not allowed in servers.json, except for existing replicas: earlier releases accepted
// such names, and other replicas can still join their shards.
Result<void> check_name(const Flags& flags) {
  if (flags.name.empty() || is_shard_name(flags.name)) return {};
  const std::string directory = flags.data_dir + "/raft";
  Loop loop;
  UvDisk disk(loop);
  if (!flags.data_dir.empty() && disk.file_exists(raft_io::identity_path(directory))) {
    const auto identity = raft_io::read_identity(disk, directory);
    // What is wrong with it is said when it is opened.
    if (!identity || (*identity && (*identity)->has_log)) return {};
  }
  if (!flags.join.empty() && flags.name.size() <= limits::kShardNameBytesMax) return {};
  return Error{
      fmt::format("--name '{}' is not a valid shard name; use 1 to {} letters, digits and . : _ - [ ]",
                  printable(flags.name), limits::kShardNameBytesMax)};
}

// Checks the flags of --proxy, and derives its advertised address if it needs one.
Result<void> complete_proxy(Flags& flags) {
  if (Result<void> good = complete(flags.proxy); !good || !flags.proxy_addr) return good;
  const Address& addr = *flags.proxy_addr;
  if (addr.port != 0 && addr == flags.addr) {
    return Error{fmt::format("--proxy and --addr are both {}: give the data server another port with --addr",
                             addr.text())};
  }
  if (!flags.proxy_advertise && addr.is_wildcard() && addr.port != 0 && flags.advertise)
    flags.proxy_advertise = Address{flags.advertise->host, addr.port};
  if (!flags.proxy_advertise && addr.is_wildcard()) {
    return Error{fmt::format(
        "--proxy {} is a wildcard address, to which others cannot connect: add --proxy-advertise HOST:PORT",
        addr.text())};
  }
  if (flags.proxy_advertise && (flags.proxy_advertise->is_wildcard() || flags.proxy_advertise->port == 0)) {
    return Error{fmt::format("--proxy-advertise {} is not an address that others can connect to",
                             flags.proxy_advertise->text())};
  }
  return {};
}

// --eviction needs no --max-memory, since CONFIG SET can set a limit later.
Result<void> check_use(const CommandLine& line, const Flags& flags) {
  constexpr std::string_view kOfAllShards =
      "name value-bytes-max max-memory script-memory tenant-script-time-limit machine zone eviction data-dir "
      "backup";
  constexpr std::string_view kOfDurableShards =
      "leader-zones archive-log-max keep-flushed join reads election-timeout";
  const bool serves = flags.check_backup.empty();
  const bool is_durable = !flags.data_dir.empty();
  const bool has_backup = !flags.backup.empty();
  const bool has_proxy = flags.runs_proxy();
  const std::string_view without_proxy =
      flags.is_once() ? "in a process that does one job and ends" : "without --proxy";
  const OptionUse uses[] = {
      {"check-backup"},
      {"bootstrap force-new-group", serves, "with --check-backup", IfUnused::kRefuse},
      {kServerFlagNames, serves, "with --check-backup"},
      {kOfAllShards, serves, "with --check-backup"},
      {kOfDurableShards, serves, "with --check-backup"},
      {"backup-interval", serves, "with --check-backup"},
      {kOfDurableShards, is_durable, "without --data-dir: this server is a cache"},
      {"backup", has_backup || is_durable, "when it is empty: name a file, or leave the option out",
       IfUnused::kRefuse},
      {"backup-interval", !is_durable, "with --data-dir: every write is in the log"},
      {"backup-interval", has_backup, "without --backup: this cache loses its keys when it stops"},
      {"value-bytes-max", !is_durable || flags.value_bytes_max <= limits::kReplicaCommandBytesMax,
       "above 16mb, which is the limit with --data-dir"},
      {"proxy", !flags.is_once(), without_proxy},
      {"proxy-advertise proxy-health-addr", has_proxy, without_proxy},
      {kProxyFlagNames, has_proxy, without_proxy},
      {kSentinelFlagNames, has_proxy, without_proxy},
      {kSentinelFlagNames, flags.proxy.sentinel.addr.has_value(), "without --sentinel"},
  };
  // The file describes the server, also when the process only does one job for it.
  return line.check_use(uses, flags.is_once() ? FileOptions::kForAllModes : FileOptions::kForThisMode);
}

int run(int argc, char** argv) {
  open_standard_streams();
  const bool has_job = has_any_option(argc, argv, {"--bootstrap", "--force-new-group", "--check-backup"});
  catch_stop_signals(has_job ? StopMeans::kFailure : StopMeans::kSuccess);
  queue_reload_signal();
  Flags flags;
  CommandLine line("ringhold-dataserver",
                   "A data server of Ringhold: keeps the keys of one shard, in memory.");
  declare(line, flags);
  line.text("name", flags.name, "The shard that this server is a replica of");
  line.size("value-bytes-max", flags.value_bytes_max,
            "The largest value that is accepted (with --data-dir: 16mb at most)");
  line.size("max-memory", flags.max_memory,
            "The memory limit for keys and values; 0: none (default: by the cgroup's limit, else none)");
  line.size("script-memory", flags.script_memory,
            "The memory limit of Lua and of the texts of scripts, for all tenants together (default: 2gb, or "
            "less by the cgroup's limit)");
  line.duration("tenant-script-time-limit", flags.tenant_script_time,
                "After this time a tenant's script is ended if others wait for it");
  line.text("machine", flags.machine,
            "The machine that it runs on (default: the host of its advertised address)", IfEmpty::kWarn);
  line.text("zone", flags.zone,
            "What fails together with its machine, such as a rack or a data centre (default: the machine)",
            IfEmpty::kWarn);
  line.text("leader-zones", flags.leader_zones,
            "The zones that should lead, the best first, such as east,west; the same at all servers",
            IfEmpty::kWarn);
  line.size("archive-log-max", flags.archive_log_bytes_max,
            "With --data-dir: the most log that is kept for a backup that has fallen behind");
  line.each(
      "keep-flushed",
      "With --data-dir: for how long `ringhold undo-flush` can undo a flush; 0: not at all (default: 1d)",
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
  line.text(
      "data-dir", flags.data_dir,
      "The directory of the log: every write is on disk, on a majority of the shard's replicas, before it "
      "is acknowledged; without it, this is a cache");
  line.text("join", flags.join, "HOST:PORT of a replica whose shard this one joins, if --data-dir is empty",
            IfEmpty::kWarn);
  line.flag("bootstrap", flags.bootstrap,
            "Create shard --name with one replica in the empty --data-dir, print its id and exit");
  line.text("force-new-group", flags.force_new_group,
            "Make this the only replica of a shard that has lost its majority, and exit; the value ask "
            "explains it");
  line.choice(
      "reads", flags.reads, {{"lease", Reads::kLease}, {"quorum", Reads::kQuorum}, {"local", Reads::kLocal}},
      "How a replica makes sure that a read is not stale: by the leader's lease, by asking a majority, "
      "or not at all");
  line.duration("election-timeout", flags.election_timeout,
                "A replica asks for votes when its leader has been silent for one to two times this; raise "
                "it for slow networks");
  line.text("backup", flags.backup, "The file that the keys are backed up to, and restored from at the start",
            IfEmpty::kWarn);
  line.text("backup-interval", flags.backup_interval,
            "The time between two backups (0: only on SAVE, BGSAVE and shutdown)");
  line.text("check-backup", flags.check_backup, "Verify this backup, print a summary and exit");
  line.address("proxy", flags.proxy_addr,
               "HOST:PORT of a proxy that runs in this process, and takes --servers and the like");
  line.address(
      "proxy-advertise", flags.proxy_advertise,
      "HOST:PORT under which clients reach the proxy (default: --proxy, or the host of --advertise)");
  line.address("proxy-health-addr", flags.proxy_health_addr, "The same as --health-addr, for the proxy");
  declare(line, flags.proxy);
  if (const auto code = line.parse(argc, argv)) return *code;
  if (flags.is_once()) catch_stop_signals(StopMeans::kFailure);
  if (const auto good = check(flags); !good) return line.usage_error(good.error().message);
  if (!parse_duration(flags.backup_interval)) {
    return line.usage_error(fmt::format("--backup-interval {}: {}", flags.backup_interval,
                                        parse_duration(flags.backup_interval).error().message));
  }
  if (flags.value_bytes_max == 0 || flags.value_bytes_max > limits::kStringBytesMax) {
    return line.usage_error(
        fmt::format("--value-bytes-max must be between 1 and {}", limits::kStringBytesMax));
  }
  if (flags.election_timeout < limits::kElectionTimeoutMin ||
      flags.election_timeout > limits::kElectionTimeoutMax) {
    return line.usage_error(fmt::format("--election-timeout must be between {}ms and {}s",
                                        limits::kElectionTimeoutMin.count(),
                                        limits::kElectionTimeoutMax.count()));
  }
  if (flags.script_memory && *flags.script_memory < limits::kMiB)
    return line.usage_error("--script-memory must be at least 1mb");
  if (!is_zone_name(flags.machine) || !is_zone_name(flags.zone)) {
    return line.usage_error(
        fmt::format("--machine and --zone take up to {} printable characters", limits::kZoneNameBytesMax));
  }
  if (const Result<LeaderZones> zones = LeaderZones::parse(flags.leader_zones); !zones)
    return line.usage_error("--leader-zones: " + zones.error().message);
  if (!flags.check_backup.empty()) {
    const auto good = check_use(line, flags);
    return good ? check(line, flags.check_backup) : line.usage_error(good.error().message);
  }
  if (!flags.data_dir.empty() && !flags.backup.empty()) {
    return line.usage_error(
        "--backup is for caches: with --data-dir, snapshots in the same format are written to DATA_DIR/raft");
  }
  if (flags.is_once() && flags.data_dir.empty())
    return line.usage_error("--bootstrap and --force-new-group need --data-dir");
  if (flags.bootstrap && (flags.name.empty() || !flags.join.empty() || !flags.force_new_group.empty()))
    return line.usage_error(
        "--bootstrap needs --name, and cannot be combined with --join or --force-new-group");
  if (flags.data_dir.empty() && (!flags.join.empty() || flags.reads != Reads::kLease))
    return line.usage_error("--join and --reads need --data-dir: a cache has no replicas");
  if (!flags.join.empty()) {
    if (const auto parsed = parse_address(flags.join); !parsed)
      return line.usage_error(fmt::format("--join {}: {}", flags.join, parsed.error().message));
  }
  if (const auto good = complete_proxy(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = check_name(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = check_use(line, flags); !good) return line.usage_error(good.error().message);
  const auto served = serve(flags);
  if (served) return 0;
  line.complain(served.error().message);
  return 1;
}

}  // namespace
}  // namespace ringhold

int main(int argc, char** argv) {
  return ringhold::run(argc, argv);
}
