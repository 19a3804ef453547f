// What the proxy knows of all servers, for `ringhold status` and the like.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/admin/memory_advice.h"
#include "cluster/admin/quorum.h"
#include "cluster/events/topology_events.h"
#include "common/base/eviction_policy.h"
#include "common/base/limits.h"
#include "common/base/linear_search.h"
#include "proxy/control.h"

namespace ringhold {

namespace {

// The leader's report about another member; without a vote if it has none yet.
FollowerLag lag_of(const PongMessage& leader, const Id128& replica) {
  for (const FollowerLag& follower : leader.followers) {
    if (follower.replica == replica) return follower;
  }
  return {replica, 0, false};
}

constexpr std::chrono::minutes kMissingBackupWarningTime{15};

void add_site(ReplicaStatus& replica, const Address& address, const SiteFigures& site) {
  replica.machine = site.machine.empty() ? address.host : site.machine;
  replica.zone = site.zone.empty() ? replica.machine : site.zone;
  replica.leader_zones = site.leader_zones;
  if (replica.state != "up") return;
  replica.is_draining = site.is_draining;
  replica.cannot_lead = site.cannot_lead;
  replica.has_lost_directory = site.has_lost_directory;
  replica.disk_free_bytes = site.disk_free_bytes;
  replica.disk_size_bytes = site.disk_size_bytes;
}

void add_forecast(ClusterStatus& status, const Topology& topology) {
  if (topology.wanted.empty() && std::ranges::none_of(status.shards, &ShardStatus::is_nearly_full)) return;
  MemoryForecast forecast = forecast_memory(topology, status.shards, topology);
  add_memory_advice(topology, forecast, status.shards);
  status.moves = std::move(forecast.moves);
}

}  // namespace

ReplicaStatus Control::replica_status(const Address& address) const {
  ReplicaStatus status{address.text(), "unknown", "connecting"};
  const std::optional<control::ServerFacts> server = facts_at(address);
  if (!server) return status;
  if (!server->is_up) {
    if (server->was_tried) status.state = "down: " + server->why_down;
    return status;
  }
  status.role = server->leads ? "leader" : "follower";
  status.state = "up";
  status.term = server->leadership.term;
  if (const std::string& trouble = server->leadership.trouble; !trouble.empty())
    return {address.text(), "unknown", "down: " + trouble};
  if (server->is_cache()) return status;
  if (!server->holds) return {address.text(), "unknown", "connecting"};
  status.match = server->holds->applied;
  if (const auto own = servers_.find(address); own != servers_.end() && own->second.pong) {
    status.differs = own->second.pong->differs;
    status.differences = own->second.pong->differences;
  }
  if (server->holds->shard.is_none() || (server->holds->applied == 0 && !server->leads)) {
    status.role = "unknown";
    status.state = "joining";
  }
  return status;
}

std::vector<ReplicaStatus> Control::replica_statuses(const Shard& shard,
                                                     const std::vector<Address>& addresses) const {
  const auto leader = servers_.find(reporting_leader(shard));
  const bool has_report = leader != servers_.end() && leader->second.pong;
  std::vector<ReplicaStatus> replicas;
  for (const Address& address : addresses) {
    ReplicaStatus& replica = replicas.emplace_back(replica_status(address));
    add_membership(replica, address, shard);
    const auto found = servers_.find(address);
    if (found == servers_.end()) continue;
    const Server& server = found->second;
    if (world_.clock.turn_time() - server.unloaded_at < kMissingBackupWarningTime)
      replica.unloaded_keys = server.unloaded_keys;
    if (server.site) add_site(replica, address, *server.site);
    if (server.pong && server.pong->usage)
      replica.usage = {*server.pong->usage, server.pong->bytes, server.pong->max_memory};
    if (!has_report || !server.pong) continue;
    const PongMessage& report = *leader->second.pong;
    replica.lag = std::max<std::int64_t>(0, static_cast<std::int64_t>(report.applied - server.pong->applied));
    const FollowerLag lag = lag_of(report, server.pong->replica);
    replica.lag_bytes = lag.bytes;
    // Operators may stop a leader when they see a follower, so a replica without a committed vote is not
    // shown as one.
    if (leader->second.link->leads() && !lag.votes && replica.role == "follower") replica.role = "learner";
  }
  return replicas;
}

// Precondition: `leader` has a pong.
ShardMemory Control::memory_of(const Shard& shard, const Server& leader) const {
  const PongMessage& pong = *leader.pong;
  const EvictionPolicy policy = parse_eviction_policy(pong.eviction).value_or(EvictionPolicy::kNone);
  ShardMemory memory{
      .room = pong.max_memory,
      .freeing_bytes = pong.freeing_bytes,
      .evicts = evicts_some_key(policy, pong.expires) && !pong.refuses_data,
      .is_current = leader.link->leads() && leader.awaited_ping == 0 && pong.version == topology_.version()};
  memory.large_slots = leader.large_slots;
  for (const Address& address : shard.replicas) {
    const auto server = servers_.find(address);
    const std::uint64_t limit =
        server != servers_.end() && server->second.pong ? server->second.pong->max_memory : 0;
    if (limit != 0 && (memory.room == 0 || limit < memory.room)) memory.room = limit;
  }
  return memory;
}

// Adds the figures that the shard's leader has reported.
void Control::add_figures(ShardStatus& status, const Shard& shard) const {
  // Every replica knows of the backups, which matter most when the shard has no leader.
  for (const Address& address : shard.replicas) {
    const auto server = servers_.find(address);
    if (server == servers_.end() || !server->second.pong) continue;
    const TransferFigures& known = server->second.pong->transfers;
    if (known.backup_at > status.archive.until)
      status.archive = archive_status(known.backup_at, known.is_followed, world_.clock.wall_ms());
  }
  const auto found = servers_.find(reporting_leader(shard));
  if (found == servers_.end() || !found->second.pong) return;
  const PongMessage& leader = *found->second.pong;
  const PeerLink& link = *found->second.link;
  if (link.leads() && leader.version >= topology_.current()->edited_at())
    status.unlisted_replicas = leader.site.unlisted_members;
  if (const auto facts = facts_at(found->first); facts && facts->knows_keys()) status.keys = leader.keys;
  status.bytes = leader.bytes;
  if (!leader.eviction.empty()) status.max_bytes = leader.max_memory;
  status.databases = leader.databases;
  status.memory = memory_of(shard, found->second);
  status.ops = found->second.ops;
  status.release_level = leader.log_level;
  const TransferFigures& transfers = leader.transfers;
  if (link.leads())
    status.archive = archive_status(transfers.backup_at, transfers.is_followed, world_.clock.wall_ms());
  status.jobs = transfers.jobs;
  status.copy = transfers.copy;
  status.left_out_users = transfers.left_out_users;
  const KeyFigures use = use_.of(shard.name);
  status.use = {use.hits, use.misses, use.expired, use.evicted};
  const UnixMs ahead = link.log_time() - world_.clock.wall_ms();
  if (link.up() && ahead > limits::kClockSkewMax.count()) status.time_ahead_ms = ahead;
}

TrafficHistory::Shards Control::shard_counters() const {
  TrafficHistory::Shards counters;
  if (topology() == nullptr) return counters;
  for (const Shard& shard : topology()->shards) {
    const auto leader = servers_.find(leader_or_first(reconciler_.servers(), shard));
    if (leader == servers_.end() || !leader->second.pong) continue;
    const KeyFigures use = use_.of(shard.name);
    counters[shard.name] = {leader->first, leader->second.counted_at, leader->second.counted_ops, use.hits,
                            use.misses};
  }
  return counters;
}

void Control::mark_silent_replicas(ShardStatus& shard) const {
  if (shard.replicas.size() + shard.leaving_replicas.size() < 2) return;
  for (std::vector<ReplicaStatus>* list : {&shard.replicas, &shard.leaving_replicas}) {
    for (ReplicaStatus& replica : *list) {
      const Result<Address> address = parse_address(replica.addr);
      const auto server = address ? servers_.find(*address) : servers_.end();
      if (replica.state != "up" || server == servers_.end()) continue;
      const auto silence = world_.clock.turn_time() - server->second.link->heard_at();
      if (silence <= limits::kPeerHeardOfLate) continue;
      replica.role = "unknown";
      replica.state = fmt::format("down: no answer for {} s", silence / std::chrono::seconds(1));
    }
  }
}

// A shard that is down cannot report why its slots do not move.
void Control::add_removed_without_leader(ClusterStatus& status) const {
  for (std::size_t i = 0; i < status.shards.size(); ++i) {
    const Shard& shard = topology()->shards[i];
    const bool has_slots = std::ranges::count(status.moves, shard.name, &MoveStatus::from) > 0;
    if (has_leader(shard) || (!has_slots && !shard.leaves)) continue;
    std::string text =
        fmt::format("shard '{}' {}", shard.name,
                    has_slots ? "has no leader to hand over its slots"
                              : "is empty, but has no leader to give the archive the end of its log");
    // Nobody should be advised to give up keys that a running server still has.
    if (const std::string survivor = running_voter(status.shards[i]); !survivor.empty()) {
      text += fmt::format(
          "; {} still has its data: start the other replicas, or, if they are lost, see --force-new-group in "
          "the manual",
          survivor);
    } else if (!has_slots) {
      text += fmt::format("; `ringhold cluster forget {}` does without", shard.name);
    } else if (shard.leaves) {
      text +=
          fmt::format("; if it is gone for good, `ringhold cluster forget {}` gives up its keys", shard.name);
    }
    status.waits.push_back(std::move(text));
  }
}

ClusterStatus Control::status() const {
  const Topology* topology = topology_.current().get();
  ClusterStatus status = status_of_topology(topology);
  if (const auto& pending = reconciler_.pending(); pending) {
    status.pending = PendingEdit{options_.servers_file, pending->error, pending->note};
  } else if (topology != nullptr) {
    const auto twin = control::find_duplicate(reconciler_.servers(), topology->specs(), /*running=*/nullptr);
    if (twin) status.pending = PendingEdit{options_.servers_file, twin->error, ""};
  }
  if (std::string behind = reconciler_.behind(); !behind.empty())
    status.behind = PendingEdit{options_.servers_file, "", std::move(behind)};
  status.users_warning = users_.warning();
  status.left = left_;
  status.given_up = given_up_;
  status.lost = lost_shards();
  for (LeftShard& shard : status.left) {
    if (shard.keeps_flush_until < world_.clock.wall_ms()) shard.keeps_flush_until = 0;
  }
  for (const auto& [address, server] : servers_) {
    if (server.pong) status.flushes.add(server.pong->flushes);
    if (!server.pong || server.pong->long_waits.empty()) continue;
    const Shard* shard = topology != nullptr ? topology->find_shard_at(address) : nullptr;
    add_long_waits(status, address.text(), shard != nullptr ? shard->name : "", server.pong->long_waits);
  }
  if (topology == nullptr) return status;
  for (std::size_t i = 0; i < status.shards.size(); ++i) {
    const Shard& shard = topology->shards[i];
    status.shards[i].replicas = replica_statuses(shard, shard.replicas);
    status.shards[i].leaving_replicas = replica_statuses(shard, leaving_members(shard));
    status.shards[i].knows_members = members_.contains(shard.id) || !shard.is_durable();
    mark_silent_replicas(status.shards[i]);
    add_figures(status.shards[i], shard);
    if (const auto away = away_leaders_.find(shard.name); away != away_leaders_.end()) {
      status.shards[i].leader_away_ms =
          (world_.clock.turn_time() - away->second.since) / std::chrono::milliseconds(1);
      status.shards[i].is_occupied = away->second.is_occupied;
    }
    const auto leader = servers_.find(leader_or_first(reconciler_.servers(), shard));
    // Several shards may wait for the same.
    const std::string waits =
        leader != servers_.end() && leader->second.pong ? leader->second.pong->waits : "";
    if (!waits.empty() && !contains(status.waits, waits)) status.waits.push_back(waits);
  }
  add_forecast(status, *topology);
  add_removed_without_leader(status);
  if (events_ != nullptr && !status.moves.empty())
    status.slots_of_move = events::slots_of_last_move(events_->log().set());
  return status;
}

void Control::report_waits(WaitReport& waits) const {
  if (const auto& pending = reconciler_.pending(); pending && pending->error.empty()) {
    waits.add_ongoing(WaitName("edit"), 0, "{} is not in effect yet: {}", options_.servers_file,
                      pending->note);
  } else if (asked_ != 0) {
    waits.add_ongoing(WaitName("edit"), asked_, "the authority has not answered a change of the cluster yet");
  }
  users_.report_waits(waits);
}

// Pings that are under way may have been answered before the caller's last write.
void Control::refresh_figures(std::function<void()> done) {
  next_refresh_.push_back(std::move(done));
  if (refreshing_.empty()) begin_refresh();
}

void Control::begin_refresh() {
  refreshing_.swap(next_refresh_);
  ++pings_;
  for (auto& [address, server] : servers_) {
    if (!server.link->up()) continue;
    // A follower's figures show only its lag: one that is slow is not waited for again.
    server.holds_up_refresh = server.link->leads() || server.awaited_ping == 0;
    server.awaited_ping = pings_;
    server.link->ask_figures(pings_);
  }
  refresh_timer_->start(limits::kFreshFiguresWait);
  end_refresh_if_answered();
}

void Control::end_refresh_if_answered() {
  const auto holds_up = [](const auto& item) { return item.second.holds_up_refresh; };
  if (!refreshing_.empty() && std::none_of(servers_.begin(), servers_.end(), holds_up)) end_refresh();
}

void Control::end_refresh() {
  refresh_timer_->stop();
  if (on_figures) report_figures();
  for (const auto& done : std::exchange(refreshing_, {})) done();
  if (!next_refresh_.empty()) begin_refresh();
}

void Control::count_use(const PeerLink& link, const KeyFigures& figures) {
  const Shard* shard =
      topology_.current() == nullptr ? nullptr : topology_.current()->find_shard_at(link.address());
  use_.take(link.address(), shard != nullptr && link.leads() ? shard->name : std::string(), figures);
}

namespace {

// Shards may have different policies; the one that loses most is shown for the cluster.
const std::string& more_lossy(const std::string& one, const std::string& other) {
  return parse_eviction_policy(other) > parse_eviction_policy(one) ? other : one;
}

}  // namespace

StoreFigures Control::figures() const {
  StoreFigures sum;
  std::uint64_t ttl_ms = 0;
  bool is_bounded = true;
  const auto is_durable = [](const Shard& shard) { return shard.is_durable(); };
  if (const TopologyPtr& topology = topology_.current(); topology != nullptr)
    sum.is_durable = std::all_of(topology->shards.begin(), topology->shards.end(), is_durable);
  for (const auto& [address, server] : servers_) {
    if (!server.pong || !server.link->leads()) continue;
    sum.used_bytes += server.pong->bytes;
    sum.resident_bytes += server.resident_bytes != 0 ? server.resident_bytes : server.pong->bytes;
    sum.keys += server.pong->keys;
    sum.expires += server.pong->expires;
    ttl_ms += server.pong->expires * server.pong->average_ttl_ms;
    sum.max_memory += server.pong->max_memory;
    is_bounded = is_bounded && server.pong->max_memory > 0;
    sum.eviction = more_lossy(sum.eviction, server.pong->eviction);
    if (sum.leader_zones.empty()) sum.leader_zones = server.pong->site.leader_zones.text();
    sum.timed_hashes += server.pong->timed_hashes;
    // Each shard has all of these.
    sum.libraries = std::max(sum.libraries, server.pong->libraries);
    sum.functions = std::max(sum.functions, server.pong->functions);
    // Each is on one shard.
    sum.databases.insert(sum.databases.end(), server.pong->databases.begin(), server.pong->databases.end());
  }
  if (!is_bounded) sum.max_memory = 0;
  if (sum.expires > 0) sum.avg_ttl_ms = ttl_ms / sum.expires;
  sum.hits = use_.total().hits;
  sum.misses = use_.total().misses;
  sum.expired = use_.total().expired;
  sum.expired_fields = use_.total().expired_fields;
  sum.evicted = use_.total().evicted;
  return sum;
}

}  // namespace ringhold
