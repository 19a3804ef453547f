// A simulated cluster whose servers a test starts one by one, with options of its choice.
#pragma once

#include <doctest/doctest.h>

#include <memory>
#include <utility>
#include <vector>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {

// Shards of which no replica runs yet.
struct ByHand : ClusterWorld {
  explicit ByHand(std::uint32_t shards = 1, std::uint32_t replicas = 2, std::uint64_t seed = Plan().seed)
      : ClusterWorld(Plan{.seed = seed, .servers = shards, .replicas = replicas, .spares = 0},
                     NothingRuns{}) {}

  void start(std::size_t i, DataServerOptions options) {
    if (options.data_dir.empty()) options.data_dir = "data";
    run(i, std::move(options));
  }
  void start_as_cache(std::size_t i) { run(i, {}); }
  void run(std::size_t i, DataServerOptions options) {
    SimLoop& loop = server(i).process->add_loop("main");
    options.addr = server(i).address;
    options.name = server(i).shard;
    options.eviction = EvictionPolicy::kNone;
    sim.start_or_end([&] {
      sim.run_on(loop, [&] {
        server(i).program = std::make_unique<DataServer>(loop.world(), options);
        REQUIRE(server(i).program->start({}).ok());
      });
    });
  }
  void bootstrap(std::size_t i) {
    start(i, {.bootstrap = true});
    REQUIRE(sim.run_until([&] { return leads(i); }, seconds(5)));
  }
  bool leads(std::size_t i) {
    const raft::Core* core = server(i).program->replica().core;
    return core != nullptr && core->is_leader();
  }
  // A cluster of the first shard alone.
  void begin_without_second() {
    listed.pop_back();
    save();
    start(0, {});
    start(1, {});
    start_proxy();
    REQUIRE(agrees_within(seconds(5)));
  }
  void list(std::vector<ShardSpec> shards) {
    listed = std::move(shards);
    save();
    sim.run_for(seconds(10));
  }
  void start_proxy() { REQUIRE(cluster.start(cluster.proxies().front())); }
  bool is_complete_within(std::chrono::microseconds bound) {
    return sim.run_until([&] { return cluster.incomplete_shard(listed).empty(); }, bound);
  }
  void await_proposal_at(std::size_t i, std::chrono::microseconds bound = seconds(5)) {
    const raft::Core& leader = *server(i).program->replica().core;
    const raft::LogIndex before = leader.log().last_index();
    REQUIRE(sim.run_until([&] { return leader.log().last_index() > before; }, bound));
  }
};

}  // namespace ringhold::sim
