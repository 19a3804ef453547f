// Links that no client needs yet do not all connect at the moment when a shard is new, or its leader.
#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "cluster/upstream/limits.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {
namespace {

constexpr std::uint32_t kLanes = 4;
constexpr auto kSpread = seconds(10);
constexpr auto kMoment = milliseconds(10);

// A router with one client, just after the shard has named another leader.
struct AfterFailover : RouterWorld {
  explicit AfterFailover(bool has_served = true)
      : RouterWorld({.conns = kLanes, .deadline = milliseconds(200), .spare_links_within = kSpread}) {
    REQUIRE(peers.size() == kLanes);  // nobody is served yet, so nothing is delayed
    leadership.term = 1;
    leadership.leader = address.text();
    sim.run_on(shard_loop, [&] { peers.front()->say_leader(leadership); });
    if (has_served) submit(*first, {"GET", "k"}, 1);
    pass(kMoment);
    address = {"10.0.1.1", 9502};
    leadership.term = 2;
    leadership.leader = address.text();
    sim.run_on(shard_loop, [&] {
      auto listening = shard_loop.world().network.listen(address, {}, *this);
      REQUIRE(listening.ok());
      listener = std::move(*listening);
      peers.front()->say_leader(leadership);
    });
    pass(kMoment);
  }
  std::size_t links_to_new_leader() const { return peers.size() - kLanes; }

  std::unique_ptr<ClientPipeline> first = new_client();
};

TEST_CASE("spare links: the lane in use moves to a new leader at once, and the others in time") {
  AfterFailover w;
  CHECK(w.links_to_new_leader() == 1);
  w.pass(kSpread);
  CHECK(w.links_to_new_leader() == kLanes);
}

TEST_CASE("spare links: an idle proxy does not bring all its handshakes to a new leader at once") {
  AfterFailover w(/*has_served=*/false);
  CHECK(w.links_to_new_leader() == 1);
  w.pass(kSpread);
  CHECK(w.links_to_new_leader() == kLanes);
}

TEST_CASE("spare links: a request does not wait for the turn of its lane, nor fail because it was closed") {
  AfterFailover w;
  w.pass(milliseconds(300));
  REQUIRE(w.links_to_new_leader() == 1);
  std::vector<std::unique_ptr<ClientPipeline>> more(limits::busy_clients_per_link + 1);
  for (auto& client : more) client = w.new_client();
  for (std::size_t i = 0; i < limits::busy_clients_per_link; ++i) w.submit(*more[i], {"GET", "k"}, 100 + i);
  w.submit(*more.back(), {"GET", "on the second lane"}, 2);
  w.pass(kMoment);
  REQUIRE(w.links_to_new_leader() == 2);
  REQUIRE(w.shard().commands.size() == 1);
  CHECK(w.shard().commands.front().last_argument == "on the second lane");
}

TEST_CASE(
    "spare links: while clients are served, a new shard gets one link at once, and the others in time") {
  RouterWorld w({.conns = kLanes, .spare_links_within = kSpread});
  const auto client = w.new_client();
  w.submit(*client, {"GET", "k"}, 1);
  w.address.port = 9502;
  w.start_shard();
  auto next = std::make_shared<Topology>(*w.topology.current());
  next->version = {1, Epoch{2}};
  next->shards.push_back({std::string("b"), {}, 1, {w.address}});
  w.on_router([&] {
    w.topology.offer(TopologyPtr(next));
    w.router->on_topology_changed();
  });
  w.pass(kMoment);
  CHECK(w.peers.size() == kLanes + 1);
  w.pass(kSpread);
  CHECK(w.peers.size() == 2 * kLanes);
}

}  // namespace
}  // namespace ringhold::sim
