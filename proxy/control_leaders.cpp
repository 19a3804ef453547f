// The part of Control that transfers leadership: to preferred zones, to spread leaders evenly
// (cluster/control/leaders.h), and for CLUSTER DRAIN.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/admin/drain.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "proxy/control.h"

namespace ringhold {

namespace {

// Returns true if the leader is being drained and no healthy replica can take over. A replica with a full
// disk may then lead, because a drain must finish even if all disks are full: draining is how they get
// replaced.
bool is_drain_without_successor(const std::vector<ReplicaStatus>& replicas) {
  const auto is_drained_leader = [](const ReplicaStatus& one) {
    return one.role == "leader" && one.is_draining;
  };
  const auto is_successor = [](const ReplicaStatus& one) {
    return one.is_fit_to_lead() && !one.is_draining && !one.cannot_lead;
  };
  return std::ranges::any_of(replicas, is_drained_leader) && std::ranges::none_of(replicas, is_successor);
}

}  // namespace

control::ShardCandidates Control::candidates_of(const Shard& shard) const {
  control::ShardCandidates candidates;
  const Address& leader = leader_or_first(reconciler_.servers(), shard);
  const std::vector<ReplicaStatus> replicas = replica_statuses(shard, shard.replicas);
  const bool takes_any = is_drain_without_successor(replicas);
  for (std::size_t k = 0; k < replicas.size(); ++k) {
    const ReplicaStatus& replica = replicas[k];
    const Server& server = servers_.at(shard.replicas[k]);
    // The link to a hung server stays up for a while, so also check when the server was last heard from.
    const bool is_up = replica.state == "up" && server.pong &&
                       world_.clock.turn_time() - server.link->heard_at() < limits::kDeadAfter;
    candidates.replicas.push_back({shard.replicas[k], replica.machine, replica.zone, is_up,
                                   is_up && replica.is_fit_to_lead() && (takes_any || !replica.cannot_lead),
                                   replica.is_draining, replica.leader_zones.rank_of(replica.zone)});
    if (!is_up || shard.replicas[k] != leader || replica.role != "leader") continue;
    candidates.leader = k;
    candidates.term = replica.term;
    candidates.is_occupied =
        server.pong->is_busy || server.link->was_busy_lately() || server.pong->site.unlisted_members > 0;
  }
  return candidates;
}

void Control::spread_leaders() {
  const Topology& topology = *topology_.current();
  const auto is_replicated = [](const Shard& shard) { return shard.replicas.size() > 1; };
  if (std::none_of(topology.shards.begin(), topology.shards.end(), is_replicated))
    return away_leaders_.clear();
  spread_timer_->start(limits::kSpreadInterval);
  const std::vector<bool> is_in_move = shards_in_moves(topology);
  std::vector<control::ShardCandidates> shards;
  for (const Shard& shard : topology.shards) {
    const bool moves_slots = is_in_move[shards.size()] && !topology.paused;
    shards.push_back(candidates_of(shard));
    shards.back().is_occupied = shards.back().is_occupied || moves_slots;
  }
  record_away_leaders(shards);
  for (const control::LeaderTransfer& transfer :
       leader_plan_.step(world_.clock.turn_time(), std::move(shards))) {
    PeerLink& link = *servers_.at(transfer.from).link;
    log::info("asking {} to hand its leadership to {}", transfer.from.text(), transfer.to.text());
    write_message(link.output(), TransferMessage{transfer.term, transfer.to.text()});
    link.flush();
  }
}

void Control::record_away_leaders(const std::vector<control::ShardCandidates>& shards) {
  const auto has_list = [this](const control::Candidate& replica) {
    const std::optional<SiteFigures>& site = servers_.at(replica.address).site;
    return site && !site->leader_zones.empty();
  };
  const auto before = std::exchange(away_leaders_, {});
  for (std::size_t index = 0; index < shards.size(); ++index) {
    const control::ShardCandidates& shard = shards[index];
    if (shard.replicas.size() < 2 || std::ranges::none_of(shard.replicas, has_list)) continue;
    if (shard.leader && shard.replicas[*shard.leader].rank == 0) continue;
    const std::string& name = topology_.current()->shards[index].name;
    const auto known = before.find(name);
    away_leaders_[name] = {known == before.end() ? world_.clock.turn_time() : known->second.since,
                           shard.is_occupied};
  }
}

// Servers that are down are skipped and keep their old list, so that the zones can be changed while a zone is
// lost. When such a server is back, the status warns of the difference.
void Control::set_leader_zones(const std::string& text, ChangeDone done) {
  const Result<LeaderZones> zones = LeaderZones::parse(text);
  if (!zones) return done(zones.error());
  std::vector<PeerLink*> links;
  for (const auto& [address, server] : servers_) {
    if (!server.link->up() && !server.link->has_failed())
      return done(Error{fmt::format("the proxy is connecting to {}: try again", address.text())});
    if (!server.link->up()) continue;
    links.push_back(server.link.get());
  }
  if (links.empty()) return done(Error{"no data server can be reached"});
  for (PeerLink* link : links) {
    write_message(link->output(), LeaderZonesMessage{*zones});
    link->flush();
  }
  refresh_figures([done = std::move(done)] { done(std::string("OK")); });
}

// The answer is based on reports that were made after the servers were marked as draining. So if two
// concurrent drains would together remove a majority, at least one of them sees the other.
void Control::drain(const ClusterChange& change, ChangeDone done) {
  const bool drains = change.command == CommandId::kClusterDrain;
  const ClusterStatus before = status();
  const Result<std::vector<std::string>> addresses = servers_at(before, change.shard);
  if (!addresses) return done(addresses.error());
  if (const Result<void> possible = check_majorities_survive(before, change.shard); drains && !possible)
    return done(possible.error());
  for (const std::string& address : *addresses) {
    PeerLink& link = *servers_.at(*parse_address(address)).link;
    if (!link.up()) continue;
    write_message(link.output(), DrainMessage{drains});
    link.flush();
  }
  const auto is_marked = [this](const std::string& address) {
    const Server& server = servers_.at(*parse_address(address));
    return !server.pong || server.pong->site.is_draining;
  };
  const bool were_marked = std::all_of(addresses->begin(), addresses->end(), is_marked);
  refresh_figures([this, drains, were_marked, host = change.shard, done = std::move(done)] {
    std::string why = drains ? why_still_needed(status(), host) : std::string();
    if (drains && why.empty() && !were_marked) why = "the drain has just begun";
    done(why.empty() ? Result<std::string>(std::string("OK")) : Error{fmt::format("{} {}", kTryAgain, why)});
  });
}

}  // namespace ringhold
