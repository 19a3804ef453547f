#include "dataserver/session/server_info.h"

#include <algorithm>
#include <utility>

#include "cluster/admin/cluster_metrics.h"
#include "cluster/admin/load_status.h"
#include "common/base/limits.h"
#include "dataserver/session/parameters.h"

namespace ringhold {

namespace {

// A job's title and error are sent in every pong, so each is cut to the length of a few sentences.
constexpr std::size_t kJobTextBytesMax = 500;

}  // namespace

bool ServerInfo::is_alive(const raft::Progress& follower) const {
  return clock_.turn_time() - follower.heard_at < limits::kPeerHeardOfLate;
}

BackupState ServerInfo::backup_state() const {
  if (const ShardBackups* backups = shard_.backups(); backups != nullptr) return backups->state();
  BackupState state;
  state.changes_since = shard_.store().changes();
  return state;
}

TransferFigures ServerInfo::transfers() const {
  TransferFigures figures;
  const ArchiveClaims::Coverage coverage = shard_.state().claims().coverage(clock_.wall_ms());
  figures.backup_at = coverage.until;
  figures.is_followed = coverage.is_continuous;
  // A pong can carry the progress only together with the usage.
  const bool reports_progress = process_.usage.usage().has_value();
  if (reports_progress) figures.copy = process_.copy;
  const ShardLoader& loader = shard_.state().loader();
  figures.left_out_users = loader.left_out_users();
  for (const LoadJob& job : loader.jobs()) {
    if (!job.is_open()) continue;
    figures.jobs.push_back({.title = job.spec.title.substr(0, kJobTextBytesMax),
                            .phase = job.phase == LoadPhase::kBegun     ? "begun"
                                     : job.phase == LoadPhase::kLoading ? "loading"
                                                                        : "readable",
                            .error = job.error.substr(0, kJobTextBytesMax),
                            .id = job.spec.id(),
                            .silent_ms = std::max<std::int64_t>(0, shard_.log_time() - job.changed_at)});
    if (!reports_progress) continue;
    figures.jobs.back().keys = job.counts.keys + job.counts.kept + job.counts.expired;
    figures.jobs.back().total_keys = job.spec.total_keys();
  }
  return figures;
}

ArchiveStatus ServerInfo::archive() const {
  const ArchiveClaims::Coverage coverage = shard_.state().claims().coverage(clock_.wall_ms());
  return archive_status(coverage.until, coverage.is_continuous, clock_.wall_ms());
}

ReplicationFigures ServerInfo::replication_info() const {
  ReplicationFigures info;
  info.follows = shard_.follows();
  info.applied = durable_ != nullptr ? durable_->applied() : 0;
  if (info.follows) {
    const Result<Address> leader = parse_address(shard_.leadership().leader);
    if (leader.ok()) {
      info.leader = *leader;
    } else if (durable_ == nullptr && !shard_.placement().is_misplaced()) {
      info.leader = forwarder_.own_shard()->replicas.front();  // A cache is served by its first replica.
    }
  } else if (durable_ != nullptr && durable_->leads()) {
    const raft::Core& core = *replica()->core();
    for (const raft::Member& member : core.membership().members()) {
      const raft::Progress* progress = core.progress(member.id);
      const Result<Address> address = parse_address(member.address);
      if (member.id != core.self() && progress != nullptr && is_alive(*progress) && address.ok())
        info.followers.push_back({*address, progress->match.value});
    }
  }
  return info;
}

StoreFigures ServerInfo::store_info() const {
  StoreFigures figures;
  const Store& store = shard_.store();
  figures.keys = store.size();
  figures.expires = store.deadlines();
  figures.avg_ttl_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, store.average_ttl_ms(shard_.log_time())));
  figures.used_bytes = store.used_bytes();
  figures.hits = store.stats().hits;
  figures.misses = store.stats().misses;
  figures.expired = store.stats().expired;
  figures.evicted = store.stats().evicted;
  figures.expired_fields = store.stats().expired_fields;
  figures.relocated = store.stats().relocated;
  figures.is_compacting = store.stats().is_compacting;
  figures.timed_hashes = store.expiring_hashes();
  figures.libraries = shard_.state().functions().all().size();
  figures.functions = shard_.scripts().count_functions(shard_.state().functions());
  figures.databases = store.whole_figures();
  figures.scripts = shard_.scripts().scripts();
  figures.script_bytes = shard_.scripts().script_bytes();
  figures.lua_bytes = shard_.scripts().memory_bytes();
  figures.max_memory = shard_.memory().configured_bytes();
  figures.eviction = name_of(shard_.memory().eviction());
  figures.is_durable = durable_ != nullptr;
  return figures;
}

ServerInfo::Snapshot ServerInfo::snapshot(ServerNeeds needs) const {
  Snapshot info;
  if (needs.store || needs.shard) info.store = store_info();
  if (needs.replication || needs.shard) info.replication = replication_info();
  if (!needs.shard) return info;
  if (const TopologyPtr& topology = shard_.placement().topology().current(); topology != nullptr) {
    info.cluster.enabled = true;
    info.cluster.cluster_id = topology->cluster.hex();
    info.cluster.generation = topology->version.generation;
    info.cluster.epoch = topology->version.epoch.value;
    info.cluster.shards = topology->shards.size();
  }
  info.cluster.slots_owned = shard_.placement().ownership().count();
  const LeaderMessage leadership = shard_.leadership();
  info.extra = {{"shard", shard_.placement().ownership().shard()},
                {"replica_leader", leadership.leader},
                {"replica_term", std::to_string(leadership.term)},
                {"release_level", std::to_string(shard_.log_level())},
                {"forwarded_commands", std::to_string(forwarder_.forwarded())},
                {"elements_in_doubt", std::to_string(forwarder_.router().lost_elements())},
                {"log_time_ahead_ms", std::to_string(shard_.clock().ahead().count())},
                {"freeing_bytes", std::to_string(shard_.store().freeing_bytes())}};
  if (replica() != nullptr) {
    const raft_io::Consistency consistency = replica()->consistency();
    info.extra.emplace_back("replica_differs", consistency.differs ? "1" : "0");
    info.extra.emplace_back("replica_differences", std::to_string(consistency.differences));
    info.extra.emplace_back("replica_refills", std::to_string(consistency.refills));
  }
  add_archive_info(info.extra, archive(), /*has_open_job=*/!transfers().jobs.empty());
  process_.waits.add_info(info.extra);
  info.backup = backup_state();
  return info;
}

ShardHealth ServerInfo::shard_health(const Shard& shard) const {
  ShardHealth health = forwarder_.router().health(shard);
  const auto& replicas = shard.replicas;
  if (std::find(replicas.begin(), replicas.end(), shard_.placement().self()) == replicas.end()) return health;
  // For its own shard, this server knows the leader from its replica.
  std::erase(health.dead, shard_.placement().self());
  const Result<Address> leader = parse_address(shard_.leadership().leader);
  if (shard_.leads() && !shard_.follows()) {
    health.leader = shard_.placement().self();
  } else if (leader.ok() && !health.is_dead(*leader)) {
    health.leader = *leader;
  }
  return health;
}

// Returns the status of one of the shard's replicas, as this replica sees it.
ReplicaStatus ServerInfo::replica_status(const raft::Member& member) const {
  const raft::Core& core = *replica()->core();
  ReplicaStatus status{member.address, "follower", "unknown"};
  if (core.leader() == member.id) {
    status.role = "leader";
  } else if (!core.is_settled_voter(member.id)) {
    // An operator who sees a follower may decide to stop the leader. So a replica is shown as a learner until
    // its promotion to voter is committed.
    status.role = "learner";
  }
  status.is_voter = member.role == raft::MemberRole::kVoter;
  const TopologyPtr& topology = shard_.placement().topology().current();
  if (const Shard* listed = topology != nullptr ? topology->find_shard(shard_.identity().shard) : nullptr) {
    status.is_leaving = std::ranges::none_of(
        listed->replicas, [&member](const Address& address) { return address.text() == member.address; });
  }
  const raft::Progress* progress = core.progress(member.id);
  if (member.id == core.self()) {
    status.state = "up";
    status.match = core.applied().value;
    status.differs = replica()->consistency().differs;
    status.differences = replica()->consistency().differences;
    status.lag = static_cast<std::int64_t>(core.commit().value - core.applied().value);
  } else if (progress != nullptr) {
    status.state = is_alive(*progress) ? "up" : "down";
    status.match = progress->match.value;
    status.lag = std::max<std::int64_t>(
        0, static_cast<std::int64_t>(core.commit().value) - static_cast<std::int64_t>(progress->match.value));
    status.lag_bytes = replica()->missing(progress->match);
  }
  status.term = core.term().value;
  return status;
}

std::vector<ReplicaStatus> ServerInfo::replica_statuses() const {
  if (replica() == nullptr && shard_.placement().is_misplaced())
    return {{shard_.placement().self().text(), "unknown", "down: " + shard_.leadership().trouble}};
  if (replica() == nullptr || replica()->core() == nullptr)
    return {{shard_.placement().self().text(), "leader", "up"}};
  std::vector<ReplicaStatus> replicas;
  for (const raft::Member& member : replica()->core()->membership().members())
    replicas.push_back(replica_status(member));
  std::sort(replicas.begin(), replicas.end(),
            [](const ReplicaStatus& a, const ReplicaStatus& b) { return a.addr < b.addr; });
  return replicas;
}

ClusterStatus ServerInfo::cluster_status() const {
  ClusterStatus status = status_of_topology(shard_.placement().topology().current().get());
  // Without a topology, there is only this shard.
  const bool is_lone_cache = status.shards.empty() && durable_ == nullptr;
  if (is_lone_cache || (status.shards.empty() && replica() != nullptr))
    status.shards.push_back({.name = process_.facts.shard, .slots = kSlotCount});
  const Topology* topology = shard_.placement().topology().current().get();
  const raft::Core* core = replica() != nullptr ? replica()->core() : nullptr;
  std::string own_name = shard_.placement().ownership().shard();
  // The topology no longer lists the address of a member that is leaving.
  if (topology != nullptr && own_name.empty() && core != nullptr &&
      core->membership().find(core->self()) != nullptr) {
    if (const Shard* own = topology->find_shard(shard_.identity().shard)) own_name = own->name;
  }
  for (ShardStatus& shard : status.shards) {
    if (topology != nullptr && shard.name != own_name) continue;
    shard.keys = shard_.store().size();
    shard.bytes = shard_.store().used_bytes();
    shard.max_bytes = shard_.memory().configured_bytes();
    shard.memory = {.room = *shard.max_bytes,
                    .freeing_bytes = shard_.store().freeing_bytes(),
                    .evicts = evicts_some_key(shard_.memory().eviction(), shard_.store().deadlines()) &&
                              !shard_.memory().is_full()};
    shard.databases = shard_.store().whole_figures();
    shard.ops = process_.stats.rates().client_commands;
    const StoreStats& stats = shard_.store().stats();
    shard.use = {stats.hits, stats.misses, stats.expired, stats.evicted};
    shard.replicas = replica_statuses();
    for (ReplicaStatus& own : shard.replicas) {
      if (own.addr != shard_.placement().self().text()) continue;
      own.has_lost_directory = shard_.has_lost_directory();
      if (process_.usage.usage()) own.usage = {*process_.usage.usage(), *shard.bytes, *shard.max_bytes};
    }
    shard.copy = transfers().copy;
    shard.release_level = shard_.log_level();
    shard.archive = archive();
    shard.jobs = transfers().jobs;
    shard.left_out_users = shard_.state().loader().left_out_users();
    if (shard_.clock().ahead() > limits::kClockSkewMax) shard.time_ahead_ms = shard_.clock().ahead().count();
  }
  if (is_lone_cache) status.lone_cache = std::exchange(status.shards, {}).front();
  if (replica() != nullptr) status.flushes = replica()->flush_figures();
  add_long_waits(status, shard_.placement().self().text(), shard_.placement().ownership().shard(),
                 process_.waits.waits());
  status.tenants = tenant_statuses(process_.users, shard_.placement().topology().current().get(),
                                   status.shards, clock_.turn_time());
  status.missing_users = still_left_out(status.shards, process_.users.users());
  return status;
}

ClusterCommandContext ServerInfo::cluster_context(const CommandRow& row,
                                                  std::span<const std::string_view> args,
                                                  ReplyWriter& reply) const {
  ClusterCommandContext context{
      row, args, reply, shard_.placement().topology().current().get(), false, shard_.placement().self()};
  context.count_keys_in_slot = [this](Slot slot) { return shard_.store().slot_size(slot); };
  context.keys_in_slot = [this](Slot slot, std::size_t count_max) {
    const auto views = shard_.store().keys_in_slot(slot, count_max);
    return std::vector<std::string>(views.begin(), views.end());
  };
  context.status = [this] { return cluster_status(); };
  if (context.topology != nullptr) {
    for (const Shard& shard : context.topology->shards) context.health.push_back(shard_health(shard));
  }
  context.cache = &process_.cluster_replies;
  return context;
}

std::vector<FollowerLag> ServerInfo::follower_lags() const {
  std::vector<FollowerLag> lags;
  if (replica() == nullptr || !replica()->leads()) return lags;
  const raft::Core& core = *replica()->core();
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* progress = core.progress(member.id);
    if (progress != nullptr)
      lags.push_back(
          {member.id.value, replica()->missing(progress->match), core.is_settled_voter(member.id)});
  }
  return lags;
}

std::vector<MemberFigures> ServerInfo::members() const {
  std::vector<MemberFigures> members;
  if (replica() == nullptr || replica()->core() == nullptr) return members;
  for (const raft::Member& member : replica()->core()->membership().members())
    members.push_back({member.id.value, member.address, member.role == raft::MemberRole::kVoter});
  return members;
}

void ServerInfo::write_replica_metrics(MetricsWriter& out) const {
  if (shard_.leads() && !shard_.follows()) {
    write_archive_metrics(out, archive());
    write_job_metrics(out, transfers().jobs);
  }
  if (replica() == nullptr || replica()->core() == nullptr) return;
  using Kind = MetricsWriter::Kind;
  const raft::Core& core = *replica()->core();
  const raft_io::LogFigures log = replica()->log_store().figures();
  const auto write = [&out](std::string_view name, Kind kind, std::string_view help, auto value) {
    out.family(name, kind, help).sample(static_cast<double>(value));
  };
  write("ringhold_replica_leads", Kind::kGauge, "Whether this replica is the leader of its shard.",
        core.is_leader() ? 1 : 0);
  write("ringhold_replica_term", Kind::kGauge, "The latest Raft term that it knows of.", core.term().value);
  out.family("ringhold_replica_clock_ahead_seconds", Kind::kGauge,
             "How far its clock is ahead of the median of its shard's voters.")
      .sample(std::chrono::duration<double>(replica()->clock_ahead()).count());
  out.family("ringhold_replica_time_ahead_seconds", Kind::kGauge,
             "How far the time by which keys expire is ahead of the real time because a clock was wrong.")
      .sample(std::chrono::duration<double>(shard_.clock().ahead()).count());
  write("ringhold_replica_log_committed", Kind::kGauge, "The last log entry known to be committed.",
        core.commit().value);
  write("ringhold_replica_log_applied", Kind::kGauge, "The last log entry that is applied to its keys.",
        core.applied().value);
  write("ringhold_replica_log_disk_bytes", Kind::kGauge, "Size of the log on its disk.", log.bytes_on_disk);
  write("ringhold_replica_log_written_bytes_total", Kind::kCounter, "Bytes written to the log.",
        log.bytes_written);
  write("ringhold_replica_log_syncs_total", Kind::kCounter, "Syncs of the log to disk.", log.syncs);
  const BackupState snapshots = replica()->snapshot_figures();
  write("ringhold_replica_snapshot_last_failed", Kind::kGauge,
        "Whether its last snapshot could not be written or read back, so that its log is not shortened.",
        snapshots.last_ok ? 0 : 1);
  write("ringhold_replica_snapshot_failures_total", Kind::kCounter,
        "Snapshots that could not be written or read back.", snapshots.failed);
  const raft_io::Consistency consistency = replica()->consistency();
  write("ringhold_replica_differs", Kind::kGauge, "Whether its keys differ from those of other replicas.",
        consistency.differs ? 1 : 0);
  write("ringhold_replica_differences_total", Kind::kCounter,
        "How often its keys were found to differ from those of other replicas.", consistency.differences);
  write("ringhold_replica_refills_total", Kind::kCounter,
        "How often its keys were replaced by those of the majority.", consistency.refills);
  if (!core.is_leader()) return;
  out.family("ringhold_replica_behind_bytes", Kind::kGauge,
             "Bytes of the log that another replica has not received yet; reported by the leader.");
  for (const FollowerLag& follower : follower_lags()) {
    const raft::Member* member = core.membership().find(raft::ReplicaId{follower.replica});
    out.sample({{"replica", member->address}}, static_cast<double>(follower.bytes));
  }
}

}  // namespace ringhold
