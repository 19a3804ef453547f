// Faults at the moments at which slots that move may lose what was written (FaultMix::at_edits):
//
//   the first keys come to another shard ─▶ some of its replicas crash, or all, and come back with slow
//   disks;
//                                           or the leader of another shard does, which may have sent them;
//                                           or its replies are lost: see below; or disks hang
//   a shard hands slots over, which nobody serves meanwhile ─▶ its leader crashes, and the shard that decides
//                                                              is paused: nobody knows how that has ended; or
//                                                              all proxies lose their connections to it, and
//                                                              send their writes again, to somebody else
#include <fmt/format.h>

#include <utility>

#include "dataserver/replica/slot_moves.h"
#include "tests/sim/scenario/chaos.h"

namespace ringhold::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;

void Chaos::watch(SimServer& server) {
  const DataServer::ReplicaView view = server.program->replica();
  if (view.core == nullptr || !view.core->leads_with_all()) return;
  const Seen now{view.moves->hidden_bytes() > 0, view.is_handing_over};
  const Seen before = std::exchange(seen_[server.shard], now);
  const bool is_fence = now.is_fenced && !before.is_fenced;
  const bool is_arrival = now.gets_keys && !before.gets_keys;
  // Where disks hang and nothing else goes wrong, no crash follows: a new leader would end what is stuck. As
  // a rule they are those of another shard, which may have sent the keys.
  if (mix_.hung_disks > 0 && mix_.hung_disks == mix_.total()) {
    if (is_arrival) hang_disks(pick_leader(rng_.one_in(5) ? std::string() : server.shard));
    return;
  }
  if (is_fence && rng_.one_in(3)) return cut_off(server);
  if ((!is_fence && !is_arrival) || world_.now() < quiet_until_ || rng_.one_in(3)) return;
  quiet_until_ = world_.now() + milliseconds(rng_.between(200, 1500));
  // The decision is still being written when its shard is paused.
  if (is_fence && rng_.one_in(2)) slow_down(server.program->topology()->authority);
  world_.after(microseconds(rng_.between(0, 4000)), [this, is_fence, &server] {
    if (!over_) is_fence ? on_fence(server) : on_arrival(server);
  });
}

void Chaos::on_arrival(const SimServer& leader) {
  if (rng_.one_in(2)) {
    for (SimServer& server : cluster_.servers()) {
      const raft::Core* core = server.program ? server.program->replica().core : nullptr;
      if (server.shard == leader.shard || core == nullptr || !core->is_leader()) continue;
      return rng_.one_in(2) ? crash_for(server, 60) : cut_off(server);
    }
  }
  if (rng_.one_in(2)) slow_down(leader.shard);
  const bool all = rng_.one_in(2);
  for (SimServer& server : cluster_.servers()) {
    if (server.shard == leader.shard && (all || rng_.one_in(2))) crash_for(server, 60);
  }
  if (rng_.one_in(2)) world_.after(milliseconds(rng_.between(0, 60)), [this] { editor_.edit(); });
}

// What it answers for a while does not arrive, and is lost when the connections end.
void Chaos::cut_off(const SimServer& leader) {
  for (const SimProxy& proxy : cluster_.proxies()) {
    if (world_.fabric().stalled(*leader.process, *proxy.process)) continue;
    world_.fabric().stall(*leader.process, *proxy.process);
    const std::size_t fault =
        log_.begin(world_.now(), "connections cut during an edit", {proxy.name, leader.name}, kAftermath);
    mend_later(1, 60, [this, fault, from = leader.process, to = proxy.process] {
      world_.fabric().cut(*from, *to, 100);
      world_.fabric().unstall(*from, *to);
      log_.end(fault, world_.now());
    });
  }
}

void Chaos::on_fence(SimServer& leader) {
  const TopologyPtr topology = leader.program ? leader.program->topology() : nullptr;
  if (topology == nullptr) return;
  crash_for(leader, 60);
  if (topology->authority == leader.shard || rng_.one_in(3)) return;
  // Longer than it takes to elect another leader.
  const std::int64_t ms = rng_.between(500, 1900);
  for (SimServer& server : cluster_.servers()) {
    if (server.shard != topology->authority || !server.program || !claim(*server.process)) continue;
    server.process->pause();
    const std::size_t fault =
        log_.begin(world_.now(), "pause of " + server.name + " during an edit", {server.name}, kAftermath);
    mend_later(ms, ms, [this, fault, &server] {
      server.process->resume();
      claimed_.erase(server.name);
      log_.end(fault, world_.now());
    });
  }
}

void Chaos::crash_for(SimServer& server, std::int64_t ms_max) {
  if (!server.program || !claim(*server.process)) return;
  cluster_.crash(server, CrashMode::kReset);
  const std::size_t fault =
      log_.begin(world_.now(), "crash of " + server.name + " during an edit", {server.name}, kAftermath);
  mend_later(1, ms_max, [this, fault, &server] {
    cluster_.start(server);
    claimed_.erase(server.name);
    log_.end(fault, world_.now());
  });
}

// The disks of all its replicas.
void Chaos::slow_down(const std::string& shard) {
  const milliseconds slow(rng_.between(10, 200));
  for (SimServer& server : cluster_.servers()) {
    if (server.shard != shard) continue;
    server.process->files().faults().slow = slow;
    const std::size_t fault =
        log_.begin(world_.now(), fmt::format("disk of {} takes up to {} ms", server.name, slow.count()),
                   {server.name}, kAftermath);
    mend_later(300, 2000, [this, fault, &server] {
      server.process->files().faults().slow = {};
      log_.end(fault, world_.now());
    });
  }
}

}  // namespace ringhold::sim
