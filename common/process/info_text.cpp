// INFO: one function for each section, in Redis 7's order, then the table of them.
//
// Field names are Redis's where what they mean exists here; a field that clients or exporters insist on is
// shown with the value that is true of a process without that feature (rdb_bgsave_in_progress:0).
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>

#include "common/base/compatibility.h"
#include "common/base/text.h"
#include "common/process/client_names.h"
#include "common/process/info_writer.h"
#include "common/process/memory_figures.h"
#include "common/process/server_commands.h"

namespace ringhold {
namespace {

constexpr std::int64_t kSecondsPerDay = 86400;
constexpr int kHz = 10;  // redis-cli and exporters want one; the expiry timer's

std::int64_t uptime_seconds(const ProcessSnapshot& process) {
  return std::chrono::duration_cast<std::chrono::seconds>(process.now - process.facts.started_at).count();
}

// How many different names of this kind the process's clients have.
std::size_t count_names(const ProcessSnapshot& process, ClientNames::Kind kind) {
  std::size_t count = 0;
  std::vector<std::uint64_t> checksums;
  for (const ClientState& client : process.workers.clients) {
    if (client.names == nullptr) continue;
    const ClientNames::Names& names = (*client.names)[kind];
    count += names.count;
    checksums.insert(checksums.end(), names.checksums.begin(), names.checksums.end());
  }
  std::sort(checksums.begin(), checksums.end());
  return count - static_cast<std::size_t>(checksums.end() - std::unique(checksums.begin(), checksums.end()));
}

void server_section(InfoWriter& out, const ProcessSnapshot& process) {
  const ProcessFacts& facts = process.facts;
  const ProcessNames names = process.probe.names();
  const std::int64_t uptime = uptime_seconds(process);
  out.section("Server");
  out.field("redis_version", kCompatibleRedisVersion);
  out.field("redis_git_sha1", "00000000");
  out.field("redis_git_dirty", 0);
  out.field("redis_build_id", facts.build_id);
  out.field("redis_mode", process.cluster.enabled && !process.cluster.is_whole ? "cluster" : "standalone");
  out.field("os", names.os);
  out.field("arch_bits", 8 * sizeof(void*));
  out.field("monotonic_clock", "POSIX clock_gettime");
  out.field("multiplexing_api", "libuv");
  out.field("gcc_version", names.compiler);
  out.field("process_id", names.process_id);
  out.field("process_supervised", "no");
  out.field("run_id", facts.run_id);
  out.field("tcp_port", facts.addr.port);
  out.field("server_time_usec", process.wall_ms * 1000 + process.microseconds);
  out.field("uptime_in_seconds", uptime);
  out.field("uptime_in_days", uptime / kSecondsPerDay);
  out.field("hz", kHz);
  out.field("configured_hz", kHz);
  out.field("lru_clock", (process.wall_ms / 1000) & ((1 << 24) - 1));  // as Redis: 24 bits of seconds
  out.field("executable", names.executable);
  out.field("config_file", "");
  out.field("io_threads_active", facts.threads > 1 ? 1 : 0);
  if (!facts.zone.empty()) out.field("availability_zone", facts.zone);
}

void clients_section(InfoWriter& out, const ProcessSnapshot& process) {
  std::size_t input_max = 0;
  std::size_t output_max = 0;
  std::size_t waiting = 0;
  for (const ClientState& client : process.workers.clients) {
    input_max = std::max(input_max, client.input_bytes);
    output_max = std::max(output_max, client.output_bytes);
    waiting += client.is_waiting || client.is_paused ? 1 : 0;
  }
  out.section("Clients");
  out.field("connected_clients", process.workers.clients.size());
  out.field("cluster_connections", 0);
  out.field("maxclients", process.facts.clients_max);
  out.field("client_recent_max_input_buffer", input_max);
  out.field("client_recent_max_output_buffer", output_max);
  out.field("blocked_clients", waiting);
  const auto count = [&](std::string_view name, bool (*test)(const ClientState&)) {
    out.field(name, std::count_if(process.workers.clients.begin(), process.workers.clients.end(), test));
  };
  count("tracking_clients", [](const ClientState& one) { return one.tracking != 0; });
  count("pubsub_clients", [](const ClientState& one) { return one.subscriptions() > 0; });
  count("watching_clients", [](const ClientState& one) {
    return one.names != nullptr && (*one.names)[ClientNames::kWatched].count > 0;
  });
  count("clients_in_timeout_table", [](const ClientState& one) { return one.is_waiting && one.has_timeout; });
  out.field("total_watched_keys", count_names(process, ClientNames::kWatched));
  out.field("total_blocking_keys", count_names(process, ClientNames::kAwaited));
  out.field("total_blocking_keys_on_nokey", count_names(process, ClientNames::kAwaitedForGroup));
}

void memory_section(InfoWriter& out, const ProcessSnapshot& process) {
  const MemoryFigures memory = memory_figures(process);
  out.section("Memory");
  out.bytes("used_memory", memory.used_bytes);
  out.bytes("used_memory_rss", memory.resident_bytes);
  out.bytes("used_memory_peak", memory.peak_bytes);
  out.field("used_memory_peak_perc", fmt::format("{:.2f}%", memory.peak_percentage()));
  out.field("used_memory_overhead", memory.overhead_bytes);
  out.field("used_memory_startup", 0);
  out.field("used_memory_dataset", memory.dataset_bytes);
  out.field("used_memory_dataset_perc", fmt::format("{:.2f}%", memory.dataset_percentage()));
  out.field("allocator_allocated", memory.allocated_bytes);
  out.field("allocator_active", memory.allocated_bytes);
  out.field("allocator_resident", memory.resident_bytes);
  out.bytes("total_system_memory", memory.system_bytes);
  out.bytes("used_memory_lua", process.store.lua_bytes);
  out.bytes("used_memory_scripts", process.store.script_bytes);
  out.field("used_memory_vm_eval", process.store.lua_bytes);
  out.field("used_memory_scripts_eval", process.store.script_bytes);
  out.field("number_of_cached_scripts", process.store.scripts);
  out.field("number_of_functions", process.store.functions);
  out.field("number_of_libraries", process.store.libraries);
  out.bytes("maxmemory", process.store.max_memory);
  out.field("maxmemory_policy", process.store.eviction);
  out.decimal("mem_fragmentation_ratio", memory.fragmentation_ratio(), 2);
  out.field("mem_fragmentation_bytes",
            static_cast<std::int64_t>(memory.resident_bytes) - static_cast<std::int64_t>(memory.used_bytes));
  out.field("mem_not_counted_for_evict", 0);
  out.field("mem_replication_backlog", 0);
  out.field("mem_clients_slaves", 0);
  out.field("mem_clients_normal", memory.clients_bytes);
  out.field("mem_aof_buffer", 0);
  out.field("mem_allocator", process.probe.names().allocator);
  out.field("active_defrag_running", process.store.is_compacting ? 1 : 0);
  out.field("lazyfree_pending_objects", 0);
  out.field("lazyfreed_objects", 0);
}

void persistence_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Persistence");
  out.field("loading", 0);
  out.field("async_loading", 0);
  const BackupState& backup = process.backup;
  // As Redis: before the first one, when the process started.
  const std::int64_t started_s = process.wall_ms / 1000 - uptime_seconds(process);
  out.field("rdb_changes_since_last_save", backup.changes_since);
  out.field("rdb_bgsave_in_progress", backup.running ? 1 : 0);
  out.field("rdb_last_save_time", backup.last_success_s != 0 ? backup.last_success_s : started_s);
  out.field("rdb_last_bgsave_status", backup.last_ok ? "ok" : "err");
  out.field("rdb_last_bgsave_time_sec", backup.last_duration_s);
  out.field("rdb_current_bgsave_time_sec", backup.running_s);
  out.field("rdb_saves", backup.done);
  out.field("rdb_last_cow_size", 0);
  out.field("rdb_last_load_keys_expired", backup.keys_expired);
  out.field("rdb_last_load_keys_loaded", backup.keys_loaded);
  out.field("backup_failures", backup.failed);
  out.field("backup_unreadable", backup.unreadable);
  out.field("backup_last_bytes", backup.bytes);
  out.field("backup_keys_set_aside", backup.set_aside);
  out.field("aof_enabled", process.store.is_durable ? 1 : 0);
  out.field("aof_rewrite_in_progress", 0);
  out.field("aof_rewrite_scheduled", 0);
  out.field("aof_last_rewrite_time_sec", -1);
  out.field("aof_current_rewrite_time_sec", -1);
  out.field("aof_last_bgrewrite_status", "ok");
  out.field("aof_last_write_status", "ok");
  out.field("aof_last_cow_size", 0);
}

void stats_section(InfoWriter& out, const ProcessSnapshot& process) {
  const ServerStats& stats = process.workers.stats;
  const TrafficRates rates = stats.rates();
  out.section("Stats");
  out.field("total_connections_received", stats.connections_received());
  out.field("total_commands_processed", stats.commands_processed());
  out.decimal("instantaneous_ops_per_sec", rates.commands, 0);
  out.field("total_net_input_bytes", stats.traffic().input_bytes);
  out.field("total_net_output_bytes", stats.traffic().output_bytes);
  out.field("total_net_repl_input_bytes", 0);
  out.field("total_net_repl_output_bytes", 0);
  out.decimal("instantaneous_input_kbps", rates.input_bytes / 1024, 2);
  out.decimal("instantaneous_output_kbps", rates.output_bytes / 1024, 2);
  out.decimal("instantaneous_input_repl_kbps", 0, 2);
  out.decimal("instantaneous_output_repl_kbps", 0, 2);
  out.field("rejected_connections", process.workers.network.connections_rejected);
  out.field("sync_full", 0);
  out.field("sync_partial_ok", 0);
  out.field("sync_partial_err", 0);
  out.field("expired_subkeys", process.store.expired_fields);
  out.field("expired_keys", process.store.expired);
  out.field("evicted_keys", process.store.evicted);
  out.field("evicted_clients", process.workers.network.evictions);
  out.field("keyspace_hits", process.store.hits);
  out.field("keyspace_misses", process.store.misses);
  // Of this process's clients: who else listens, their shards know.
  out.field("pubsub_channels", count_names(process, ClientNames::kChannel));
  out.field("pubsub_patterns", count_names(process, ClientNames::kPattern));
  out.field("pubsubshard_channels", count_names(process, ClientNames::kShardChannel));
  out.field("latest_fork_usec", 0);
  out.field("total_forks", 0);
  out.field("migrate_cached_sockets", 0);
  out.field("slave_expires_tracked_keys", 0);
  out.field("active_defrag_hits", process.store.relocated);
  out.field("active_defrag_misses", 0);
  out.field("active_defrag_key_hits", 0);
  out.field("active_defrag_key_misses", 0);
  out.field("tracking_total_keys", process.workers.tracked_keys);
  out.field("tracking_total_items", process.workers.tracked_items);
  std::size_t prefixes = 0;
  for (const ClientState& client : process.workers.clients) prefixes += client.tracking_prefixes;
  out.field("tracking_total_prefixes", prefixes);
  out.field("unexpected_error_replies", stats.unexpected_errors());
  out.field("total_error_replies", stats.error_replies());
  out.field("client_output_buffer_limit_disconnections", process.workers.network.evictions);
  out.field("acl_access_denied_auth", process.denials.auth);
  out.field("acl_access_denied_cmd", process.denials.command);
  out.field("acl_access_denied_key", process.denials.key);
  out.field("acl_access_denied_channel", process.denials.channel);
}

void replication_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Replication");
  const ReplicationFigures& replication = process.replication;
  out.field("role", replication.follows ? "slave" : "master");
  if (replication.follows) {
    out.field("master_host", replication.leader.host);
    out.field("master_port", replication.leader.port);
    out.field("master_link_status", replication.leader.host.empty() ? "down" : "up");
    out.field("slave_repl_offset", replication.applied);
    out.field("slave_read_only", 1);
  }
  out.field("connected_slaves", replication.followers.size());
  for (std::size_t i = 0; i < replication.followers.size(); ++i) {
    const ReplicationFigures::Follower& follower = replication.followers[i];
    out.field(fmt::format("slave{}", i),
              fmt::format("ip={},port={},state=online,offset={},lag=0", follower.address.host,
                          follower.address.port, follower.offset));
  }
  out.field("master_failover_state", "no-failover");
  out.field("master_replid", process.facts.run_id);
  out.field("master_replid2", std::string(40, '0'));
  out.field("master_repl_offset", replication.applied);
  out.field("second_repl_offset", -1);
  out.field("repl_backlog_active", 0);
  out.field("repl_backlog_size", 0);
  out.field("repl_backlog_first_byte_offset", 0);
  out.field("repl_backlog_histlen", 0);
}

void cpu_section(InfoWriter& out, const ProcessSnapshot& process) {
  const ProcessUsage usage = process.probe.usage();
  out.section("CPU");
  out.decimal("used_cpu_sys", usage.cpu_system_seconds, 6);
  out.decimal("used_cpu_user", usage.cpu_user_seconds, 6);
  out.decimal("used_cpu_sys_children", usage.cpu_system_children_seconds, 6);
  out.decimal("used_cpu_user_children", usage.cpu_user_children_seconds, 6);
}

void modules_section(InfoWriter& out, const ProcessSnapshot& /*process*/) {
  out.section("Modules");
  out.field("module", fmt::format("name={},ver={},api=1,filters=0,usedby=[],using=[],options=[]",
                                  kJsonModuleName, kJsonModuleVersion));
}

void errorstats_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Errorstats");
  for (const auto& [word, count] : process.workers.stats.errors()) {
    out.field(fmt::format("errorstat_{}", word), fmt::format("count={}", count));
  }
}

// Calls by name; rows that share one (a command and its short form) are one here.
std::map<std::string_view, CommandFigures> figures_by_name(const ServerStats& stats) {
  std::map<std::string_view, CommandFigures> by_name;
  for (const CommandRow& row : command_rows()) {
    const CommandFigures& figures = stats.command(row.id);
    if (figures.as_redis().any()) by_name[row.name].add(figures);
  }
  return by_name;
}

void commandstats_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Commandstats");
  for (const auto& [name, figures] : figures_by_name(process.workers.stats)) {
    const CallCounts counts = figures.as_redis();
    const std::uint64_t usec = counts.calls == 0 ? 0 : figures.latency.usec;
    const double usec_per_call =
        counts.calls == 0 ? 0 : static_cast<double>(usec) / static_cast<double>(counts.calls);
    out.field(fmt::format("cmdstat_{}", name),
              fmt::format("calls={},usec={},usec_per_call={:.2f},rejected_calls={},failed_calls={}",
                          counts.calls, usec, usec_per_call, counts.rejected_calls, counts.failed_calls));
  }
}

void latencystats_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Latencystats");
  for (const auto& [name, figures] : figures_by_name(process.workers.stats)) {
    if (figures.calls == 0) continue;
    out.field(
        fmt::format("latency_percentiles_usec_{}", name),
        fmt::format("p50={:.3f},p99={:.3f},p99.9={:.3f}", latency_percentile(figures.latency.buckets, 50),
                    latency_percentile(figures.latency.buckets, 99),
                    latency_percentile(figures.latency.buckets, 99.9)));
  }
}

void cluster_section(InfoWriter& out, const ProcessSnapshot& process) {
  out.section("Cluster");
  out.field("cluster_enabled", process.cluster.enabled ? 1 : 0);
}

void keyspace_section(InfoWriter& out, const ProcessSnapshot& process) {
  const StoreFigures& store = process.store;
  out.section("Keyspace");
  const std::vector<DatabaseFigures> all = all_databases(store);
  for (std::uint8_t number = 0; number < kSelectableDatabases; ++number) {
    const Database database = number == 0 ? process.first_database : Database{number};
    for (const DatabaseFigures& one : all) {
      if (one.database != database || one.keys == 0) continue;
      out.field(fmt::format("db{}", number),
                fmt::format("keys={},expires={},avg_ttl={},subexpiry={}", one.keys, one.expires,
                            one.expires > 0 ? store.avg_ttl_ms : 0, one.timed_hashes));
    }
  }
}

void ringhold_section(InfoWriter& out, const ProcessSnapshot& process) {
  const ProcessFacts& facts = process.facts;
  out.section("Ringhold");
  out.field("ringhold_version", facts.version);
  out.field("ringhold_kind", facts.kind);
  out.field("ringhold_addr", facts.addr.text());
  out.field("ringhold_advertise", facts.advertise.text());
  out.field("ringhold_threads", facts.threads);
  if (!facts.shard.empty()) out.field("ringhold_shard", facts.shard);
  if (!process.cluster.cluster_id.empty()) out.field("ringhold_cluster", process.cluster.cluster_id);
  out.field("ringhold_generation", process.cluster.generation);
  out.field("ringhold_epoch", process.cluster.epoch);
  out.field("ringhold_shards", process.cluster.shards);
  out.field("ringhold_slots", process.cluster.slots_owned);
  for (const auto& [name, value] : process.extra) out.field(name, value);
}

void tenant_section(InfoWriter& out, const ProcessSnapshot& process) {
  const TenantSettings& settings = process.tenant->settings;
  out.section("Tenant");
  out.field("tenant_name", process.tenant->name);
  out.field("tenant_keys", process.store.keys);
  out.field("tenant_used_memory", process.store.used_bytes);
  out.field("tenant_database_memory_max", settings.memory);
  out.field("tenant_eviction", name_of(settings.eviction));
  out.decimal("tenant_ops_per_sec", process.tenant_use.commands_per_second, 0);
  out.field("tenant_ops_per_sec_max", settings.rate);
  out.field("tenant_clients", process.tenant_use.clients);
  out.field("tenant_clients_max", settings.clients);
  const std::vector<DatabaseFigures> all = all_databases(process.store);
  for (std::uint8_t number = 0; number < kSelectableDatabases; ++number) {
    if (!settings.numbers[number]) continue;
    const auto found = std::find_if(all.begin(), all.end(), [number](const DatabaseFigures& one) {
      return one.database.number == number;
    });
    const DatabaseFigures figures = found != all.end() ? *found : DatabaseFigures();
    out.field(fmt::format("tenant_db{}", number),
              fmt::format("keys={},bytes={}", figures.keys, figures.bytes));
  }
}

// That section is shown only to who names it.
bool names_tenant_section(std::span<const std::string_view> names) {
  return std::any_of(names.begin(), names.end(),
                     [](std::string_view name) { return equals_ignore_case(name, "tenant"); });
}

struct Section {
  std::string_view name;
  bool by_default;
  void (*write)(InfoWriter&, const ProcessSnapshot&);
};

constexpr std::array kSections{
    Section{"server", true, server_section},
    Section{"clients", true, clients_section},
    Section{"memory", true, memory_section},
    Section{"persistence", true, persistence_section},
    Section{"stats", true, stats_section},
    Section{"replication", true, replication_section},
    Section{"cpu", true, cpu_section},
    Section{"modules", true, modules_section},
    Section{"errorstats", true, errorstats_section},
    Section{"commandstats", false, commandstats_section},
    Section{"latencystats", false, latencystats_section},
    Section{"cluster", true, cluster_section},
    Section{"keyspace", true, keyspace_section},
    Section{"ringhold", true, ringhold_section},
};

bool is_wanted(const Section& section, std::span<const std::string_view> names) {
  if (names.empty()) return section.by_default;
  return std::any_of(names.begin(), names.end(), [&](std::string_view name) {
    return equals_ignore_case(name, "all") || equals_ignore_case(name, "everything") ||
           equals_ignore_case(name, section.name) ||
           (section.by_default && equals_ignore_case(name, "default"));
  });
}

}  // namespace

bool info_shows_keys(std::span<const std::string_view> sections) {
  if (names_tenant_section(sections)) return true;
  return std::any_of(kSections.begin(), kSections.end(), [sections](const Section& section) {
    return (section.write == keyspace_section || section.write == memory_section) &&
           is_wanted(section, sections);
  });
}

std::string info_text(const ProcessSnapshot& process, std::span<const std::string_view> sections) {
  InfoWriter out;
  for (const Section& section : kSections) {
    if (is_wanted(section, sections)) section.write(out, process);
  }
  if (process.tenant != nullptr && names_tenant_section(sections)) tenant_section(out, process);
  return out.take();
}

}  // namespace ringhold
