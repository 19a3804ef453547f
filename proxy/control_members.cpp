// The part of Control that tracks each shard's Raft members, which differ from the topology's replicas during
// a change. This information is only shown to operators. No decision of the reconciler depends on it.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/server_facts.h"
#include "common/base/text.h"
#include "proxy/control.h"

namespace ringhold {

void Control::record_members(const PeerLink& link, const PongMessage& pong) {
  if (pong.members.empty() || topology() == nullptr || topology()->find_shard(pong.shard) == nullptr) return;
  KnownMembers& known = members_[pong.shard];
  // Ignore a report that is not newer than the known one. A new leader reports 0 as its applied log index
  // until it has applied its whole log, and so does a restarted follower until it has a leader.
  const bool is_newer = pong.applied > known.applied || (link.leads() && pong.applied != 0);
  if (std::exchange(known.is_reported, true) && !is_newer) return;
  known.applied = pong.applied;
  if (known.members == pong.members) return;
  known.members = pong.members;
  store_members();
  sync_links();
}

void Control::update_members() {
  std::erase_if(members_, [this](const auto& item) { return topology()->find_shard(item.first) == nullptr; });
  const std::vector<std::string_view> lines = split_at(members_file_.text(), '\n');
  for (const Shard& shard : topology()->shards) {
    if (members_file_.text().empty() || members_.contains(shard.id)) continue;
    for (const std::string_view line : lines) {
      const std::vector<std::string_view> words = split_at(line, ' ');
      if (words.size() == 3 && words[0] == shard.id.hex())
        members_[shard.id].members.push_back({{}, std::string(words[1]), words[2] == "voter"});
    }
  }
  store_members();
  if (!members_.empty()) sync_links();
}

// Saves the Raft members for the proxy's next start. Each member has one line with the shard's id, the
// address, and "voter" or "learner".
void Control::store_members() {
  std::string text;
  for (const Shard& shard : topology()->shards) {
    if (leaving_members(shard).empty()) continue;
    for (const MemberFigures& member : members_.at(shard.id).members)
      text +=
          fmt::format("{} {} {}\n", shard.id.hex(), member.address, member.is_voter ? "voter" : "learner");
  }
  members_file_.store(std::move(text));
}

std::vector<Address> Control::leaving_members(const Shard& shard) const {
  std::vector<Address> leaving;
  const auto known = members_.find(shard.id);
  if (known == members_.end()) return leaving;
  for (const MemberFigures& member : known->second.members) {
    // A replica that has moved is listed under its new address before its shard knows of the move, so also
    // compare the replica's id.
    const auto is_it = [&](const Address& address) {
      const control::ServerFacts* server = find(reconciler_.servers(), address);
      return address.text() == member.address || (known->second.is_reported && server != nullptr &&
                                                  server->held && server->held->replica == member.replica);
    };
    if (std::ranges::any_of(shard.replicas, is_it)) continue;
    if (Result<Address> address = parse_address(member.address)) leaving.push_back(std::move(*address));
  }
  std::sort(leaving.begin(), leaving.end());
  return leaving;
}

Address Control::reporting_leader(const Shard& shard) const {
  if (!has_leader(shard)) {
    for (const Address& address : leaving_members(shard)) {
      const std::optional<control::ServerFacts> server = facts_at(address);
      if (server && server->is_up && server->leads && is_replica_of(*server, shard)) return address;
    }
  }
  return leader_or_first(reconciler_.servers(), shard);
}

std::optional<control::ServerFacts> Control::facts_at(const Address& address) const {
  if (const control::ServerFacts* listed = find(reconciler_.servers(), address)) return *listed;
  const auto server = servers_.find(address);
  if (server == servers_.end()) return std::nullopt;
  return facts_of(*server->second.link, server->second.pong);
}

void Control::add_membership(ReplicaStatus& replica, const Address& address, const Shard& shard) const {
  const auto known = members_.find(shard.id);
  if (known == members_.end()) return;
  const std::vector<MemberFigures>& members = known->second.members;
  const std::optional<control::ServerFacts> server = facts_at(address);
  const bool has_reported = server && server->is_up && server->has_introduced_itself();
  auto member = has_reported && known->second.is_reported
                    ? std::ranges::find(members, server->holds->replica, &MemberFigures::replica)
                    : members.end();
  if (member == members.end()) {
    member = std::ranges::find(members, replica.addr, &MemberFigures::address);
    replica.has_other_data = has_reported && member != members.end();
  }
  replica.is_voter = member != members.end() && member->is_voter;
  replica.is_leaving = std::ranges::count(shard.replicas, address) == 0;
  if (replica.is_leaving && replica.has_other_data) {
    replica.role = "unknown";
    replica.state = "down: another server answers at its address";
  }
  if (replica.role == "follower" && (!replica.is_voter || replica.has_other_data)) replica.role = "learner";
}

}  // namespace ringhold
