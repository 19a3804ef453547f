// Chaos: servers that come back at other IP addresses, as containers do.
#include <fmt/format.h>

#include "tests/sim/scenario/chaos.h"

namespace ringhold::sim {

// Each of up to four servers gets the address of the next. The last gets that of the first, or a new one.
void Chaos::reassign_addresses() {
  std::vector<SimServer*> servers;
  for (std::int64_t left = rng_.between(2, 4); left > 0; --left) {
    SimServer& server = cluster_.servers()[rng_.below(cluster_.servers().size())];
    if (!server.program || !editor_.has_witness_but(server.shard) || !claim(*server.process)) continue;
    cluster_.crash(server, CrashMode::kReset);
    servers.push_back(&server);
  }
  if (servers.empty()) return;
  const std::string last = rng_.one_in(3) ? fmt::format("10.9.{}.{}", next_mend_ / 250, next_mend_ % 250 + 1)
                                          : servers.front()->process->host();
  for (std::size_t i = 0; i < servers.size(); ++i) {
    servers[i]->process->set_host(i + 1 < servers.size() ? servers[i + 1]->process->host() : last);
    start_before_name(*servers[i]);
  }
}

void Chaos::start_before_name(SimServer& server) {
  // A replica that has reached the wrong one pauses before it tries again.
  const std::size_t fault =
      log_.begin(world_.now(), fmt::format("{} moves to {}", server.name, server.process->host()),
                 {server.name}, kAftermath + limits::kRaftRefusedDelay);
  mend_later(1, 500, [this, fault, &server] {
    cluster_.start(server);
    mend_later(1, 4000, [this, fault, &server] {
      world_.fabric().set_name(server.address.host, server.process->host());
      claimed_.erase(server.name);
      log_.end(fault, world_.now());
    });
  });
}

}  // namespace ringhold::sim
