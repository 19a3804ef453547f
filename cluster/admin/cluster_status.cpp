#include "cluster/admin/cluster_status.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "cluster/admin/cluster_warnings.h"
#include "cluster/admin/load_status.h"
#include "cluster/admin/plan_json.h"
#include "cluster/admin/quorum.h"
#include "common/base/ids.h"
#include "common/tenants/database_name.h"

namespace ringhold {
namespace {

using Json = nlohmann::ordered_json;

template <typename T>
Json number_or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json(nullptr);
}

Json null_if_zero(std::uint64_t number) {
  return number == 0 ? Json(nullptr) : Json(number);
}

Json usage_json(const ReplicaStatus::Usage& usage) {
  return {{"cpu", static_cast<double>(usage.process.cpu_millicores) / 1000},
          {"memory_bytes", usage.process.resident_bytes},
          {"memory_limit_bytes", null_if_zero(usage.process.memory_limit_bytes)},
          {"machine_memory_bytes", usage.process.machine_memory_bytes},
          {"used_bytes", usage.used_bytes},
          {"max_bytes", usage.max_bytes}};
}

Json replica_json(const ShardStatus& shard, const ReplicaStatus& replica) {
  Json json = {
      {"addr", replica.addr},
      {"role", replica.role},
      {"state", replica.state},
      {"term", replica.term},
      {"lag", replica.lag},
      {"lag_bytes", replica.lag_bytes},
      {"differs", replica.differs},
      {"differences", replica.differences},
      {"machine", replica.machine},
      {"zone", replica.zone},
      {"draining", replica.is_draining},
      {"disk_free_bytes", replica.disk_size_bytes == 0 ? Json(nullptr) : Json(replica.disk_free_bytes)},
      {"disk_size_bytes", replica.disk_size_bytes == 0 ? Json(nullptr) : Json(replica.disk_size_bytes)}};
  if (const std::optional<bool> is_safe = is_safe_to_stop(shard, replica)) json["safe_to_stop"] = *is_safe;
  if (replica.is_leaving) json["leaving"] = true;
  if (!replica.leader_zones.empty()) json["leader_zones"] = replica.leader_zones.names();
  if (replica.usage) json["usage"] = usage_json(*replica.usage);
  return json;
}

Json failover_json(const std::optional<ShardStatus::Failover>& failover) {
  if (!failover) return nullptr;
  return {{"ago_ms", failover->ago_ms}, {"took_ms", failover->took_ms}};
}

Json databases_json(const std::vector<DatabaseFigures>& databases) {
  Json list = Json::array();
  for (const DatabaseFigures& one : databases) {
    if (!one.database.is_for_tenants())
      list.push_back({{"database", name_of(one.database)}, {"keys", one.keys}, {"bytes", one.bytes}});
  }
  return list;
}

Json tenant_json(const TenantStatus& status) {
  Json databases = Json::array();
  for (const auto& [database, shard, figures] : status.databases) {
    databases.push_back({{"database", database},
                         {"shard", shard},
                         {"keys", figures ? Json(figures->keys) : Json(nullptr)},
                         {"bytes", figures ? Json(figures->bytes) : Json(nullptr)}});
  }
  const TenantSettings& settings = status.tenant.settings;
  return {{"name", status.tenant.name},
          {"removed", status.tenant.is_removed},
          {"databases", std::move(databases)},
          {"max_bytes", settings.memory},
          {"eviction", name_of(settings.eviction)},
          {"ops", status.use.commands_per_second},
          {"max_ops", settings.rate},
          {"clients", status.use.clients},
          {"max_clients", settings.clients}};
}

Json shard_json(const ShardStatus& shard) {
  Json replicas = Json::array();
  for (const ReplicaStatus& replica : shard.replicas) replicas.push_back(replica_json(shard, replica));
  return {{"name", shard.name},
          {"share", static_cast<double>(shard.slots) / kSlotCount},
          {"slots", shard.slots},
          {"keys", number_or_null(shard.keys)},
          {"bytes", number_or_null(shard.bytes)},
          {"ops", number_or_null(shard.ops)},
          {"hits", shard.use ? Json(shard.use->hits) : Json(nullptr)},
          {"misses", shard.use ? Json(shard.use->misses) : Json(nullptr)},
          {"expired", shard.use ? Json(shard.use->expired) : Json(nullptr)},
          {"evicted", shard.use ? Json(shard.use->evicted) : Json(nullptr)},
          {"weight", shard.weight},
          {"replicas", std::move(replicas)},
          {"last_failover", failover_json(shard.last_failover)},
          {"time_ahead_ms", shard.time_ahead_ms},
          {"release_level", shard.release_level},
          {"max_bytes", number_or_null(shard.max_bytes)},
          {"databases", databases_json(shard.databases)},
          {"backup_age_ms", number_or_null(shard.archive.age_ms)},
          {"leaves", shard.leaves},
          {"unlisted_replicas", number_or_null(shard.unlisted_replicas)}};
}

// The totals of the shards whose figures are known, and the names of the others.
Json total_json(const std::vector<ShardStatus>& shards) {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  double ops = 0;
  Json without = Json::array();
  for (const ShardStatus& shard : shards) {
    keys += shard.keys.value_or(0);
    bytes += shard.bytes.value_or(0);
    ops += shard.ops.value_or(0);
    if (!shard.keys) without.push_back(shard.name);
  }
  return {{"keys", keys}, {"bytes", bytes}, {"ops", ops}, {"without", std::move(without)}};
}

Json migration_json(const ClusterStatus& status) {
  const auto leaves = [](const ShardStatus& shard) { return shard.leaves; };
  if (status.moves.empty() && !status.paused &&
      std::none_of(status.shards.begin(), status.shards.end(), leaves))
    return nullptr;
  Json json = {{"slots", slots_in(status.moves)},
               {"moves", moves_json(status.moves)},
               {"paused", status.paused},
               {"waits", status.waits}};
  if (status.slots_of_move != 0)
    json["total_slots"] = std::max<std::uint64_t>(status.slots_of_move, slots_in(status.moves));
  return json;
}

Json left_json(const std::vector<LeftShard>& left) {
  Json list = Json::array();
  for (const LeftShard& shard : left) {
    list.push_back({{"name", shard.name}, {"replicas", shard.replicas}});
    if (shard.keeps_flush_until != 0) list.back()["keeps_flush_until_ms"] = shard.keeps_flush_until;
  }
  return list;
}

Json given_up_json(const std::vector<GivenUpShard>& given_up) {
  Json list = Json::array();
  for (const GivenUpShard& shard : given_up) {
    list.push_back({{"name", shard.name},
                    {"replicas", shard.replicas},
                    {"keys", shard.keys ? Json(*shard.keys) : Json(nullptr)}});
  }
  return list;
}

Json pending_json(const std::optional<PendingEdit>& pending) {
  if (!pending) return nullptr;
  return {{"file", pending->file}, {"error", pending->error}, {"note", pending->note}};
}

Json behind_json(const std::optional<PendingEdit>& behind) {
  if (!behind) return nullptr;
  return {{"file", behind->file}, {"note", behind->note}};
}

Json warnings_json(const ClusterStatus& status) {
  Json list = Json::array();
  for (const ClusterWarning& warning : warnings_of(status))
    list.push_back({{"kind", warning.kind}, {"text", warning.text}});
  return list;
}

Json long_waits_json(const std::vector<WaitStatus>& waits) {
  Json list = Json::array();
  for (const WaitStatus& one : waits) {
    list.push_back({{"addr", one.addr},
                    {"shard", one.shard.empty() ? Json(nullptr) : Json(one.shard)},
                    {"name", one.wait.name},
                    {"ms", one.wait.waited.count()},
                    {"reason", one.wait.reason}});
  }
  return list;
}

Json flushes_json(const FlushStats& flushes) {
  const auto time = [](UnixMs value) { return value == 0 ? Json(nullptr) : Json(value); };
  return {{"newest_ms", time(flushes.newest)},
          {"kept_until_ms", time(flushes.kept_until)},
          {"given_up_ms", time(flushes.given_up)}};
}

Json backup_json(const std::vector<ShardStatus>& shards) {
  const ArchiveStatus archive = archive_of(shards);
  Json json = {{"age_ms", number_or_null(archive.age_ms)}, {"follows", archive.follows}};
  if (archive.age_ms) json["until_ms"] = archive.until;
  for (const ShardStatus& shard : shards) {
    if (!shard.copy) continue;
    json["copies"].push_back({{"shard", shard.name},
                              {"bytes", shard.copy->bytes},
                              {"total_bytes", null_if_zero(shard.copy->total_bytes)}});
  }
  return json;
}

// A shard's "default" is listed only where it overrides a value of the cluster.
Json settings_json(const ClusterStatus& status) {
  const ClusterSettings& settings = status.settings;
  Json list = Json::array();
  for (const auto& [name, value] : settings.values) {
    if (value != kDefaultSetting) list.push_back({{"name", name}, {"value", value}});
  }
  for (const ShardStatus& shard : status.shards) {
    const auto own = settings.of_shards.find(shard.name);
    if (own == settings.of_shards.end()) continue;
    for (const auto& [name, value] : own->second) {
      if (value != kDefaultSetting || find_setting(settings.values, name) != nullptr)
        list.push_back({{"name", name}, {"value", value}, {"shard", shard.name}});
    }
  }
  return list;
}

Json job_json(const JobStatus& job) {
  return {{"title", job.title}, {"phase", job.phase}, {"error", job.error}};
}

Json jobs_json(const std::vector<JobStatus>& jobs) {
  Json list = Json::array();
  for (const JobStatus& job : jobs) {
    list.push_back(job_json(job));
    list.back().update({{"id", job.id}, {"silent_ms", job.silent_ms}, {"stalled", is_stalled(job)}});
    if (job.keys) list.back()["keys"] = *job.keys;
    if (job.total_keys != 0) list.back()["total_keys"] = job.total_keys;
  }
  return list;
}

}  // namespace

std::vector<const ReplicaStatus*> ShardStatus::servers() const {
  std::vector<const ReplicaStatus*> all;
  for (const std::vector<ReplicaStatus>* list : {&replicas, &leaving_replicas}) {
    for (const ReplicaStatus& replica : *list) all.push_back(&replica);
  }
  return all;
}

ArchiveStatus archive_status(UnixMs backup_at, bool follows, UnixMs now) {
  if (backup_at == 0) return {std::nullopt, follows};
  // The archiver's clock may be ahead.
  return {std::max<std::int64_t>(0, now - backup_at), follows, backup_at};
}

ArchiveStatus archive_of(const std::vector<ShardStatus>& shards) {
  ArchiveStatus all;
  for (const ShardStatus& shard : shards) {
    if (shard.archive.age_ms > all.age_ms) all = {shard.archive.age_ms, all.follows, shard.archive.until};
    all.follows = all.follows || shard.archive.follows;
  }
  return all;
}

void add_long_waits(ClusterStatus& status, const std::string& addr, const std::string& shard,
                    const std::vector<LongWait>& waits) {
  std::vector<WaitStatus>& all = status.long_waits;
  for (const LongWait& wait : waits) {
    const auto is_shorter = [&wait](const WaitStatus& other) { return other.wait.waited < wait.waited; };
    all.insert(std::find_if(all.begin(), all.end(), is_shorter), {addr, shard, wait});
    if (all.size() > limits::kWarningsMax) all.pop_back();
  }
}

ClusterStatus status_of_topology(const Topology* topology) {
  ClusterStatus status;
  if (topology == nullptr) return status;
  status.cluster = topology->cluster.hex();
  status.epoch = topology->version.epoch.value;
  status.generation = topology->version.generation;
  status.authority = topology->authority;
  status.paused = topology->paused;
  status.revision = topology->revision;
  status.settings = topology->settings;
  for (const Shard& shard : topology->shards) {
    ShardStatus entry;
    entry.name = shard.name;
    entry.weight = shard.weight;
    entry.leaves = shard.leaves;
    for (const Address& replica : shard.replicas)
      entry.replicas.push_back({replica.text(), "unknown", "unknown", 0});
    status.shards.push_back(std::move(entry));
  }
  for (const auto owner : topology->slots) ++status.shards[owner].slots;
  for (std::uint32_t unit = kSlotCount; unit < topology->units(); ++unit)
    status.shards[topology->owner_of_unit(unit)].placed.push_back(database_of(first_slot_of(unit)));
  return status;
}

std::uint32_t slots_in(const std::vector<MoveStatus>& moves) {
  std::uint32_t slots = 0;
  for (const MoveStatus& move : moves) slots += move.slots;
  return slots;
}

std::string cluster_status_json(const ClusterStatus& status) {
  Json shards = Json::array();
  for (const ShardStatus& shard : status.shards) {
    shards.push_back(shard_json(shard));
    for (const ReplicaStatus& replica : shard.leaving_replicas)
      shards.back()["leaving_replicas"].push_back(replica_json(shard, replica));
    for (const Database database : shard.placed) {
      if (!database.is_for_tenants()) shards.back()["placed"].push_back(name_of(database));
    }
    if (shard.bytes && shard.memory.room > 0)
      shards.back().update(
          {{"room_bytes", shard.memory.room}, {"fill", shard.fill()}, {"evicts", shard.memory.evicts}});
  }
  const std::vector<JobStatus> jobs = jobs_of(status.shards);
  Json document = {{"cluster", status.cluster},
                   {"epoch", status.epoch},
                   {"generation", status.generation},
                   {"authority", status.authority},
                   {"shards", std::move(shards)},
                   {"total", total_json(status.shards)},
                   {"migration", migration_json(status)},
                   {"left", left_json(status.left)},
                   {"given_up", given_up_json(status.given_up)},
                   {"pending", pending_json(status.pending)},
                   {"backup", backup_json(status.shards)},
                   {"job", jobs.empty() ? Json(nullptr) : job_json(jobs.front())},
                   {"revision", status.revision == 0 ? Json(nullptr) : Json(status.revision)},
                   {"behind", behind_json(status.behind)},
                   {"warnings", warnings_json(status)}};
  if (status.lone_cache) document["lone_cache"] = shard_json(*status.lone_cache);
  if (!status.settings.empty()) document["settings"] = settings_json(status);
  if (!jobs.empty()) document["jobs"] = jobs_json(jobs);
  if (!status.lost.empty()) document["lost"] = status.lost;
  if (!status.long_waits.empty()) document["long_waits"] = long_waits_json(status.long_waits);
  if (status.flushes != FlushStats{}) document["flushes"] = flushes_json(status.flushes);
  for (const TenantStatus& tenant : status.tenants) document["tenants"].push_back(tenant_json(tenant));
  return document.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace ringhold
