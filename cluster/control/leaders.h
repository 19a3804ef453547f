// LeaderPlan: which leaders to move, so that drained replicas have none, each is in the best zone that can
// take it, and zones of equal rank have equally many, as have the machines in each zone.
//
// Every proxy makes this plan, from what the servers report. Equal reports give equal plans, and a transfer
// names the term that it ends, so a leader that several proxies ask moves once. Except for a drain, each step
// of a plan lowers the sum of the leaders' ranks, or keeps it and lowers the sum of the squared numbers of
// leaders. So leaders do not go back and forth.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/leader_zones.h"
#include "common/reactor/address.h"
#include "common/reactor/clock.h"

namespace ringhold::control {

struct Candidate {
  Address address;
  std::string machine;
  std::string zone;
  bool is_up = false;
  bool may_lead = false;  // it votes, and has nearly all of the log
  bool is_draining = false;
  // The rank of its zone in its own list, so that all proxies see the same ranks even while lists differ.
  std::size_t rank = LeaderZones::kLastRank;
};

struct ShardCandidates {
  std::vector<Candidate> replicas;
  std::optional<std::size_t> leader;  // an index into `replicas`
  std::uint64_t term = 0;
  bool is_occupied = false;  // with work that a new leader would have to begin again
};

struct LeaderTransfer {
  Address from;
  std::uint64_t term = 0;
  Address to;
  bool operator==(const LeaderTransfer&) const = default;
};

class LeaderPlan {
 public:
  // Called every limits::kSpreadInterval, with all shards.
  std::vector<LeaderTransfer> step(MonoTime now, std::vector<ShardCandidates> shards);
  // The link to a replica has broken. It may be back before the next step.
  void on_link_down(const Address& address);

 private:
  // What has happened to one replica since it came up.
  struct Record {
    std::optional<MonoTime> up_since;  // together with a majority of its shard
    std::optional<MonoTime> leads_since;
    std::optional<MonoTime> asked_at;  // to take over
    MonoTime::duration pause{};        // before it is asked again
  };

  void observe(MonoTime now, const std::vector<ShardCandidates>& shards);
  // Clears `may_lead` of the replicas that are not to be asked now.
  void pass_over(MonoTime now, ShardCandidates& shard) const;
  // Whether the shard's leader has neither changed nor been asked to change lately.
  bool is_calm(MonoTime now, const ShardCandidates& shard) const;

  std::map<Address, Record> records_;
  std::vector<std::uint64_t> terms_;  // of the leaders, by shard
  MonoTime calm_since_{};
};

}  // namespace ringhold::control
