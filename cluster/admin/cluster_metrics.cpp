#include "cluster/admin/cluster_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/admin/cluster_warnings.h"
#include "cluster/admin/leader_zone_warnings.h"
#include "cluster/admin/load_status.h"
#include "cluster/admin/quorum.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

using Kind = MetricsWriter::Kind;

std::string why_not_up(const ShardStatus& shard) {
  if (shard.replicas.empty()) return "without replicas";
  const bool some_are = std::any_of(shard.replicas.begin(), shard.replicas.end(),
                                    [](const ReplicaStatus& replica) { return replica.state == "up"; });
  return some_are ? "without a leader" : shard.replicas.front().state;
}

// One sample for each shard whose figure is known.
template <typename Figure>
void write_shards(MetricsWriter& out, const ClusterStatus& status, std::string_view name, Kind kind,
                  std::string_view help, Figure&& figure) {
  out.family(name, kind, help);
  for (const ShardStatus& shard : status.shards) {
    if (const std::optional<double> value = figure(shard)) out.sample({{"shard", shard.name}}, *value);
  }
}

void write_use(MetricsWriter& out, const ClusterStatus& status, std::string_view name, std::string_view help,
               std::uint64_t ShardStatus::Use::*figure) {
  write_shards(out, status, name, Kind::kCounter, help, [figure](const ShardStatus& shard) {
    return shard.use ? std::optional<double>((*shard.use).*figure) : std::nullopt;
  });
}

void write_locking_scripts(MetricsWriter& out, const ClusterStatus& status) {
  std::set<std::string_view> scripts;
  for (const ShardStatus& shard : status.shards) {
    for (const ReplicaStatus& replica : shard.replicas) {
      if (replica.usage && !replica.usage->process.locking_script.empty())
        scripts.insert(replica.usage->process.locking_script);
    }
  }
  if (scripts.empty()) return;
  out.family("ringhold_script_locks_all_keys", Kind::kGauge,
             "1 for a script that locks all keys of database 0 for more than a tenth of the time.");
  for (const std::string_view script : scripts) out.sample({{"script", script}}, 1);
}

void write_copied_keys(MetricsWriter& out, const ClusterStatus& status) {
  bool has_family = false;
  for (const ShardStatus& shard : status.shards) {
    for (const ReplicaStatus& replica : shard.replicas) {
      if (!replica.usage || replica.usage->process.copied.bytes == 0) continue;
      if (!std::exchange(has_family, true))
        out.family("ringhold_copied_key_bytes", Kind::kGauge,
                   "A large key that commands on several slots copy.");
      out.sample({{"shard", shard.name}}, static_cast<double>(replica.usage->process.copied.bytes));
      break;
    }
  }
}

}  // namespace

void write_cluster_metrics(MetricsWriter& out, const ClusterStatus& status) {
  write_shards(
      out, status, "ringhold_shard_up", Kind::kGauge, "Whether the shard has a leader that answers.",
      [](const ShardStatus& shard) { return std::optional<double>(has_live_leader(shard) ? 1 : 0); });
  write_shards(out, status, "ringhold_shard_slots", Kind::kGauge, "Slots of the shard, of 16384.",
               [](const ShardStatus& shard) { return std::optional<double>(shard.slots); });
  write_shards(out, status, "ringhold_shard_replicas", Kind::kGauge,
               "Replicas that the topology lists for the shard.",
               [](const ShardStatus& shard) { return std::optional<double>(shard.replicas.size()); });
  write_shards(out, status, "ringhold_shard_zone_majority", Kind::kGauge,
               "Whether the shard has several replicas, and depends on one zone.",
               [](const ShardStatus& shard) {
                 return std::optional<double>(zone_of_majority(shard).empty() ? 0 : 1);
               });
  out.family("ringhold_leader_zone_warnings", Kind::kGauge, "Warnings of the status about --leader-zones.")
      .sample(static_cast<double>(leader_zone_warnings(status.shards).size()));
  write_copied_keys(out, status);
  write_locking_scripts(out, status);
  out.family("ringhold_slots_to_move", Kind::kGauge, "Slots that are still to be moved to another shard.")
      .sample(slots_in(status.moves));
  write_shards(out, status, "ringhold_shard_keys", Kind::kGauge, "Keys of the shard.",
               [](const ShardStatus& shard) { return std::optional<double>(shard.keys); });
  write_shards(out, status, "ringhold_shard_store_bytes", Kind::kGauge,
               "Memory of the shard's keys, values and tables.",
               [](const ShardStatus& shard) { return std::optional<double>(shard.bytes); });
  write_shards(out, status, "ringhold_shard_store_max_bytes", Kind::kGauge,
               "The limit of the shard's memory (--max-memory); 0: no limit.",
               [](const ShardStatus& shard) { return std::optional<double>(shard.max_bytes); });
  write_shards(out, status, "ringhold_shard_commands_per_second", Kind::kGauge,
               "Commands per second, as reported by the shard.",
               [](const ShardStatus& shard) { return shard.ops; });
  write_use(out, status, "ringhold_shard_keyspace_hits_total", "Reads of existing keys at the shard.",
            &ShardStatus::Use::hits);
  write_use(out, status, "ringhold_shard_keyspace_misses_total", "Reads of missing keys at the shard.",
            &ShardStatus::Use::misses);
  write_use(out, status, "ringhold_shard_expired_keys_total", "Keys of the shard that expired.",
            &ShardStatus::Use::expired);
  write_use(out, status, "ringhold_shard_evicted_keys_total", "Keys of the shard that were evicted.",
            &ShardStatus::Use::evicted);
  const bool refused = status.pending && !status.pending->error.empty();
  out.family("ringhold_servers_file_error", Kind::kGauge,
             "Whether the last edit of servers.json was refused.")
      .sample(refused ? 1 : 0);
  out.family("ringhold_servers_file_pending", Kind::kGauge,
             "Whether servers.json has a change that is not applied yet.")
      .sample(status.pending && !refused ? 1 : 0);
  out.family("ringhold_servers_file_behind", Kind::kGauge,
             "Whether servers.json lacks an edit that was made elsewhere.")
      .sample(status.behind ? 1 : 0);
  // While no shard answers, nothing is known of the backups.
  const auto has_answered = [](const ShardStatus& shard) { return shard.bytes || shard.archive.age_ms; };
  if (status.shards.empty() || std::ranges::any_of(status.shards, has_answered))
    write_archive_metrics(out, archive_of(status.shards));
  write_job_metrics(out, jobs_of(status.shards));
  write_tenant_use_metrics(out, status.tenants);
  write_tenant_key_metrics(out, status.tenants);
}

void write_archive_metrics(MetricsWriter& out, const ArchiveStatus& archive) {
  out.family("ringhold_archive_follows", Kind::kGauge,
             "Whether an archive is meant to get every write (ringhold backup --follow).")
      .sample(archive.follows ? 1 : 0);
  if (!archive.age_ms) return;
  out.family(
         "ringhold_archive_age_seconds", Kind::kGauge,
         "Age of the newest moment that the continuous backup, or else any backup, can restore; absent if "
         "no backup is known.")
      .sample(static_cast<double>(*archive.age_ms) / 1000);
}

void add_archive_info(std::vector<std::pair<std::string, std::string>>& fields, const ArchiveStatus& archive,
                      bool has_open_job) {
  fields.emplace_back("archive_age_seconds", std::to_string(archive.age_ms ? *archive.age_ms / 1000 : -1));
  fields.emplace_back("archive_follows", archive.follows ? "1" : "0");
  fields.emplace_back("load_job_open", has_open_job ? "1" : "0");
}

std::optional<ReadyScope> ready_scope_of(std::span<const std::string_view> args) {
  if (args.size() == 1) return ReadyScope::kCluster;
  return args.size() == 2 && equals_ignore_case(args[1], "self") ? std::optional(ReadyScope::kSelf)
                                                                 : std::nullopt;
}

Result<void> check_ready(const ClusterStatus& status) {
  if (status.shards.empty()) return Error{"there is no topology yet"};
  std::string why;
  for (const ShardStatus& shard : status.shards) {
    if (!has_live_leader(shard)) {
      why += fmt::format("{}shard '{}' is {}", why.empty() ? "" : "; ", shard.name, why_not_up(shard));
    }
  }
  if (!why.empty()) return Error{why};
  return {};
}

}  // namespace ringhold
