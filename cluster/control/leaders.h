// LeaderPlan: which leaders to move, so that zones have equally many, and within that, machines; and so that
// replicas that are being drained have none.
//
// Every proxy makes this plan, from what the servers report. Equal reports give equal plans, and a transfer
// names the term that it ends, so a leader that several proxies ask moves once. Each step of a plan lowers
// the sum of the squared numbers of leaders, so leaders do not go back and forth.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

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

 private:
  // What has happened to one replica since it came up.
  struct Record {
    std::optional<MonoTime> leads_since;
    std::optional<MonoTime> asked_at;  // to take over
    MonoTime::duration pause{};        // before it is asked again
  };

  void observe(MonoTime now, const std::vector<ShardCandidates>& shards);
  // Clears `may_lead` of the replicas that are not to be asked now.
  void pass_over(MonoTime now, ShardCandidates& shard) const;

  std::map<Address, Record> records_;
  std::vector<std::uint64_t> terms_;  // of the leaders, by shard
  MonoTime calm_since_{};
};

}  // namespace ringhold::control
