// ShardUpstream: finding the leader, and moving the lanes to it.
#include "cluster/upstream/shard_upstream.h"

#include <algorithm>
#include <utility>

#include "cluster/topology/server_address.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

void ShardUpstream::set_shard(const Shard& shard) {
  shard_ = shard;
  watch_replicas();
}

// A new shard may get slots right after its start, while the links to it still pause between two attempts.
void ShardUpstream::set_serving(bool serves) {
  if (std::exchange(serves_, serves) || !serves) return;
  for (Lane& lane : lanes_) lane.closed_since = world_.clock.turn_time();
}

// The only one there is says itself whether it leads.
void ShardUpstream::watch_replicas(std::chrono::milliseconds spread) {
  const std::vector<Address>& replicas = shard_.replicas;
  auto before = std::exchange(watchers_, {});
  if (replicas.size() > 1 || leader_ != replicas.front()) {
    for (const Address& address : replicas) {
      const auto had = std::find_if(before.begin(), before.end(), [&address](const auto& link) {
        return link != nullptr && link->address() == address;
      });
      watchers_.push_back(had == before.end() ? make_link(address, {}, spread) : std::move(*had));
    }
  }
  for (auto& link : before) {
    if (link != nullptr) retire(std::move(link));
  }
}

bool ShardUpstream::is_dead(const PeerLink& link) const {
  if (!link.up()) return link.has_failed();
  return world_.clock.turn_time() - link.heard_at() > limits::kDeadAfter;
}

ShardHealth ShardUpstream::health() const {
  ShardHealth health;
  const PeerLink& to_leader = *lanes_.front().link;
  if (is_open(lanes_.front())) health.leader = leader_;
  for (const auto& watcher : watchers_) {
    if (is_dead(*watcher)) health.dead.push_back(watcher->address());
  }
  if (watchers_.empty() && is_dead(to_leader)) health.dead.push_back(leader_);
  return health;
}

bool ShardUpstream::is_looking_for_leader() const {
  const Lane& lane = lanes_.front();
  if (is_open(lane) || world_.clock.turn_time() - lane.closed_since >= limits::kLeaderPatience) return false;
  // While the only replica is down, no other can be elected.
  return shard_.replicas.size() > 1 || !lane.link->has_failed();
}

void ShardUpstream::hear_leader(const LeaderMessage& leadership) {
  if (leadership.leader.empty() || leadership.term < term_) return;
  if (!leadership.shard.is_none() && leadership.shard != shard_.id) return;
  const Result<Address> leader = parse_server_address(leadership.leader);
  if (!leader) return;
  // A leader's address may change within its term, and followers name the old one for a while.
  const auto is_listed = [this](const Address& one) { return std::ranges::count(shard_.replicas, one) > 0; };
  if (leadership.term == term_ && (is_listed(leader_) || !is_listed(*leader))) return;
  has_new_leader_ = has_new_leader_ || (term_ > 0 && *leader != leader_);
  term_ = leadership.term;
  handler_.on_leader_changed();
  if (*leader == leader_) return;
  leader_ = *leader;
  if (watchers_.empty()) watch_replicas();
  // What was sent to the one before is lost: it may have been executed, and is sent again with its stamp.
  connect_lanes({}, "the shard has a new leader");
}

void ShardUpstream::connect_lanes(std::optional<Address> via, const std::string& reason) {
  via_ = std::move(via);
  for (Lane& lane : lanes_) {
    // A leader that hangs keeps its links.
    if (!lane.in_flight.empty() && lane.in_flight.front() != nullptr)
      note_silence(lane.in_flight.front()->attempt.sent_at);
    // The old connection may still deliver its commands, long after their retries have been answered.
    std::unique_ptr<PeerLink> successor = make_link(lane);
    if (!broken("detour-keeps-old-copy")) successor->succeed(*lane.link);
    retire(std::exchange(lane.link, std::move(successor)));
    note_open(lane);
  }
  for (Lane& lane : lanes_) lose(lane, /*unexecuted=*/false, reason);
}

PeerLink* ShardUpstream::watcher_of(const Address& address) const {
  const auto found = std::find_if(watchers_.begin(), watchers_.end(),
                                  [&address](const auto& link) { return link->address() == address; });
  return found == watchers_.end() ? nullptr : found->get();
}

// If a watcher's replica has answered and follows a leader that this process cannot reach, the lanes are
// relayed by it; if it is the leader itself, the lanes can connect directly again.
void ShardUpstream::on_link_pong(PeerLink& link, const PongMessage& pong) {
  if (!shard_.is_durable() && link.leadership().term == 0) {
    level_ = link.peer_level();
  } else if (pong.shard.is_none() || pong.shard == shard_.id) {
    level_ = std::max(level_, pong.log_level);
  }
  if (const Lane* lane = lane_of(link)) {
    if (pong.is_busy) note_long_scripts(*lane);
    return;
  }
  if (link.address() == leader_) {
    if (via_) connect_lanes({}, "the leader can be reached directly again");
    return;
  }
  const MonoTime silent_since = world_.clock.turn_time() - limits::kDetourAfter;
  const PeerLink* straight = watcher_of(leader_);
  const bool is_blocked = lanes_.front().link->heard_at() < silent_since &&
                          (straight == nullptr || straight->heard_at() < silent_since);
  if (!is_blocked || has_lagged_within(limits::kDetourAfter) || was_paused_lately() ||
      link.leadership().leader != leader_.text())
    return;
  log::info("{} does not answer this process, but answers {}: relaying commands through that replica",
            describe(), link.address().text());
  connect_lanes(link.address(), "the leader cannot be reached directly");
}

void ShardUpstream::on_link_leader(PeerLink& link) {
  hear_leader(link.leadership());
  Lane* lane = lane_of(link);
  if (lane == nullptr) return;
  note_open(*lane);
  // What is in flight was sent to an earlier term, which may still refuse it: nothing that its client has
  // sent since may overtake it.
  if (is_open(*lane) && !lane->in_flight.empty()) return_parked(*lane);
  send_parked(*lane);
}

}  // namespace ringhold
