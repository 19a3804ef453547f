#include "dataserver/session/server_info.h"

#include <algorithm>

#include "cluster/topology/topology_codec.h"
#include "common/base/limits.h"
#include "dataserver/session/parameters.h"

namespace ringhold {

namespace {

bool is_heard(const Node& node, const raft::Progress& progress) {
  return node.world.clock.turn_time() - progress.heard_at < limits::kPeerHeardOfLate;
}

BackupState backup_state(const Node& node) {
  if (const ShardBackups* backups = node.shard.backups(); backups != nullptr) return backups->state();
  BackupState state;
  state.changes_since = node.store.changes();
  return state;
}

ReplicationFigures replication_figures(const Node& node) {
  ReplicationFigures figures;
  figures.follows = node.follows();
  figures.applied = node.applied();
  if (figures.follows) {
    const Result<Address> leader = parse_address(node.leadership().leader);
    if (leader.ok()) {
      figures.leader = *leader;
    } else if (!node.is_durable() && !node.shard.placement().is_misplaced()) {
      figures.leader = node.own_shard()->replicas.front();  // of a cache, that one serves
    }
  } else if (node.replica_leads()) {
    const raft::Core& core = *node.replica->core();
    for (const raft::Member& member : core.membership().members()) {
      const raft::Progress* progress = core.progress(member.id);
      const Result<Address> address = parse_address(member.address);
      if (member.id != core.self() && progress != nullptr && is_heard(node, *progress) && address.ok())
        figures.followers.push_back({*address, progress->match.value});
    }
  }
  return figures;
}

}  // namespace

NodeFigures node_figures(Node& node) {
  NodeFigures figures;
  const Store& store = node.store;
  figures.store.keys = store.size();
  figures.store.expires = store.deadlines();
  figures.store.avg_ttl_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, store.average_ttl_ms(node.log_time())));
  figures.store.used_bytes = store.used_bytes();
  figures.store.hits = store.stats().hits;
  figures.store.misses = store.stats().misses;
  figures.store.expired = store.stats().expired;
  figures.store.evicted = store.stats().evicted;
  figures.store.databases = store.whole_figures();
  figures.store.scripts = node.scripts.scripts();
  figures.store.script_bytes = node.scripts.script_bytes();
  figures.store.lua_bytes = node.scripts.memory_bytes();
  figures.store.max_memory = node.shard.memory().bytes_max();
  figures.store.eviction = eviction_name(node.shard.memory().eviction());
  figures.store.is_durable = node.is_durable();
  if (const TopologyPtr& topology = node.topology.current(); topology != nullptr) {
    figures.cluster.enabled = true;
    figures.cluster.cluster_id = topology->cluster.hex();
    figures.cluster.generation = topology->version.generation;
    figures.cluster.epoch = topology->version.epoch.value;
    figures.cluster.shards = topology->shards.size();
  }
  figures.cluster.slots_owned = node.ownership.count();
  const LeaderMessage leadership = node.leadership();
  figures.extra = {{"shard", node.ownership.shard()},
                   {"replica_leader", leadership.leader},
                   {"replica_term", std::to_string(leadership.term)},
                   {"release_level", std::to_string(node.log_level())},
                   {"forwarded_commands", std::to_string(node.forwarder.forwarded())},
                   {"log_time_ahead_ms", std::to_string(node.log_time_ahead().count())},
                   {"freeing_bytes", std::to_string(store.freeing_bytes())}};
  if (node.replica != nullptr) {
    const raft_io::Consistency consistency = node.replica->consistency();
    figures.extra.emplace_back("replica_differs", consistency.differs ? "1" : "0");
    figures.extra.emplace_back("replica_differences", std::to_string(consistency.differences));
    figures.extra.emplace_back("replica_refills", std::to_string(consistency.refills));
  }
  figures.backup = backup_state(node);
  figures.replication = replication_figures(node);
  return figures;
}

ShardHealth shard_health(const Node& node, const Shard& shard) {
  ShardHealth health = node.router.health(shard);
  const auto& replicas = shard.replicas;
  if (std::find(replicas.begin(), replicas.end(), node.self) == replicas.end()) return health;
  // For its own shard, this server knows the leader from its replica.
  std::erase(health.dead, node.self);
  const Result<Address> leader = parse_address(node.leadership().leader);
  if (node.leads() && !node.follows()) {
    health.leader = node.self;
  } else if (leader.ok() && !health.is_dead(*leader)) {
    health.leader = *leader;
  }
  return health;
}

std::vector<ShardHealth> all_health(const Node& node) {
  std::vector<ShardHealth> all;
  for (const Shard& shard : node.topology.current()->shards) all.push_back(shard_health(node, shard));
  return all;
}

namespace {

// The status of one of the shard's replicas, as this one knows it.
ReplicaStatus replica_status(const Node& node, const raft::Member& member) {
  const raft::Core& core = *node.replica->core();
  ReplicaStatus status{member.address, "follower", "unknown"};
  if (core.leader() == member.id) {
    status.role = "leader";
  } else if (!core.is_settled_voter(member.id)) {
    // Operators may stop a leader when they see a follower, so a replica without a committed vote is not
    // shown as one.
    status.role = "learner";
  }
  const raft::Progress* progress = core.progress(member.id);
  if (member.id == core.self()) {
    status.state = "up";
    status.match = core.applied().value;
    status.differs = node.replica->consistency().differs;
    status.differences = node.replica->consistency().differences;
    status.lag = static_cast<std::int64_t>(core.commit().value - core.applied().value);
  } else if (progress != nullptr) {
    status.state = is_heard(node, *progress) ? "up" : "down";
    status.match = progress->match.value;
    status.lag = std::max<std::int64_t>(
        0, static_cast<std::int64_t>(core.commit().value) - static_cast<std::int64_t>(progress->match.value));
    status.lag_bytes = node.replica->missing(progress->match);
  }
  status.term = core.term().value;
  return status;
}

std::vector<ReplicaStatus> replica_statuses(const Node& node) {
  if (node.replica == nullptr && node.shard.placement().is_misplaced())
    return {{node.self.text(), "unknown", "down: " + node.leadership().trouble}};
  if (node.replica == nullptr || node.replica->core() == nullptr) return {{node.self.text(), "leader", "up"}};
  std::vector<ReplicaStatus> replicas;
  for (const raft::Member& member : node.replica->core()->membership().members())
    replicas.push_back(replica_status(node, member));
  std::sort(replicas.begin(), replicas.end(),
            [](const ReplicaStatus& a, const ReplicaStatus& b) { return a.addr < b.addr; });
  return replicas;
}

}  // namespace

ClusterStatus cluster_status(Node& node) {
  ClusterStatus status = status_of_topology(node.topology.current().get());
  // Without a topology, there is only this shard.
  if (status.shards.empty() && node.replica != nullptr)
    status.shards.push_back({.name = node.options.name, .slots = kSlotCount});
  for (ShardStatus& shard : status.shards) {
    if (node.topology.current() != nullptr && shard.name != node.ownership.shard()) continue;
    shard.keys = node.store.size();
    shard.bytes = node.store.used_bytes();
    shard.max_bytes = node.shard.memory().bytes_max();
    shard.databases = node.store.whole_figures();
    shard.ops = node.stats.rates().client_commands;
    const StoreStats& stats = node.store.stats();
    shard.use = {stats.hits, stats.misses, stats.expired, stats.evicted};
    shard.replicas = replica_statuses(node);
    shard.release_level = node.log_level();
    if (node.log_time_ahead() > limits::kClockSkewMax) shard.time_ahead_ms = node.log_time_ahead().count();
  }
  return status;
}

std::vector<FollowerLag> follower_lags(const Node& node) {
  std::vector<FollowerLag> lags;
  if (node.replica == nullptr || !node.replica->leads()) return lags;
  const raft::Core& core = *node.replica->core();
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* progress = core.progress(member.id);
    if (progress != nullptr)
      lags.push_back(
          {member.id.value, node.replica->missing(progress->match), core.is_settled_voter(member.id)});
  }
  return lags;
}

void write_replica_metrics(MetricsWriter& out, const Node& node) {
  using Kind = MetricsWriter::Kind;
  const raft::Core& core = *node.replica->core();
  const raft_io::LogFigures log = node.replica->log_store().figures();
  const auto write = [&out](std::string_view name, Kind kind, std::string_view help, auto value) {
    out.family(name, kind, help).sample(static_cast<double>(value));
  };
  write("ringhold_replica_leads", Kind::kGauge, "Whether this replica is the leader of its shard.",
        core.is_leader() ? 1 : 0);
  write("ringhold_replica_term", Kind::kGauge, "The latest Raft term that it knows of.", core.term().value);
  out.family("ringhold_replica_clock_ahead_seconds", Kind::kGauge,
             "How far its clock is ahead of the median of its shard's voters.")
      .sample(std::chrono::duration<double>(node.replica->clock_ahead()).count());
  out.family("ringhold_replica_time_ahead_seconds", Kind::kGauge,
             "How far the time by which keys expire is ahead of the real time because a clock was wrong.")
      .sample(std::chrono::duration<double>(node.log_time_ahead()).count());
  write("ringhold_replica_log_committed", Kind::kGauge, "The last log entry known to be committed.",
        core.commit().value);
  write("ringhold_replica_log_applied", Kind::kGauge, "The last log entry that is applied to its keys.",
        core.applied().value);
  write("ringhold_replica_log_disk_bytes", Kind::kGauge, "Size of the log on its disk.", log.bytes_on_disk);
  write("ringhold_replica_log_written_bytes_total", Kind::kCounter, "Bytes written to the log.",
        log.bytes_written);
  write("ringhold_replica_log_syncs_total", Kind::kCounter, "Syncs of the log to disk.", log.syncs);
  const BackupState snapshots = node.replica->snapshot_figures();
  write("ringhold_replica_snapshot_last_failed", Kind::kGauge,
        "Whether its last snapshot could not be written or read back, so that its log is not shortened.",
        snapshots.last_ok ? 0 : 1);
  write("ringhold_replica_snapshot_failures_total", Kind::kCounter,
        "Snapshots that could not be written or read back.", snapshots.failed);
  const raft_io::Consistency consistency = node.replica->consistency();
  write("ringhold_replica_differs", Kind::kGauge, "Whether its keys differ from those of other replicas.",
        consistency.differs ? 1 : 0);
  write("ringhold_replica_differences_total", Kind::kCounter,
        "How often its keys were found to differ from those of other replicas.", consistency.differences);
  write("ringhold_replica_refills_total", Kind::kCounter,
        "How often its keys were replaced by those of the majority.", consistency.refills);
  if (!core.is_leader()) return;
  out.family("ringhold_replica_behind_bytes", Kind::kGauge,
             "Bytes of the log that another replica has not received yet; reported by the leader.");
  for (const FollowerLag& follower : follower_lags(node)) {
    const raft::Member* member = core.membership().find(raft::ReplicaId{follower.replica});
    out.sample({{"replica", member->address}}, static_cast<double>(follower.bytes));
  }
}

}  // namespace ringhold
