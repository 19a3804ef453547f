#include "common/process/metrics_text.h"

#include <map>
#include <optional>

#include "common/base/linear_search.h"
#include "common/command/command_traits.h"
#include "common/tenants/database_name.h"

namespace ringhold {

namespace {

using Kind = MetricsWriter::Kind;

double as_double(std::uint64_t value) {
  return static_cast<double>(value);
}

void gauge(MetricsWriter& out, std::string_view name, std::string_view help, double value) {
  out.family(name, Kind::kGauge, help).sample(value);
}
void counter(MetricsWriter& out, std::string_view name, std::string_view help, double value) {
  out.family(name, Kind::kCounter, help).sample(value);
}

void write_usage(MetricsWriter& out, const ProcessSnapshot& process) {
  const ProcessUsage usage = process.probe.usage();
  gauge(out, "process_start_time_seconds", "When this process started, in Unix time.",
        static_cast<double>(process.facts.started_wall_ms) / 1000);
  counter(out, "process_cpu_seconds_total", "Processor time of all threads.",
          usage.cpu_user_seconds + usage.cpu_system_seconds);
  gauge(out, "process_resident_memory_bytes", "Resident memory.", as_double(usage.resident_bytes));
  const OpenFiles files = process.probe.open_files();
  gauge(out, "process_open_fds", "Open files and sockets.", as_double(files.open));
  gauge(out, "process_max_fds", "Limit of open files and sockets.", as_double(files.max));
}

void write_certificates(MetricsWriter& out, const ProcessSnapshot& process) {
  out.family("ringhold_certificate_expiry_timestamp_seconds", Kind::kGauge,
             "When the first certificate in use of this file expires, in Unix time.");
  for (const CertificateFile& file : process.probe.certificates(process.wall_ms / 1000))
    out.sample({{"file", file.path}}, static_cast<double>(file.expires_at_s));
}

void write_connections(MetricsWriter& out, const ProcessSnapshot& process) {
  const ServerStats& stats = process.workers.stats;
  const NetworkFigures& network = process.workers.network;
  gauge(out, "ringhold_connected_clients", "Open connections of clients, RESP and HTTP.",
        as_double(process.workers.connected_clients));
  counter(out, "ringhold_connections_received_total", "Accepted client connections.",
          as_double(stats.connections_received()));
  counter(out, "ringhold_connections_rejected_total",
          "Connections refused because of --connections-max or --connections-per-address-max.",
          as_double(network.connections_rejected));
  counter(out, "ringhold_slow_reader_disconnections_total",
          "Connections closed because the total of all buffers had reached its limit.",
          as_double(network.evictions));
  gauge(out, "ringhold_buffered_bytes", "Input and output buffers of all connections.",
        as_double(network.buffered_bytes));
  counter(out, "ringhold_network_received_bytes_total", "Bytes of requests, without TLS.",
          as_double(stats.traffic().input_bytes));
  counter(out, "ringhold_network_sent_bytes_total", "Bytes of replies, without TLS.",
          as_double(stats.traffic().output_bytes));
  gauge(out, "ringhold_monitoring_clients", "Clients whose last command was a monitoring command.",
        static_cast<double>(stats.monitoring_clients()));
  counter(out, "ringhold_monitoring_received_bytes_total",
          "Bytes of monitoring requests, a part of all bytes received.",
          as_double(stats.traffic().monitoring_input_bytes));
  counter(out, "ringhold_monitoring_sent_bytes_total",
          "Bytes of replies to monitoring requests, a part of all bytes sent.",
          as_double(stats.traffic().monitoring_output_bytes));
  out.family("ringhold_tls_handshakes_total", Kind::kCounter, "TLS handshakes of incoming connections.");
  out.sample({{"result", "full"}}, as_double(network.handshakes_full));
  out.sample({{"result", "resumed"}}, as_double(network.handshakes_resumed));
  out.sample({{"result", "failed"}}, as_double(network.handshakes_failed));
}

struct GroupFigures {
  LatencyHistogram latency;
  std::optional<LatencyHistogram> monitoring;  // its part of commands that only watch, if there are any
  std::uint64_t failed = 0;
  std::uint64_t rejected = 0;
};

// A script chooses the first word of its errors, which may be a key or a value. So only the server's own words are
// labels.
std::string_view error_label(std::string_view word) {
  constexpr std::string_view kOwnWords[] = {
      "ASK",       "BUSY",      "BUSYGROUP",  "BUSYKEY",      "CLUSTERDOWN", "CROSSSLOT",
      "DENIED",    "EXECABORT", "INVALIDOBJ", "LOADING",      "MISCONF",     "MOVED",
      "NOAUTH",    "NOGROUP",   "NOPERM",     "NOPROTO",      "NOSCRIPT",    "NOSHARD",
      "NOTBUSY",   "NOTREADY",  "OOM",        "PRECONDITION", "READONLY",    "TRYAGAIN",
      "UNBLOCKED", "UNCERTAIN", "UNKILLABLE", "WRONGPASS",    "WRONGTYPE"};
  return contains(kOwnWords, word) ? word : "ERR";
}

void write_commands(MetricsWriter& out, const ServerStats& stats) {
  std::map<std::string_view, GroupFigures> groups;
  for (const CommandRow& row : command_rows()) {
    const CommandFigures& figures = stats.command(row.id);
    GroupFigures& group = groups[group_name(row.group)];
    const bool only_watches = is_monitoring(row.id);
    if (only_watches && !group.monitoring) group.monitoring.emplace();
    if (figures.calls == 0 && figures.rejected_calls == 0) continue;
    group.latency.add(figures.latency);
    if (only_watches) group.monitoring->add(figures.latency);
    group.failed += figures.failed_calls;
    group.rejected += figures.rejected_calls;
  }
  out.family("ringhold_command_duration_seconds", Kind::kHistogram,
             "Duration of commands, by group; at a proxy including the round trip to the shard.");
  for (const auto& [name, group] : groups) out.histogram({{"group", name}}, group.latency);
  out.family("ringhold_monitoring_duration_seconds", Kind::kHistogram,
             "Commands that only monitor, such as METRICS; a part of all commands.");
  for (const auto& [name, group] : groups) {
    if (group.monitoring) out.histogram({{"group", name}}, *group.monitoring);
  }
  out.family("ringhold_command_errors_total", Kind::kCounter, "Commands that were answered with an error.");
  for (const auto& [name, group] : groups) out.sample({{"group", name}}, as_double(group.failed));
  out.family("ringhold_commands_rejected_total", Kind::kCounter,
             "Commands refused before execution, because of their arguments, the client's role or a lack of "
             "memory.");
  for (const auto& [name, group] : groups) out.sample({{"group", name}}, as_double(group.rejected));
  out.family("ringhold_error_replies_total", Kind::kCounter, "Error replies, by their first word.");
  std::map<std::string_view, std::uint64_t> errors;
  for (const auto& [word, count] : stats.errors()) errors[error_label(word)] += count;
  for (const auto& [word, count] : errors) out.sample({{"error", word}}, as_double(count));
}

}  // namespace

void write_process_metrics(MetricsWriter& out, const ProcessSnapshot& process) {
  out.family("ringhold_build_info", Kind::kGauge, "Always 1; the labels describe this process.")
      .sample({{"version", process.facts.version}, {"kind", process.facts.kind}}, 1);
  write_usage(out, process);
  write_certificates(out, process);
  write_connections(out, process);
  write_commands(out, process.workers.stats);
  gauge(out, "ringhold_topology_generation",
        "The generation of the topology that this process uses; 0: none.",
        as_double(process.cluster.generation));
  gauge(out, "ringhold_topology_epoch", "The epoch of the topology that this process uses.",
        as_double(process.cluster.epoch));
  gauge(out, "ringhold_topology_shards", "The number of shards in the topology that this process uses.",
        as_double(process.cluster.shards));
}

void write_store_metrics(MetricsWriter& out, const ProcessSnapshot& process, bool has_backup) {
  const StoreFigures& store = process.store;
  gauge(out, "ringhold_keys", "Keys in the store.", as_double(store.keys));
  gauge(out, "ringhold_expiring_keys", "Keys that have a time to live.", as_double(store.expires));
  gauge(out, "ringhold_store_bytes", "Memory of keys, values and tables.", as_double(store.used_bytes));
  gauge(out, "ringhold_store_max_bytes", "The memory limit (--max-memory); 0: no limit.",
        as_double(store.max_memory));
  const std::vector<DatabaseFigures> databases = all_databases(store);
  out.family("ringhold_database_keys", Kind::kGauge, "Keys in the store, by database.");
  for (const DatabaseFigures& one : databases)
    out.sample({{"database", name_of(one.database)}}, as_double(one.keys));
  out.family("ringhold_database_bytes", Kind::kGauge, "Memory of the store, by database.");
  for (const DatabaseFigures& one : databases)
    out.sample({{"database", name_of(one.database)}}, as_double(one.bytes));
  gauge(out, "ringhold_slots_owned", "Slots that this server owns.", as_double(process.cluster.slots_owned));
  counter(out, "ringhold_keyspace_hits_total", "Reads of existing keys.", as_double(store.hits));
  counter(out, "ringhold_keyspace_misses_total", "Reads of missing keys.", as_double(store.misses));
  counter(out, "ringhold_expired_keys_total", "Keys that expired.", as_double(store.expired));
  counter(out, "ringhold_evicted_keys_total", "Keys that were evicted.", as_double(store.evicted));
  if (const std::optional<DiskSpace> disk = process.probe.disk()) {
    gauge(out, "ringhold_disk_free_bytes", "Free space where this server keeps its data.",
          as_double(disk->free_bytes));
    gauge(out, "ringhold_disk_size_bytes", "Size of the file system where this server keeps its data.",
          as_double(disk->size_bytes));
  }
  if (!has_backup) return;
  const BackupState& backup = process.backup;
  gauge(out, "ringhold_backup_last_success_timestamp_seconds",
        "Time of the last successful backup, in Unix time.", static_cast<double>(backup.last_success_s));
  gauge(out, "ringhold_backup_last_duration_seconds", "Duration of the last backup; -1: none yet.",
        static_cast<double>(backup.last_duration_s));
  gauge(out, "ringhold_backup_in_progress", "Whether a backup is being written.", backup.running ? 1 : 0);
  gauge(out, "ringhold_backup_last_failed", "Whether the last backup failed.", backup.last_ok ? 0 : 1);
  gauge(out, "ringhold_changes_since_backup", "Changes of keys since the last successful backup.",
        as_double(backup.changes_since));
}

}  // namespace ringhold
