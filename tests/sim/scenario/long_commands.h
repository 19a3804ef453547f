// LongCommands gives some entries of the shards' logs a cost in time, up to seconds. Every replica pays it in
// the turn in which it applies the entry: first the leader, then its followers.
//
// Where nothing else goes wrong, it checks that no shard changes its term because of that.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/scenario/availability.h"
#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

class LongCommands {
 public:
  LongCommands(SimWorld& world, SimCluster& cluster, FaultLog& log);
  ~LongCommands();
  LongCommands(const LongCommands&) = delete;
  LongCommands& operator=(const LongCommands&) = delete;

  // Whether the other checks of that plan allow for servers that are slow.
  static bool suits(const Plan& plan);
  // Whether its shards have no other reason to elect a leader.
  static bool is_calm(const Plan& plan);

  // Whether a run of that plan has them.
  static bool are_drawn(const Plan& plan) { return suits(plan) && (is_calm(plan) || plan.seed % 4 == 0); }

  // The next entry that a leader applies takes so long.
  void charge_next(std::chrono::microseconds cost) { next_cost_ = cost; }
  // The same at random times, until end().
  void start();
  void end() { is_over_ = true; }
  // From now on, a term that changes is a violation.
  void forbid_elections();

 private:
  std::chrono::microseconds cost_of_turn(const SimServer& server);

  SimWorld& world_;
  SimCluster& cluster_;
  FaultLog& log_;
  SimRng rng_;
  bool is_over_ = false;
  MonoTime next_at_ = MonoTime::max();
  std::chrono::microseconds next_cost_{0};
  std::map<std::string, std::map<std::uint64_t, std::chrono::microseconds>> costs_;  // by shard and index
  std::map<std::string, std::uint64_t> applied_;  // by server: the last entry that it has paid for
  std::map<std::string, raft::Term> terms_;       // by shard, if elections are forbidden
};

}  // namespace ringhold::sim
