// Commands that wait beyond their deadline because other clients' values fill the link to their shard.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "cluster/upstream/lagging_shards.h"
#include "dataserver/session/link_load.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/cases/upstream_fixture.h"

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

// One shard behind a proxy. After slow_down(), their link delivers one TLS record at a time.
struct ThinLink : ClusterWorld {
  explicit ThinLink(std::uint32_t replicas)
      : ClusterWorld(Plan{.servers = 1,
                          .replicas = replicas,
                          .snapshot_log_bytes = 1U << 30U,
                          .spares = 0,
                          .moves_slots = true}) {
    sim.run_for(seconds(3));
  }

  void slow_down(std::size_t bytes_per_second) {
    sim.fabric().set_weather_of(
        proxy(), Weather{.window_bytes = 16 * limits::kKiB, .bytes_per_second = bytes_per_second});
  }
  // Each second, a neighbour sends an INCR, and a worker a BLPOP that times out. None of them may fail.
  void check_neighbours(int rounds) {
    std::vector<RespClient*> counters;
    std::vector<RespClient*> workers;
    for (int round = 0; round < rounds; ++round) {
      send(*counters.emplace_back(&connect()), {"INCR", fmt::format("n{}", round)});
      send(*workers.emplace_back(&connect()), {"BLPOP", "jobs", "0.5"});
      sim.run_for(seconds(1));
    }
    sim.run_for(seconds(90));
    for (const RespClient* one : counters) CHECK(fmt::to_string(fmt::join(one->replies, "")) == ":1\r\n");
    for (const RespClient* one : workers) CHECK(fmt::to_string(fmt::join(one->replies, "")) == "*-1\r\n");
  }
};

// Sends an INCR every 20 ms, without waiting for replies. All must succeed, in their order.
void check_deep_pipeline(ClusterWorld& w, RespClient& client, int database, int commands) {
  const std::size_t before = client.replies.size();
  for (int number = 0; number < commands; ++number) {
    w.send(client, {"INCR", "n"});
    if (database != 0) w.send(client, {"STRLEN", "other"});
    w.sim.run_for(milliseconds(20));
  }
  w.sim.run_for(seconds(30));
  const std::size_t step = database != 0 ? 2 : 1;
  REQUIRE(client.replies.size() == before + step * static_cast<std::size_t>(commands));
  for (std::size_t i = 0; before + i < client.replies.size(); ++i)
    REQUIRE(client.replies[before + i] == fmt::format(":{}\r\n", i % step == 0 ? i / step + 1 : 0));
}

RespClient& warm_client(ClusterWorld& w, int database) {
  RespClient& client = w.connect();
  w.ask(client, {"SELECT", std::to_string(database)});
  // A new client may have only a few commands in flight.
  for (int i = 0; i < 60; ++i) REQUIRE(w.ask(client, {"DEL", "n"}) == ":0\r\n");
  return client;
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

TEST_CASE("saturated links: nobody gets an error behind a reply of any size that takes seconds") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    for (const std::size_t bytes : {100 * limits::kKiB, 900 * limits::kKiB, 3 * limits::kMiB}) {
      CAPTURE(replicas);
      CAPTURE(bytes);
      ThinLink w(replicas);
      REQUIRE(w.ask(w.connect(), {"SET", "large", std::string(bytes, 'v')}) == "+OK\r\n");
      const std::array readers{&w.connect(), &w.connect(), &w.connect()};
      w.slow_down(bytes / 4);
      for (RespClient* reader : readers) w.send(*reader, {"GET", "large"});
      w.check_neighbours(10);
      for (const RespClient* reader : readers) {
        REQUIRE(reader->replies.size() == 1);
        CHECK(reader->replies.front().substr(0, 60).starts_with(fmt::format("${}\r\n", bytes)));
      }
    }
  }
}

TEST_CASE("saturated links: nobody gets an error behind a request of any size that takes seconds") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    for (const std::size_t bytes : {100 * limits::kKiB, 900 * limits::kKiB, 3 * limits::kMiB}) {
      CAPTURE(replicas);
      CAPTURE(bytes);
      ThinLink w(replicas);
      RespClient& writer = w.connect();
      w.slow_down(bytes / 4);
      w.send(writer, {"SET", "large", std::string(bytes, 'v')});
      w.check_neighbours(12);
      CHECK(fmt::to_string(fmt::join(writer.replies, "")) == "+OK\r\n");
    }
  }
}

TEST_CASE("saturated links: a deep pipeline on one key loses nothing when its first commands are late") {
  constexpr std::size_t kBytesPerMs = 50;
  for (const std::uint32_t replicas : {0U, 3U}) {
    for (const int database : {0, 1}) {
      for (const std::size_t delay_ms : {1900U, 2100U, 2600U, 5000U}) {
        CAPTURE(replicas);
        CAPTURE(database);
        CAPTURE(delay_ms);
        ThinLink w(replicas);
        RespClient& client = warm_client(w, database);
        RespClient& writer = warm_client(w, 0);
        w.slow_down(1000 * kBytesPerMs);
        w.send(writer, {"SET", "large", std::string(kBytesPerMs * delay_ms, 'v')});
        check_deep_pipeline(w, client, database, 300);
        CHECK(writer.replies.back() == "+OK\r\n");
      }
    }
  }
}

TEST_CASE("saturated links: nor does it when they arrive in time, and then wait too long for the log") {
  constexpr std::size_t kBytesPerMs = 50;
  for (const int database : {0, 1}) {
    for (std::size_t delay_ms = 1700; delay_ms < 2100; delay_ms += 50) {
      CAPTURE(database);
      CAPTURE(delay_ms);
      ThinLink w(1);
      RespClient& client = warm_client(w, database);
      RespClient& writer = warm_client(w, 0);
      w.server(0).process->files().faults().slow = milliseconds(150);
      w.slow_down(1000 * kBytesPerMs);
      // The commands behind a script wait until its batch is committed.
      w.send(writer, {"EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "large",
                      std::string(kBytesPerMs * delay_ms, 'v')});
      check_deep_pipeline(w, client, database, 100);
    }
  }
}

TEST_CASE("saturated links: nobody gets an error behind published messages") {
  constexpr std::size_t kMessages = 600;
  for (const std::uint32_t replicas : {0U, 3U}) {
    CAPTURE(replicas);
    ThinLink w(replicas);
    RespClient& subscriber = w.connect();
    RespClient& publisher = w.connect();
    w.ask(subscriber, {"SUBSCRIBE", "news"});
    w.slow_down(100 * limits::kKiB);
    w.send(publisher,
           {"EVAL", "for i = 1, ARGV[1] do redis.call('PUBLISH', 'news', string.rep('x', 1000)) end", "1",
            "news", std::to_string(kMessages)});
    w.check_neighbours(6);
    CHECK(subscriber.replies.size() == 1 + kMessages);
  }
}

TEST_CASE("saturated links: while a link of another thread lags, a command waits, but not for ever") {
  LaggingShards lagging;
  RouterWorld w(RouterOptions{.caller = "test", .lagging_shards = &lagging});
  const auto client = w.new_client();
  const auto pass_with_lag = [&](int ticks) {
    for (; ticks > 0; --ticks) {
      lagging.record("a", w.proxy_loop.world().clock.now());
      w.pass(seconds(1));
    }
  };
  w.submit(*client, {"SET", "k", "v"}, 1);
  SUBCASE("its own link is starved, and recovers") {
    w.shard().answers_pings = false;
    pass_with_lag(20);
    REQUIRE(w.replies.text.empty());
    w.shard().answer(w.shard().commands.at(0).request, "+OK\r\n");
    w.pass(milliseconds(5));
    CHECK(w.replies.text[1] == "+OK\r\n");
  }
  SUBCASE("its own link is dead") {
    w.shard().answers_pings = false;
    pass_with_lag(32);
    CHECK(w.replies.text[1].starts_with("-UNCERTAIN"));
  }
  SUBCASE("pongs show that the reply is not on the link") {
    pass_with_lag(5);
    CHECK(w.replies.text[1].starts_with("-UNCERTAIN"));
  }
}

TEST_CASE("saturated links: the wait ends when the server stops") {
  // The neighbour's commands are still behind this reply after their deadline.
  SaturatedLink w(0, 13 * limits::kMiB, /*writes=*/false);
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

TEST_CASE("saturated links: a large write may take many deadlines, and is refused only after minutes") {
  std::vector<std::string> write{"SET", "large", std::string(14 * limits::kMiB, 'v')};
  std::uint32_t replicas = 3;
  SUBCASE("on a durable shard") {}
  SUBCASE("on a cache") {
    replicas = 0;
  }
  SUBCASE("across shards") {
    write = {"MSETNX", "large", std::string(14 * limits::kMiB, 'v'), "a", "1", "b", "2", "c", "3", "d", "4"};
  }
  for (const bool is_hopeless : {false, true}) {
    CAPTURE(is_hopeless);
    ClusterWorld w(Plan{.servers = 2,
                        .replicas = replicas,
                        .snapshot_log_bytes = 1U << 30U,
                        .spares = 0,
                        .moves_slots = true});
    RespClient& client = w.connect();
    w.sim.run_for(seconds(3));
    w.sim.fabric().set_weather_of(w.proxy(),
                                  Weather{.window_bytes = 64 * limits::kKiB,
                                          .bytes_per_second = is_hopeless ? limits::kMiB / 8 : limits::kMiB});
    w.send(client, write);
    REQUIRE(w.sim.run_until([&client] { return !client.replies.empty(); }, seconds(400)));
    CAPTURE(client.replies.front());
    CHECK(client.replies.front().starts_with("-CLUSTERDOWN") == is_hopeless);
    CHECK(w.ask(client, {"EXISTS", "large"}) == (is_hopeless ? ":0\r\n" : ":1\r\n"));
  }
}

TEST_CASE("saturated links: a deep pipeline does not fail when a round trip takes as long as the deadline") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    for (const std::int64_t round_trip_ms : {1800, 2000}) {
      CAPTURE(replicas);
      CAPTURE(round_trip_ms);
      ThinLink w(replicas);
      RespClient& client = warm_client(w, 0);
      for (std::int64_t step = 1; step <= 10; ++step) {
        const std::int64_t one_way_us = round_trip_ms * 50 * step;
        w.sim.fabric().set_weather_of(
            w.proxy(), Weather{.delay_min_us = one_way_us * 9 / 10, .delay_max_us = one_way_us * 11 / 10});
        w.sim.run_for(seconds(1));
      }
      check_deep_pipeline(w, client, 0, 300);
    }
  }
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

TEST_CASE("saturated links: a request that arrives in pieces is signalled until 2 s after the last one") {
  LinkLoad load;
  load.record_input();
  CHECK(saturated_ticks(10, load, {.has_input = true}) == 0);
  load.record_input();
  CHECK(saturated_ticks(15, load, {.has_input = true}) == 12);
  CHECK(saturated_ticks(100, load, {.has_input = true}) == 8);
}

TEST_CASE("saturated links: a wait for memory is signalled only if it lasts") {
  LinkLoad load;
  CHECK(saturated_ticks(3, load, {.awaits_memory = true}) == 0);
  CHECK(saturated_ticks(10, load, {.awaits_memory = true}) == 10);
  CHECK(saturated_ticks(100, load, {}) == 4);
}

}  // namespace ringhold::sim
