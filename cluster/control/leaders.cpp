#include "cluster/control/leaders.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold::control {

namespace {

// The planned leader of each shard, and the number of leaders on each machine and in each zone.
class Assignment {
 public:
  explicit Assignment(const std::vector<ShardCandidates>& shards) : shards_(shards), leaders_(shards.size()) {
    for (std::size_t shard = 0; shard < shards.size(); ++shard) {
      if (shards[shard].leader) assign(shard, shards[shard].replicas[*shards[shard].leader]);
    }
  }

  // Returns null if the shard has no leader.
  const Candidate* leader(std::size_t shard) const { return leaders_[shard]; }

  // Moves leaders away from replicas that are being drained. Returns false if no leader was moved.
  bool drain() {
    bool has_moved = false;
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
      if (leaders_[shard] == nullptr || !leaders_[shard]->is_draining) continue;
      const Candidate* best = best_successor(shard);
      if (best == nullptr) continue;
      if (broken("rank-outranks-drain") && best->rank > leaders_[shard]->rank) continue;
      assign(shard, *best);
      has_moved = true;
    }
    return has_moved;
  }

  // Moves up to `moves_max` leaders to more preferred zones, and returns how many were moved.
  std::size_t move_to_preferred_zones(std::size_t moves_max) {
    std::size_t moves = 0;
    for (std::size_t shard = 0; shard < shards_.size() && moves < moves_max; ++shard) {
      const Candidate* best = leaders_[shard] == nullptr ? nullptr : best_successor(shard);
      if (best == nullptr || best->rank >= leaders_[shard]->rank) continue;
      assign(shard, *best);
      ++moves;
    }
    return moves;
  }

  // Moves one leader away from a machine that has too many. Returns false if there is no better assignment.
  bool improve_balance() {
    std::vector<const Candidate*> sources;
    for (const auto& [machine, shards] : by_machine_) {
      if (!shards.empty()) sources.push_back(leaders_[*shards.begin()]);
    }
    std::stable_sort(sources.begin(), sources.end(),
                     [this](const Candidate* a, const Candidate* b) { return load_of(*a) > load_of(*b); });
    return std::any_of(sources.begin(), sources.end(),
                       [this](const Candidate* source) { return move_leader_from(*source); });
  }

 private:
  using Machine = std::pair<std::string, std::string>;  // The zone, and the machine's name.
  struct Hop {
    std::size_t shard = 0;
    const Candidate* to = nullptr;
  };

  static Machine machine_of(const Candidate& replica) { return {replica.zone, replica.machine}; }
  // Returns the number of leaders in the replica's zone, and the number on its machine.
  std::pair<std::size_t, std::size_t> load_of(const Candidate& replica) {
    const auto found = by_machine_.find(machine_of(replica));
    return {by_zone_[replica.zone], found == by_machine_.end() ? 0 : found->second.size()};
  }

  // Among the shard's replicas that may lead, returns the least loaded replica in the most preferred zone.
  // Returns null if no replica may lead.
  const Candidate* best_successor(std::size_t shard) {
    const auto order = [this](const Candidate& replica) { return std::pair(replica.rank, load_of(replica)); };
    const Candidate* best = nullptr;
    for (const Candidate& one : shards_[shard].replicas) {
      if (one.may_lead && (best == nullptr || order(one) < order(*best))) best = &one;
    }
    return best;
  }

  void assign(std::size_t shard, const Candidate& to) {
    if (const Candidate* from = std::exchange(leaders_[shard], &to); from != nullptr) {
      --by_zone_[from->zone];
      by_machine_[machine_of(*from)].erase(shard);
    }
    ++by_zone_[to.zone];
    by_machine_[machine_of(to)].insert(shard);
  }

  // Returns true if moving one leader from `from` to `to` improves the balance.
  bool improves_balance(const Candidate& from, const Candidate& to) {
    const auto [from_zone, from_machine] = load_of(from);
    const auto [to_zone, to_machine] = load_of(to);
    if (from.zone != to.zone && from_zone != to_zone + 1) return from_zone > to_zone;
    return from_machine > to_machine + 1;
  }

  // Lowers the number of leaders on the machine of `source` by one, if that improves the balance. A machine
  // with few leaders may have no replica of any shard that the source machine leads. In that case,
  // intermediate machines each pass on one leader, along the shortest chain.
  bool move_leader_from(const Candidate& source) {
    std::map<Machine, Hop> reached = {{machine_of(source), {}}};
    for (std::deque<Machine> next = {machine_of(source)}; !next.empty(); next.pop_front()) {
      const auto led = by_machine_.find(next.front());
      if (led == by_machine_.end()) continue;
      const Candidate* best = nullptr;
      for (const std::size_t shard : led->second) {
        for (const Candidate& one : shards_[shard].replicas) {
          if (one.rank != leaders_[shard]->rank && !broken("spread-undoes-rank")) continue;
          if (!one.may_lead || !reached.try_emplace(machine_of(one), Hop{shard, &one}).second) continue;
          next.push_back(machine_of(one));
          if (improves_balance(source, one) && (best == nullptr || load_of(one) < load_of(*best)))
            best = &one;
        }
      }
      if (best == nullptr) continue;
      for (Hop hop = reached.at(machine_of(*best)); hop.to != nullptr;) {
        const Machine from = machine_of(*leaders_[hop.shard]);
        assign(hop.shard, *hop.to);
        hop = reached.at(from);
      }
      return true;
    }
    return false;
  }

  const std::vector<ShardCandidates>& shards_;
  std::vector<const Candidate*> leaders_;  // Indexed by shard.
  std::map<std::string, std::size_t> by_zone_;
  std::map<Machine, std::set<std::size_t>> by_machine_;
};

// Returns true if a majority of the shard's replicas is up. A proxy in an isolated zone still sees the
// replicas in that zone, although they are of no use to their shards.
bool is_majority_up(const ShardCandidates& shard) {
  return 2 * std::ranges::count(shard.replicas, true, &Candidate::is_up) > std::ssize(shard.replicas);
}

}  // namespace

void LeaderPlan::update_histories(MonoTime now, const std::vector<ShardCandidates>& shards) {
  std::map<Address, ReplicaHistory> before = std::exchange(histories_, {});
  std::vector<std::uint64_t> terms;
  for (const ShardCandidates& shard : shards) {
    terms.push_back(shard.leader ? shard.term : 0);
    for (const Candidate& replica : shard.replicas) {
      if (!replica.is_up || replica.is_draining) continue;
      const auto [known, is_new] = before.try_emplace(replica.address);
      if (is_new) stable_since_ = now;
      ReplicaHistory& record = histories_[replica.address] = known->second;
      record.up_since = is_majority_up(shard) ? std::optional(record.up_since.value_or(now)) : std::nullopt;
      const bool leads = shard.leader && &replica == &shard.replicas[*shard.leader];
      record.leads_since = leads ? std::optional(record.leads_since.value_or(now)) : std::nullopt;
      if (leads && now - *record.leads_since >= limits::kLeaderProvenAfter) record.retry_pause = {};
    }
  }
  if (std::exchange(leader_terms_, terms) != terms) stable_since_ = now;
}

void LeaderPlan::on_link_down(const Address& address) {
  if (const auto found = histories_.find(address); found != histories_.end()) found->second.up_since.reset();
}

bool LeaderPlan::is_leader_stable(MonoTime now, const ShardCandidates& shard) const {
  const auto is_recent = [now](std::optional<MonoTime> at) {
    return at && now - *at < limits::kSpreadCalmTime;
  };
  return std::ranges::none_of(shard.replicas, [&](const Candidate& replica) {
    const auto found = histories_.find(replica.address);
    return found != histories_.end() &&
           (is_recent(found->second.leads_since) || is_recent(found->second.asked_at));
  });
}

void LeaderPlan::exclude_unready_replicas(MonoTime now, ShardCandidates& shard) const {
  const bool is_drained = shard.leader && shard.replicas[*shard.leader].is_draining;
  for (Candidate& replica : shard.replicas) {
    const auto found = histories_.find(replica.address);
    if (found == histories_.end() || (shard.is_occupied && !is_drained)) {
      replica.may_lead = false;
      continue;
    }
    const ReplicaHistory& record = found->second;
    // During a drain, a transfer is retried after a short pause, because an operator is waiting for it.
    const MonoTime::duration retry_pause =
        is_drained ? MonoTime::duration(limits::kSpreadCalmTime) : record.retry_pause;
    if (record.asked_at && now - *record.asked_at < retry_pause) replica.may_lead = false;
    if (!shard.leader || is_drained || replica.rank >= shard.replicas[*shard.leader].rank) continue;
    const bool is_steady = (record.up_since && now - *record.up_since >= limits::kReplicaSteadyAfter) ||
                           broken("flapping-replica-leads");
    if (!is_steady || !is_leader_stable(now, shard)) replica.may_lead = false;
  }
}

std::vector<LeaderTransfer> LeaderPlan::step(MonoTime now, std::vector<ShardCandidates> shards) {
  update_histories(now, shards);
  for (ShardCandidates& shard : shards) exclude_unready_replicas(now, shard);
  Assignment assignment(shards);
  const bool has_drained = assignment.drain();
  std::size_t steps = assignment.move_to_preferred_zones(limits::kTransfersAtOnce);
  if (!has_drained && now - stable_since_ >= limits::kSpreadCalmTime) {
    while (steps < limits::kTransfersAtOnce && assignment.improve_balance()) ++steps;
  }
  std::vector<LeaderTransfer> transfers;
  for (std::size_t index = 0; index < shards.size(); ++index) {
    const ShardCandidates& shard = shards[index];
    const Candidate* next = assignment.leader(index);
    if (next == nullptr || next == &shard.replicas[*shard.leader]) continue;
    transfers.push_back({shard.replicas[*shard.leader].address, shard.term, next->address});
    ReplicaHistory& record = histories_.at(next->address);
    record.asked_at = stable_since_ = now;
    record.retry_pause = std::clamp<MonoTime::duration>(2 * record.retry_pause, limits::kTransferPauseMin,
                                                        limits::kTransferPauseMax);
  }
  return transfers;
}

}  // namespace ringhold::control
