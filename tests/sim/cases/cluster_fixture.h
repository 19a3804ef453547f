// A whole cluster in the simulated world, proxies before it, and clients that speak RESP, for directed
// scenarios.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/log.h"
#include "common/base/slot.h"
#include "tests/sim/load/resp_client.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/ownership_log.h"
#include "tests/sim/scenario/plan.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Servers d0, d1, … (shards of the same names; d0 decides) and proxies p0, …, in fair weather.
struct ClusterWorld {
  explicit ClusterWorld(std::uint32_t servers = 3, std::uint32_t proxies = 1, bool backups = false)
      : ClusterWorld(Plan{.servers = servers, .spares = 0, .proxies = proxies, .backups = backups}) {}
  // Of replicas, a shard's spares are not listed. Without a proxy, the test starts the servers.
  explicit ClusterWorld(const Plan& wanted) : ClusterWorld(wanted, NothingRuns{}) {
    if (plan.proxies == 0) return;
    for (SimServer& server : cluster.servers()) cluster.start(server);
    sim.run_for(milliseconds(5));
    for (SimProxy& proxy : cluster.proxies()) REQUIRE(cluster.start(proxy));
    REQUIRE(agrees_within(seconds(2)));
  }
  // The test starts what it needs.
  struct NothingRuns {};
  ClusterWorld(const Plan& wanted, NothingRuns /*tag*/)
      : plan(wanted), sim(plan.seed), ownership(sim, {}), cluster(sim, plan, ownership) {
    log::set_level(log::Level::kOff);
    for (std::size_t i = 0; i < cluster.servers().size(); ++i) {
      const SimServer& server = cluster.servers()[i];
      const std::size_t place = i % plan.servers_per_shard();
      if (place == 0) listed.push_back({server.shard, 1, {}});
      if (place == 0 || place < plan.replicas) listed.back().replicas.push_back(server.address);
    }
    for (std::size_t i = 0; i < plan.proxies; ++i) save(i);
  }

  SimServer& server(std::size_t i) { return cluster.servers().at(i); }
  SimProcess& proxy(std::size_t i = 0) { return *cluster.proxies().at(i).process; }
  // That proxy's file says what `listed` says.
  void save(std::size_t i = 0) {
    proxy(i).files().write(kServersFile, format_servers_file({.servers = listed}));
  }
  void unlist(std::size_t i) {
    std::erase_if(listed, [&](const ShardSpec& spec) { return spec.name == server(i).shard; });
  }
  // Whether all that run come to go by what is listed.
  bool agrees_within(std::chrono::microseconds bound) {
    return sim.run_until([&] { return cluster.disagreement(listed).empty(); }, bound);
  }
  // What the first proxy goes by.
  TopologyPtr topology() const { return cluster.proxies().front().program->topologies().front(); }

  RespClient& connect(Role role = Role::kClient) { return connect(cluster.proxies().front().address, role); }
  RespClient& connect(const Address& address, Role role = Role::kClient,
                      Protocol protocol = Protocol::kRedis) {
    const std::size_t number = clients.size() + 1;
    SimProcess& process = sim.add_process(
        {.name = fmt::format("c{}", number), .host = fmt::format("10.0.3.{}", number), .role = role});
    SimLoop& loop = process.add_loop("main");
    loops.push_back(&loop);
    clients.push_back(std::make_unique<RespClient>());
    RespClient& client = *clients.back();
    sim.run_on(loop, [&] { client.stream = loop.world().network.connect(address, protocol, client); });
    return client;
  }
  // Without waiting for the reply.
  void send(RespClient& client, const std::vector<std::string>& args) {
    for (std::size_t i = 0; i < clients.size(); ++i) {
      if (clients[i].get() == &client) sim.run_on(*loops[i], [&] { client.send(args); });
    }
  }
  // The reply; "" if none comes.
  std::string ask(RespClient& client, const std::vector<std::string>& args) {
    return ask_all(client, {args});
  }
  // All at once; the last one's reply.
  std::string ask_all(RespClient& client, const std::vector<std::vector<std::string>>& commands) {
    const std::size_t wanted = client.replies.size() + commands.size();
    for (std::size_t i = 0; i < clients.size(); ++i) {
      if (clients[i].get() != &client) continue;
      sim.run_on(*loops[i], [&] {
        for (const std::vector<std::string>& args : commands) client.send(args);
      });
    }
    const bool replied = sim.run_until([&] { return client.replies.size() >= wanted; }, seconds(5));
    return replied ? client.replies.back() : "";
  }

  // In this order: what stands later goes first.
  Plan plan;
  SimWorld sim;
  OwnershipLog ownership;
  SimCluster cluster;
  std::vector<ShardSpec> listed;
  std::vector<SimLoop*> loops;  // by client
  std::vector<std::unique_ptr<RespClient>> clients;
};

// All listed replicas take part.
inline bool is_complete_within(ClusterWorld& w, std::chrono::microseconds bound) {
  return w.sim.run_until([&] { return w.cluster.incomplete_shard(w.listed).empty(); }, bound);
}

inline SimServer& leader_of(ClusterWorld& w, std::string_view shard) {
  for (SimServer& server : w.cluster.servers()) {
    const auto view = server.program ? server.program->replica() : DataServer::ReplicaView{};
    if (server.shard == shard && view.core != nullptr && view.core->is_leader()) return server;
  }
  FAIL("nobody leads");
  return w.server(0);
}

// A key of the shard that has this name.
inline std::string key_of(const ClusterWorld& w, const std::string& shard) {
  for (int i = 0; i < 1000; ++i) {
    std::string key = fmt::format("key:{}", i);
    if (w.topology()->owner(slot_of(key)).name == shard) return key;
  }
  FAIL("no key of " << shard);
  return "";
}

}  // namespace ringhold::sim
