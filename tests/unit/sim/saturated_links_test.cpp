// Commands that wait beyond their deadline because other clients' values fill the link to their shard.
#include <fmt/ranges.h>

#include <algorithm>

#include "dataserver/session/link_load.h"
#include "tests/unit/sim/cluster_fixture.h"

namespace ringhold::sim {
namespace {

// One shard behind a proxy, on a slow network. A crowd reads or writes large values, which takes three
// deadlines, and a neighbour sends two INCR behind them. A worker's BLPOP times out meanwhile.
struct SaturatedLink : ClusterWorld {
  static constexpr std::size_t kBytesPerSecond = 4 * limits::kMiB;

  SaturatedLink(std::uint32_t replicas, std::size_t value_bytes, bool writes)
      : ClusterWorld(Plan{.servers = 1,
                          .replicas = replicas,
                          .snapshot_log_bytes = 1U << 30U,
                          .spares = 0,
                          .moves_slots = true}),
        crowd(6 * kBytesPerSecond / value_bytes) {
    const std::vector<std::string> set{"SET", "large", std::string(value_bytes, 'v')};
    const std::vector<std::string> get{"GET", "large"};
    sim.run_for(seconds(3));
    REQUIRE(ask(neighbour, set) == "+OK\r\n");
    sim.fabric().set_weather_of(
        proxy(), Weather{.window_bytes = 256 * limits::kKiB, .bytes_per_second = kBytesPerSecond});
    for (RespClient*& client : crowd) client = &connect();
    sim.run_for(seconds(1));
    send(worker, {"BLPOP", "jobs", "1"});
    sim.run_for(milliseconds(5));
    for (RespClient* client : crowd) send(*client, writes ? set : get);
    // Later, the neighbour would get another link.
    sim.run_for(milliseconds(5 + (writes ? 1000 * value_bytes / kBytesPerSecond : 0)));
    send(neighbour, {"INCR", "n"});
    send(neighbour, {"INCR", "n"});
  }

  RespClient& neighbour = connect();
  RespClient& worker = connect();
  std::vector<RespClient*> crowd;
};

void check_that_all_are_served(bool writes) {
  for (const std::uint32_t replicas : {0U, 3U}) {
    for (const std::size_t bytes : {420 * limits::kKiB, 2 * limits::kMiB}) {
      CAPTURE(replicas);
      CAPTURE(bytes);
      SaturatedLink w(replicas, bytes, writes);
      w.sim.run_for(seconds(15));
      CHECK(fmt::to_string(fmt::join(w.neighbour.replies, "")) == "+OK\r\n:1\r\n:2\r\n");
      CHECK(fmt::to_string(fmt::join(w.worker.replies, "")) == "*-1\r\n");
      const std::string start = writes ? "+OK" : fmt::format("${}\r\n", bytes);
      const auto is_served = [&](const RespClient* client) {
        return client->replies.size() == 1 && client->replies.front().starts_with(start);
      };
      CHECK(std::ranges::count_if(w.crowd, is_served) == std::ssize(w.crowd));
    }
  }
}

int saturated_ticks(int ticks, LinkLoad& load, const LinkLoad::Sample& sample) {
  int count = 0;
  for (; ticks > 0; --ticks) {
    load.record_tick(sample);
    if (load.is_saturated()) ++count;
  }
  return count;
}

}  // namespace

TEST_CASE("saturated links: nobody gets an error behind large replies") {
  check_that_all_are_served(/*writes=*/false);
}

TEST_CASE("saturated links: nobody gets an error behind large requests") {
  check_that_all_are_served(/*writes=*/true);
}

TEST_CASE("saturated links: the wait ends when the server stops") {
  SaturatedLink w(0, 420 * limits::kKiB, /*writes=*/false);
  w.sim.run_for(milliseconds(2500));
  REQUIRE(w.neighbour.replies.size() == 1);
  w.server(0).process->pause();
  w.sim.run_for(limits::kPeerSilenceMax + 2 * limits::kTransferPatience);
  CHECK(w.neighbour.replies.back().starts_with("-UNCERTAIN"));
}

TEST_CASE("saturated links: a write that needs more than its deadline to travel is sent only twice") {
  SaturatedLink w(0, 13 * limits::kMiB, /*writes=*/true);
  w.sim.run_for(seconds(8));
  CHECK(fmt::to_string(fmt::join(w.crowd.front()->replies, "")) == "+OK\r\n");
}

TEST_CASE("saturated links: a write that can never arrive in time is refused, and frees the link") {
  std::vector<std::string> write{"SET", "large", std::string(14 * limits::kMiB, 'v')};
  std::uint32_t replicas = 3;
  SUBCASE("on a durable shard") {}
  SUBCASE("on a cache") {
    replicas = 0;
  }
  SUBCASE("across shards") {
    write = {"MSETNX", "large", std::string(14 * limits::kMiB, 'v'), "a", "1", "b", "2", "c", "3", "d", "4"};
  }
  ClusterWorld w(Plan{
      .servers = 2, .replicas = replicas, .snapshot_log_bytes = 1U << 30U, .spares = 0, .moves_slots = true});
  RespClient& client = w.connect();
  w.sim.run_for(seconds(3));
  w.sim.fabric().set_weather_of(
      w.proxy(), Weather{.window_bytes = 256 * limits::kKiB, .bytes_per_second = limits::kMiB});
  w.send(client, write);
  w.sim.run_for(seconds(50));
  REQUIRE(client.replies.size() == 1);
  CAPTURE(client.replies.front());
  CHECK(client.replies.front().starts_with("-CLUSTERDOWN"));
  CHECK(w.ask(client, {"EXISTS", "large"}) == ":0\r\n");
}

TEST_CASE("saturated links: a crowd of transactions across shards gets through") {
  for (const std::size_t bytes : {250 * limits::kKiB, limits::kMiB}) {
    CAPTURE(bytes);
    ClusterWorld w(
        Plan{.servers = 2, .replicas = 1, .snapshot_log_bytes = 1U << 30U, .spares = 0, .moves_slots = true});
    std::vector<RespClient*> crowd(20 * limits::kMiB / bytes);
    for (RespClient*& client : crowd) client = &w.connect();
    w.sim.run_for(seconds(3));
    w.sim.fabric().set_weather_of(
        w.proxy(), Weather{.window_bytes = 256 * limits::kKiB, .bytes_per_second = limits::kMiB});
    for (int number = 0; RespClient * client : crowd) {
      const auto key_at = [&](std::size_t server) {
        return fmt::format("{{{}}}{}", key_of(w, w.server(server).shard), ++number);
      };
      w.send(*client, {"MSETNX", key_at(0), std::string(bytes, 'v'), key_at(1), "1"});
    }
    w.sim.run_for(seconds(120));
    const auto is_served = [](const RespClient* client) {
      return client->replies == std::vector<std::string>{":1\r\n"};
    };
    CHECK(std::ranges::count_if(crowd, is_served) == std::ssize(crowd));
  }
}

TEST_CASE("saturated links: a sender that has stopped within a frame gets no signals") {
  LinkLoad load;
  load.record_input();
  CHECK(saturated_ticks(100, load, {.has_input = true}) == 0);
}

TEST_CASE("saturated links: a wait for memory is signalled only if it lasts") {
  LinkLoad load;
  CHECK(saturated_ticks(3, load, {.awaits_memory = true}) == 0);
  CHECK(saturated_ticks(10, load, {.awaits_memory = true}) == 10);
  CHECK(saturated_ticks(100, load, {}) == 4);
}

}  // namespace ringhold::sim
