#include "cluster/control/members.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/linear_search.h"

namespace ringhold::control {

namespace {

bool lists(const Shard& shard, std::string_view address) {
  return std::any_of(shard.replicas.begin(), shard.replicas.end(),
                     [address](const Address& one) { return one.text() == address; });
}

bool is_heard(const LedShard::Member& member, MonoTime now) {
  return member.heard_at && now - *member.heard_at <= limits::kPeerHeardOfLate;
}

}  // namespace

const LedShard::Member* LedShard::find(raft::ReplicaId one) const {
  return find_where(members, [&one](const Member& member) { return member.member.id == one; });
}

const LedShard::Member* LedShard::find_at(std::string_view address) const {
  return find_where(members, [address](const Member& member) { return member.member.address == address; });
}

// The topology says who may be a member. Without one, a node's certificate is enough.
std::optional<MemberChange> answer(const JoinMessage& join, const Topology* topology, const LedShard& shard,
                                   MonoTime now) {
  if (join.shard != shard.id) return std::nullopt;
  if (topology != nullptr) {
    // By its id: its name may have been another when the directory was made.
    const Shard* listed = topology->find_shard(shard.id);
    if (listed == nullptr || !lists(*listed, join.address)) return std::nullopt;
  }
  const raft::ReplicaId id{join.replica};
  const std::string who = join.replica.hex();
  const LedShard::Member* member = shard.find(id);
  if (member != nullptr && member->member.address == join.address) return std::nullopt;
  // The data directory at that address was wiped, or another replica has taken its place. But two living
  // replicas with the same address would remove each other for ever.
  if (const LedShard::Member* before = shard.find_at(join.address)) {
    if (!before->heard_at || is_heard(*before, now)) return std::nullopt;
    return MemberChange{
        raft::RemoveMember{before->member.id},
        fmt::format("replica {} has taken over the address {}: removing replica {}, which had it before", who,
                    join.address, before->member.id.value.hex())};
  }
  if (member != nullptr) {
    return MemberChange{
        raft::ChangeAddress{id, join.address},
        fmt::format("replica {} has moved from {} to {}", who, member->member.address, join.address)};
  }
  return MemberChange{raft::AddLearner{id, join.address},
                      fmt::format("adding replica {} at {}", who, join.address)};
}

MemberPlan::Todo MemberPlan::step(MonoTime now, const Topology& topology, const LedShard& shard) {
  const Shard* listed = topology.find_shard(shard.id);
  if (listed == nullptr) return {};
  if (std::exchange(version_, topology.version) != topology.version) listed_since_ = members_since_ = now;
  // One that is listed gets the shard's keys.
  const bool is_coming =
      std::any_of(shard.members.begin(), shard.members.end(), [&](const LedShard::Member& one) {
        return one.member.role == raft::MemberRole::kLearner && lists(*listed, one.member.address) &&
               is_heard(one, now);
      });
  if (is_coming) members_since_ = now;
  Todo todo;
  if (!lists(*listed, shard.self.text())) {
    if (now < transfers_again_at_) return {};
    if (const LedShard::Member* successor = choose_successor(now, *listed, shard); successor != nullptr)
      todo.successor = successor->member;
    // New replicas ask the listed ones to let them in, and none of those leads.
    std::copy_if(listed->replicas.begin(), listed->replicas.end(), std::back_inserter(todo.to_invite),
                 [&shard](const Address& guest) { return shard.find_at(guest.text()) == nullptr; });
  }
  todo.change = remove_unlisted(now, *listed, shard);
  return todo;
}

const LedShard::Member* MemberPlan::choose_successor(MonoTime now, const Shard& listed,
                                                     const LedShard& shard) {
  const LedShard::Member* successor = nullptr;
  // The member with the longest log; the one that did not take over the last time comes last.
  std::pair<bool, raft::LogIndex> best;
  for (const LedShard::Member& one : shard.members) {
    if (one.member.role != raft::MemberRole::kVoter || !lists(listed, one.member.address) ||
        !is_heard(one, now))
      continue;
    const std::pair rank{one.member.id != successor_, one.match};
    if (successor != nullptr && rank <= best) continue;
    successor = &one;
    best = rank;
  }
  // If the only candidate has not taken over, all unlisted members are removed, including this leader, so
  // that another one must lead.
  if (successor == nullptr || successor->member.id == successor_) {
    successor_ = {};
    return nullptr;
  }
  transfers_again_at_ = now + limits::kSuccessorPatience;
  successor_ = successor->member.id;
  return successor;
}

std::optional<MemberChange> MemberPlan::remove_unlisted(MonoTime now, const Shard& listed,
                                                        const LedShard& shard) const {
  // A member that was stopped just before the edit still looks alive, and then the unlisted one is needed for
  // a majority.
  if (now - listed_since_ < limits::kPeerHeardOfLate) return std::nullopt;
  std::size_t voters = 0;
  std::size_t listed_voters = 0;
  for (const LedShard::Member& one : shard.members) {
    if (one.member.role != raft::MemberRole::kVoter) continue;
    ++voters;
    if (lists(listed, one.member.address)) ++listed_voters;
  }
  const bool is_late = now - members_since_ >= limits::kNewMemberPatience;
  // Then a new replica cannot become a voter before another is removed.
  const bool is_full = voters == limits::kReplicasMax;
  if (listed_voters == 0 || (listed_voters < listed.replicas.size() && !is_late && !is_full))
    return std::nullopt;
  // Dead members first, since the majority needs the living ones; the leader itself last.
  const LedShard::Member* leaves = nullptr;
  for (const LedShard::Member& one : shard.members) {
    if (lists(listed, one.member.address)) continue;
    const auto heard_at = [](const LedShard::Member& who) { return who.heard_at.value_or(MonoTime::max()); };
    if (leaves == nullptr || heard_at(one) < heard_at(*leaves)) leaves = &one;
  }
  if (leaves == nullptr) return std::nullopt;
  return MemberChange{raft::RemoveMember{leaves->member.id},
                      fmt::format("removing {}, which is no longer in servers.json", leaves->member.address)};
}

}  // namespace ringhold::control
