#include "tests/sim/scenario/long_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ringhold::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;

LongCommands::LongCommands(SimWorld& world, SimCluster& cluster, FaultLog& log)
    : world_(world), cluster_(cluster), log_(log), rng_(world.seed(), "long commands") {
  for (SimServer& server : cluster_.servers())
    server.process->cost_of_turn = [this, &server] { return cost_of_turn(server); };
}

LongCommands::~LongCommands() {
  for (SimServer& server : cluster_.servers()) server.process->cost_of_turn = nullptr;
}

// Clients notice it if a leader crashes after a long command, and locks are timed to some milliseconds.
// Traffic is timed in commits.
bool LongCommands::suits(const Plan& plan) {
  return plan.replicas > 0 && !plan.faults.one_at_a_time && plan.client.keys.locks == 0 && !plan.has_traffic;
}

bool LongCommands::is_calm(const Plan& plan) {
  return plan.faults.total() == 0 && !plan.faults.at_edits && plan.edit_interval_ms == 0;
}

void LongCommands::start() {
  next_at_ = world_.now() + milliseconds(rng_.between(1, 1500));
}

void LongCommands::forbid_elections() {
  for (const SimServer& server : cluster_.servers()) {
    const raft::Core* core = server.program ? server.program->replica().core : nullptr;
    if (core != nullptr && core->is_leader()) terms_[server.shard] = core->term();
  }
}

microseconds LongCommands::cost_of_turn(const SimServer& server) {
  const raft::Core* core = server.program ? server.program->replica().core : nullptr;
  if (core == nullptr) return {};
  if (const auto term = terms_.find(server.shard); term != terms_.end() && core->term() > term->second) {
    world_.violation(fmt::format("shard {} has begun term {}, though its leader was merely busy",
                                 server.shard, core->term().value));
    terms_.erase(term);
  }
  const std::uint64_t applied = core->applied().value;
  std::uint64_t& paid = applied_.try_emplace(server.name, applied).first->second;
  if (applied <= paid) return {};
  if (!is_over_ && world_.now() >= next_at_) {
    next_cost_ = milliseconds(rng_.between(20, rng_.one_in(3) ? 3000 : 900));
    // Followers answer each busy signal, and fall silent once these answers have filled their connection. The
    // smallest simulated window takes those of 2 s; a kernel's, those of more than limits::kBusyMax.
    if (world_.fabric().weather(*server.process, *server.process).window_bytes < 4 * limits::kKiB)
      next_cost_ = std::min<microseconds>(next_cost_, milliseconds(2000));
    next_at_ = world_.now() + 2 * next_cost_ + milliseconds(rng_.between(200, 2500));
  }
  auto& costs = costs_[server.shard];
  if (core->is_leader() && next_cost_.count() > 0) costs[applied] = std::exchange(next_cost_, {});
  microseconds cost{0};
  for (auto it = costs.upper_bound(std::exchange(paid, applied)); it != costs.end() && it->first <= applied;
       ++it)
    cost += it->second;
  if (cost.count() > 0) {
    const std::size_t fault = log_.begin(world_.now(), "long command at " + server.name, {server.name}, {});
    log_.end(fault, world_.now() + cost);
  }
  return cost;
}

}  // namespace ringhold::sim
