// Faults that go by who leads: FaultMix::failover and FaultMix::hung_disks.
#include <vector>

#include "tests/sim/scenario/chaos.h"

namespace ringhold::sim {

namespace {
// An election, the longest absence of the old leader, and time for it to catch up.
constexpr auto kTimeOfFailover = std::chrono::milliseconds(2500);
constexpr std::int64_t kLeaderAwayMsMax = 1000;
}  // namespace

SimServer* Chaos::pick_leader(const std::string& but_shard) {
  std::vector<SimServer*> leaders;
  for (SimServer& server : cluster_.servers()) {
    const raft::Core* core = server.program ? server.program->replica().core : nullptr;
    if (core != nullptr && core->is_leader() && server.shard != but_shard && !claimed_.contains(server.name))
      leaders.push_back(&server);
  }
  return leaders.empty() ? nullptr : rng_.pick(leaders);
}

void Chaos::fail_over() {
  if (mix_.one_at_a_time) quiet_until_ = world_.now() + kTimeOfFailover;
  SimServer* leader = pick_leader();
  if (leader == nullptr) return;
  claim(*leader->process);
  const bool pauses = rng_.one_in(3);
  pauses ? leader->process->pause() : cluster_.crash(*leader, CrashMode::kReset);
  const std::size_t fault =
      log_.begin(world_.now(), (pauses ? "pause of leader " : "crash of leader ") + leader->name,
                 {leader->name}, kAftermath);
  mend_later(1, kLeaderAwayMsMax, [this, fault, leader, pauses] {
    pauses ? leader->process->resume() : cluster_.start(*leader);
    claimed_.erase(leader->name);
    log_.end(fault, world_.now());
  });
}

// The leader still hears its followers, and commits nothing: often for longer than a command's deadline.
void Chaos::hang_disks(const SimServer* leader) {
  if (leader == nullptr) return;
  std::vector<SimServer*> followers;
  for (SimServer& server : cluster_.servers()) {
    if (server.shard == leader->shard && &server != leader && claim(*server.process))
      followers.push_back(&server);
  }
  if (followers.empty()) return;
  for (SimServer* follower : followers) follower->process->files().faults().hangs = true;
  const std::size_t fault = log_.begin(
      world_.now(), "the disks of the followers of " + leader->name + " hang", {leader->name}, kAftermath);
  mend_later(1000, 6000, [this, fault, followers] {
    for (SimServer* follower : followers) {
      follower->process->files().faults().hangs = false;
      claimed_.erase(follower->name);
    }
    log_.end(fault, world_.now());
  });
}

}  // namespace ringhold::sim
