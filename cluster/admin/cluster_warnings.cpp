#include "cluster/admin/cluster_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/admin/leader_zone_warnings.h"
#include "cluster/admin/load_status.h"
#include "cluster/admin/quorum.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

using Warnings = std::vector<ClusterWarning>;

// A continuous backup counts as stale after this time. It is normally only a few seconds behind.
constexpr std::int64_t kArchiveStaleMs = 60'000;

// Returns text such as "shard a" or "shards a, b and 7 more".
std::string name_shards(std::vector<std::string> names) {
  constexpr std::size_t kNamed = 8;
  const std::size_t more = names.size() > kNamed + 1 ? names.size() - kNamed : 0;
  names.resize(names.size() - more);
  return fmt::format("{} {}{}", names.size() == 1 ? "shard" : "shards", fmt::join(names, ", "),
                     more > 0 ? fmt::format(" and {} more", more) : "");
}

// Warns if the shard has no leader. There is no warning if the state of all replicas is unknown. That happens
// when the status comes from a data server, which knows nothing about other shards, nor whether other
// followers are up.
void warn_of_leader(const ShardStatus& shard, Warnings& out) {
  const std::vector<const ReplicaStatus*> servers = shard.servers();
  // A leader that was removed from servers.json gets no commands. So it counts as a leader only if it can
  // transfer its leadership to a replica that is in servers.json.
  const auto leads = [&shard](const ReplicaStatus* one) {
    return one->role == "leader" && !one->is_down() && (!one->is_leaving || has_live_leader(shard));
  };
  const auto is_known = [](const ReplicaStatus* one) { return one->state != "unknown"; };
  if (std::ranges::any_of(servers, leads) || std::ranges::none_of(servers, is_known)) return;
  std::string advice = recovery_advice(shard);
  if (!shard.knows_members && advice.starts_with("start"))
    advice +=
        "; if you have just removed a replica from servers.json, the shard may still need that one, too";
  out.push_back({"shard-down",
                 fmt::format("shard {} has no leader{}{}", shard.name, advice.empty() ? "" : ": ", advice)});
}

void warn_of_members(const ShardStatus& shard, Warnings& out) {
  if (std::string text = quorum_warning(shard); !text.empty()) out.push_back({"quorum", std::move(text)});
  for (const ReplicaStatus* replica : shard.servers()) {
    if (!replica->is_leaving) continue;
    const bool is_gone = replica->is_down() || replica->has_other_data;
    out.push_back(
        {"leaving",
         fmt::format("{} is no longer in servers.json, but is still a member of shard {}: {}", replica->addr,
                     shard.name, is_gone ? "keep its data until it has left" : "do not stop it yet")});
  }
}

void warn_of_replica(const ShardStatus& shard, const ReplicaStatus& replica, Warnings& out) {
  const auto warn = [&](std::string_view kind, const std::string& what) {
    out.push_back({kind, fmt::format("{}{} {}", replica.addr,
                                     shard.name.empty() ? "" : " of shard " + shard.name, what)});
  };
  if (replica.state != "up" && replica.state != "unknown") warn("replica-down", "is " + replica.state);
  if (replica.state == "up" && replica.role == "learner") warn("learner", "has no vote yet");
  if (replica.has_lost_directory)
    warn("directory", "has lost its data directory, and takes no writes: see its log");
  if (replica.state == "up" && replica.usage && !replica.usage->process.backup_failure.empty())
    warn("backup", fmt::format("cannot write its {}: {}", replica.term == 0 ? "backup" : "snapshot",
                               replica.usage->process.backup_failure));
  if (replica.unloaded_keys > 0)
    warn("backup",
         fmt::format("had {} keys, and has started without its backup file: if that file still exists, "
                     "stop the server and start it with the right --backup",
                     replica.unloaded_keys));
  if (replica.differs) warn("differs", "has other keys than its shard's other replicas: see its log");
  if (replica.is_draining) warn("draining", "is drained, until it restarts or `ringhold cluster undrain`");
  if (replica.usage && replica.usage->process.copied.bytes > 0)
    out.push_back(
        {"copies", fmt::format("shard {}: {}", shard.name, replica.usage->process.copied.warning())});
  if (replica.usage && !replica.usage->process.locking_script.empty())
    out.push_back(
        {"locks",
         fmt::format(
             R"(the script {} uses keys that it has not declared, and so locks all of database 0 for more than a tenth of the time: add "databases": [0] to shard {} in servers.json)",
             replica.usage->process.locking_script, shard.name)});
  if (replica.disk_free_bytes < replica.disk_size_bytes / 10)
    warn("disk", fmt::format("has only {}% of its disk left",
                             100 * replica.disk_free_bytes / replica.disk_size_bytes));
}

void warn_of_memory(const ShardStatus& shard, Warnings& out) {
  if (!shard.is_nearly_full()) return;
  out.push_back({"memory", fmt::format("{} uses {:.0f}% of its memory of {}, and cannot evict: {}",
                                       shard.name.empty() ? "this server" : "shard " + shard.name,
                                       100 * shard.fill(), format_bytes(shard.memory.room),
                                       shard.memory.advice.empty() ? "delete keys, or raise --max-memory"
                                                                   : shard.memory.advice)});
}

void warn_of_servers(const ShardStatus& shard, Warnings& out) {
  warn_of_memory(shard, out);
  for (const ReplicaStatus* replica : shard.servers()) warn_of_replica(shard, *replica, out);
  if (shard.time_ahead_ms > 0)
    out.push_back({"time", fmt::format("the expiry time of {} is ahead of the clock",
                                       shard.name.empty() ? "this server" : "shard " + shard.name)});
}

std::size_t replicas_in_zone(const ShardStatus& shard, const std::string& zone) {
  return static_cast<std::size_t>(std::ranges::count(shard.replicas, zone, &ReplicaStatus::zone));
}

void warn_of_placement(const std::vector<ShardStatus>& shards, Warnings& out) {
  std::map<std::string, std::vector<std::string>> by_share;
  std::size_t most = 0;
  for (const ShardStatus& shard : shards) {
    if (const std::string zone = zone_of_majority(shard); !zone.empty()) {
      const bool is_half = 2 * replicas_in_zone(shard, zone) == shard.replicas.size();
      const bool is_machine = std::ranges::find(shard.replicas, zone, &ReplicaStatus::zone)->machine == zone;
      by_share[fmt::format("{} {} has {} replicas", is_machine ? "machine" : "zone", zone,
                           is_half ? "half the" : "most")]
          .push_back(shard.name);
    }
    most = std::max(most, shard.replicas.size());
  }
  for (const auto& [share, names] : by_share) {
    out.push_back(
        {"zone", fmt::format("{} of {}, which cannot survive its loss", share, name_shards(names))});
  }
  std::vector<std::string> few;
  for (const ShardStatus& shard : shards) {
    if (shard.replicas.size() < most) few.push_back(shard.name);
  }
  if (few.empty()) return;
  out.push_back({"replicas", fmt::format("{} {} fewer replicas than the {} of others", name_shards(few),
                                         few.size() == 1 ? "has" : "have", most)});
}

void warn_of_job(const JobStatus& job, Warnings& out) {
  const std::string abort =
      fmt::format("give it up with `ringhold {} --abort{}`", subcommand_of_job(job.title),
                  job.id.empty() ? "" : " --job " + job.id);
  if (subcommand_of_job(job.title) == "export" && is_stalled(job)) {
    out.push_back({"job", fmt::format("`{}` has closed the cluster to clients: to open it again, {}",
                                      job.title, abort)});
  } else if (!job.error.empty()) {
    out.push_back({"job", fmt::format("`{}` has failed: {}", job.title, abort)});
  } else if (is_stalled(job)) {
    out.push_back(
        {"job", fmt::format("`{}` has sent nothing for {} s: if it has stopped, repeat that command, or {}",
                            job.title, job.silent_ms / 1000, abort)});
  }
}

void warn_of_missing_users(LeftOutUsers missing, Warnings& out) {
  if (missing == LeftOutUsers::kNone) return;
  out.push_back(
      {"users",
       fmt::format(
           "a restore has left out the backup's {}, so every certificate may do all that its role allows: "
           "repeat it with --users, or define users. `ringhold restore --no-users` waives that",
           missing == LeftOutUsers::kUsers ? "users and revocations" : "revocations")});
}

void warn_of_quota(const TenantStatus& status, Warnings& out) {
  for (const TenantStatus::Keys& keys : status.databases) {
    if (!status.is_full(keys)) continue;
    out.push_back({"quota", fmt::format("database {} of tenant {} is at its quota of {}, and refuses writes: "
                                        "delete keys, or raise it with `ringhold tenant set`",
                                        keys.database, status.tenant.name,
                                        format_bytes(status.tenant.settings.memory))});
  }
}

void warn_of_work(const ClusterStatus& status, Warnings& out) {
  const ArchiveStatus archive = archive_of(status.shards);
  if (archive.follows && archive.age_ms > kArchiveStaleMs)
    out.push_back({"backup", "the continuous backup is more than a minute behind"});
  for (const JobStatus& job : jobs_of(status.shards)) warn_of_job(job, out);
  if (!status.moves.empty()) {
    for (const std::string& why : status.waits) out.push_back({"move", "slots do not move: " + why});
  }
  if (const auto& edit = status.pending; edit && !edit->error.empty())
    out.push_back({"edit", fmt::format("{}: {}", edit->file, edit->error)});
  if (!status.users_warning.empty()) out.push_back({"users", status.users_warning});
  warn_of_missing_users(status.missing_users, out);
  if (const auto& behind = status.behind)
    out.push_back({"behind", fmt::format("{}: {}", behind->file, behind->note)});
}

void warn_of_waits(const std::vector<WaitStatus>& waits, Warnings& out) {
  // A snapshot causes a warning only if it takes longer than this. Every backup of a large shard waits for a
  // snapshot, but that wait delays no client.
  constexpr std::chrono::minutes kUsualSnapshotTimeMax{15};
  for (const auto& [addr, shard, wait] : waits) {
    if (wait.name == "snapshot" && wait.waited < kUsualSnapshotTimeMax) continue;
    if (wait.name == "archive" && wait.waited.count() < kArchiveStaleMs) continue;
    out.push_back(
        {"wait", fmt::format("{}{} has waited {} s ({}): {}", addr, shard.empty() ? "" : " of shard " + shard,
                             wait.waited.count() / 1000, wait.name, wait.reason)});
  }
}

}  // namespace

std::string zone_of_majority(const ShardStatus& shard) {
  const std::vector<ReplicaStatus>& replicas = shard.replicas;
  for (const ReplicaStatus& one : replicas) {
    if (replicas.size() < 2 || one.zone.empty()) continue;
    const std::size_t there = replicas_in_zone(shard, one.zone);
    const bool is_named = one.zone != one.machine;
    // A cluster on loopback addresses is a test setup, which nobody expects to survive the loss of its
    // machine.
    if (!is_named && (one.zone.starts_with("127.") || one.zone == "::1" || one.zone == "localhost")) continue;
    if (2 * there > replicas.size() || (is_named && 2 * there == replicas.size())) return one.zone;
  }
  return {};
}

std::vector<ClusterWarning> warnings_of(const ClusterStatus& status) {
  Warnings warnings;
  // A standalone data server has no topology either, but needs no warning about it.
  if (status.shards.empty() && status.pending)
    warnings.push_back({"no-topology", "there is no topology yet"});
  for (const ShardStatus& shard : status.shards) warn_of_leader(shard, warnings);
  for (const ShardStatus& shard : status.shards) warn_of_members(shard, warnings);
  warn_of_work(status, warnings);
  for (const ShardStatus& shard : status.shards) warn_of_servers(shard, warnings);
  if (status.lone_cache) warn_of_servers(*status.lone_cache, warnings);
  for (const TenantStatus& tenant : status.tenants) warn_of_quota(tenant, warnings);
  warn_of_waits(status.long_waits, warnings);
  warn_of_placement(status.shards, warnings);
  for (const std::string& text : leader_zone_warnings(status.shards))
    warnings.push_back({"leader-zone", text});
  if (warnings.size() <= limits::kWarningsMax) return warnings;
  const std::size_t more = warnings.size() - limits::kWarningsMax;
  warnings.resize(limits::kWarningsMax);
  warnings.push_back({"more", fmt::format("and {} more", more)});
  return warnings;
}

}  // namespace ringhold
