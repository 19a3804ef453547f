// LeaderPlan decides which shard leaders to move. Its goals are, in this order:
// - No drained replica is a leader.
// - Each leader is in the most preferred zone that can take it.
// - Zones of equal rank have equally many leaders, and so do the machines within each zone.
//
// Every proxy computes this plan from the servers' reports. Equal reports give equal plans, and a transfer
// names the term that it ends. So a leader moves only once, even if several proxies ask for it. Except for a
// drain, each step lowers the sum of the leaders' ranks, or keeps that sum and lowers the sum of the squared
// leader counts. So leaders never move back and forth.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "common/reactor/clock.h"
#include "common/status/leader_zones.h"

namespace ringhold::control {

// A replica, described as a possible leader of its shard.
struct Candidate {
  Address address;
  std::string machine;
  std::string zone;
  bool is_up = false;
  bool may_lead = false;  // True if the replica is a voter, and has nearly all of the log.
  bool is_draining = false;
  // The position of the replica's zone in the --leader-zones option of the replica itself. A lower rank is
  // preferred. All proxies therefore see the same ranks, even while the servers have different options.
  std::size_t rank = LeaderZones::kLastRank;
};

struct ShardCandidates {
  std::vector<Candidate> replicas;
  std::optional<std::size_t> leader;  // An index into `replicas`.
  std::uint64_t term = 0;
  bool is_occupied = false;  // True if the shard is busy with work that a new leader would have to restart.
};

struct LeaderTransfer {
  Address from;
  std::uint64_t term = 0;
  Address to;
  bool operator==(const LeaderTransfer&) const = default;
};

class LeaderPlan {
 public:
  // Returns the transfers to request now. Call this every limits::kSpreadInterval, with all shards.
  std::vector<LeaderTransfer> step(MonoTime now, std::vector<ShardCandidates> shards);
  // Called when the link to a replica has broken. The link may be up again before the next step().
  void on_link_down(const Address& address);

 private:
  // The history of one replica since it came up.
  struct ReplicaHistory {
    // The time since which the replica and a majority of its shard have been up.
    std::optional<MonoTime> up_since;
    std::optional<MonoTime> leads_since;
    std::optional<MonoTime> asked_at;  // The time at which the replica was last asked to become the leader.
    MonoTime::duration retry_pause{};  // How long to wait before asking the replica again.
  };

  void update_histories(MonoTime now, const std::vector<ShardCandidates>& shards);
  // Clears `may_lead` for the replicas that should not be asked now.
  void exclude_unready_replicas(MonoTime now, ShardCandidates& shard) const;
  // Returns true if the shard's leader has not changed recently, and no transfer was requested recently.
  bool is_leader_stable(MonoTime now, const ShardCandidates& shard) const;

  std::map<Address, ReplicaHistory> histories_;
  std::vector<std::uint64_t> leader_terms_;  // The Raft term of each shard's leader at the last step().
  // The last time at which a replica came up, a leader changed, or a transfer was requested.
  MonoTime stable_since_{};
};

}  // namespace ringhold::control
