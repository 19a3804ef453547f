// Database 0 while one shard has all slots, and the moments at which that begins and ends.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/slot.h"
#include "tests/sim/cases/moving_fixture.h"

namespace ringhold::sim {
namespace {

// Shard d0 has all slots. Once they are spread, `here` belongs to d0 and `there` to d1.
struct GatheredWorld : MovingWorld {
  explicit GatheredWorld(std::uint32_t replicas, std::uint64_t seed = 1) : MovingWorld(replicas, seed) {
    place(true);
    await_move();
    place(false);
    await_move();
    here = key_of(*this, server(0).shard);
    there = key_of(*this, listed[1].name);
    place(true);
    await_move();
    REQUIRE(topology()->has_one_owner());
  }
  void place(bool is_gathered) {
    listed[0].databases.assign(is_gathered ? 1 : 0, 0);
    save(0);
    save(1);
  }
  void await_move() {
    REQUIRE(sim.run_until([&] { return has_moved(); }, seconds(10)));
    sim.run_for(seconds(1));
  }
  // The first proxy hears nothing from the servers while the slots are spread, and then loses its links.
  void spread_behind_first_proxy() {
    listed[0].databases.clear();
    save(1);
    const auto is_spread = [&] {
      const TopologyPtr known = cluster.proxies()[1].program->topologies().front();
      return known->specs() == listed && known->slots_to_move() == 0;
    };
    REQUIRE(sim.run_until(is_spread, milliseconds(1500)));
    for (const SimServer& one : cluster.servers()) sim.fabric().cut(*one.process, proxy(), 100);
    sim.fabric().unstall_all();
  }
  void hold_back_replies() {
    for (const SimServer& one : cluster.servers()) sim.fabric().stall(*one.process, proxy());
  }
  std::string await_reply(RespClient& client, std::size_t index) {
    return sim.run_until([&] { return client.replies.size() > index; }, seconds(5)) ? client.replies[index]
                                                                                    : "";
  }

  std::string here;
  std::string there;
};

std::string popped_pair(const std::string& key, const std::string& element) {
  return "*2\r\n" + bulk_of(key) + bulk_of(element);
}

TEST_CASE("one shard: commands may use any keys, at a proxy and at every data server") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    GatheredWorld w(replicas);
    std::vector<Address> addresses{w.cluster.proxies().front().address};
    for (const SimServer& server : w.cluster.servers()) addresses.push_back(server.address);
    for (const Address& address : addresses) {
      CAPTURE(address.text());
      RespClient& client = w.connect(address);
      CHECK(w.pipeline(client, {{"MULTI"}, {"FLUSHDB"}, {"RPUSH", "ids", "1", "2"}, {"DBSIZE"}, {"EXEC"}})
                .back() == "*3\r\n+OK\r\n:2\r\n:1\r\n");
      const std::string script = "for i = 1, 2 do redis.call('SET', 'weight:' .. i, 9 - i) end return 7";
      CHECK(w.pipeline(client, {{"EVAL", script, "2", w.here, w.there}, {"GET", "weight:2"}}) ==
            Words{":7\r\n", bulk_of("7")});
      CHECK(w.ask(client, {"SORT", "ids", "BY", "weight:*", "STORE", "sorted"}) == ":2\r\n");
      CHECK(w.ask(client, {"EVAL_RO", "return redis.call('LINDEX', 'sorted', 0)", "0"}) == bulk_of("2"));
      CHECK(w.ask(client, {"DBSIZE"}) == ":4\r\n");
      // It could not clear the other shard.
      CHECK(w.ask(client, {"EVAL", "return redis.call('FLUSHALL')", "0"})
                .starts_with("-ERR This Redis command"));
    }
    CHECK(w.sim.violations().empty());
  }
}

TEST_CASE("one shard: a client that waits on several keys is served right behind the push") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    GatheredWorld w(replicas);
    RespClient& waiter = w.connect();
    w.send(waiter, {"BLPOP", w.here, w.there, "0"});
    w.sim.run_for(milliseconds(50));
    CHECK(w.pipeline(w.connect(), {{"RPUSH", w.there, "job"}, {"LLEN", w.there}}) ==
          Words{":1\r\n", ":0\r\n"});
    CHECK(w.await_reply(waiter, 0) == popped_pair(w.there, "job"));
  }
}

TEST_CASE("one shard: clients that wait on several keys keep their places when the slots are spread") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    GatheredWorld w(replicas);
    RespClient& producer = w.connect();
    REQUIRE(w.ask(producer, {"XGROUP", "CREATE", "{" + w.here + "}s", "g", "$", "MKSTREAM"}) == "+OK\r\n");
    REQUIRE(w.ask(producer, {"XGROUP", "CREATE", "{" + w.there + "}s", "g", "$", "MKSTREAM"}) == "+OK\r\n");
    const std::vector<Words> waits{{"BLPOP", w.here, w.there, "0"},
                                   {"BLPOP", w.there, "0"},
                                   {"BLMOVE", w.there, "{" + w.here + "}done", "LEFT", "LEFT", "0"},
                                   {"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS",
                                    "{" + w.here + "}s", "{" + w.there + "}s", ">", ">"},
                                   {"BLPOP", "{" + w.here + "}never", "{" + w.there + "}never", "4"}};
    std::vector<RespClient*> waiters;
    for (const Words& wait : waits) {
      w.send(*waiters.emplace_back(&w.connect()), wait);
      w.sim.run_for(milliseconds(50));
    }
    w.place(false);
    w.await_move();
    for (const char* job : {"a", "b", "c"}) {
      REQUIRE(w.ask(producer, {"RPUSH", w.there, job}) == ":1\r\n");
      w.sim.run_for(milliseconds(50));
    }
    CHECK(w.await_reply(*waiters[0], 0) == popped_pair(w.there, "a"));
    CHECK(w.await_reply(*waiters[1], 0) == popped_pair(w.there, "b"));
    CHECK(w.await_reply(*waiters[2], 0) == bulk_of("c"));
    REQUIRE(w.ask(producer, {"XADD", "{" + w.there + "}s", "5-5", "f", "v"}) == bulk_of("5-5"));
    CHECK(w.await_reply(*waiters[3], 0).contains("5-5"));
    CHECK(w.await_reply(*waiters[4], 0) == "*-1\r\n");
  }
}

TEST_CASE("one shard: a command whose reply is lost while the slots are spread takes effect once") {
  GatheredWorld w(3);
  RespClient& other = w.connect(w.second_proxy());
  const std::string large(1000, 'x');  // A reply of this size moves only with its own slot.
  REQUIRE(w.ask(other, {"RPUSH", w.there, large, "second"}) == ":2\r\n");
  RespClient& client = w.connect();
  REQUIRE(w.ask(client, {"EXISTS", w.here}) == ":0\r\n");
  w.hold_back_replies();
  Words command;
  std::string reply = bulk_of(large);
  SUBCASE("a move") {
    command = {"LMOVE", w.there, w.here, "LEFT", "LEFT"};
  }
  SUBCASE("a script") {
    command = {"EVAL", "return redis.call('LPOP', KEYS[2])", "2", w.here, w.there};
  }
  SUBCASE("a blocking move") {
    command = {"BLMOVE", w.there, w.here, "LEFT", "LEFT", "0"};
  }
  SUBCASE("a blocking pop") {
    command = {"BLPOP", w.here, w.there, "0"};
    reply = popped_pair(w.there, large);
  }
  w.send(client, command);
  w.sim.run_for(milliseconds(20));
  REQUIRE(w.ask(other, {"LLEN", w.there}) == ":1\r\n");
  w.spread_behind_first_proxy();
  CHECK(w.await_reply(client, 1) == reply);
  w.sim.run_for(seconds(1));
  CHECK(w.ask(other, {"LRANGE", w.there, "0", "-1"}) == "*1\r\n" + bulk_of("second"));
}

TEST_CASE("one shard: pipelines on keys of several slots go on without an error while slots come and go") {
  for (const std::uint32_t replicas : {0U, 3U}) {
    GatheredWorld w(replicas);
    RespClient& client = w.connect();
    const std::string count = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";
    const std::string set = "{" + w.here + "}set";
    const std::string other_set = "{" + w.there + "}set";
    int done = 0;
    for (int edit = 0; edit < 6; ++edit) {
      w.place(edit % 2 == 1);
      for (int round = 0; round < 5000 && !w.has_moved(); ++round) {
        const std::string member = std::to_string(done);
        done += 2;
        const Words replies = w.pipeline(client, {{"EVAL", count, "2", w.here, w.there},
                                                  {"GET", w.there},
                                                  {"SADD", set, member},
                                                  {"SINTER", set, other_set},
                                                  {"SMOVE", set, other_set, member},
                                                  {"MULTI"},
                                                  {"INCR", w.there},
                                                  {"INCR", w.here},
                                                  {"EXEC"}});
        REQUIRE(replies == Words{fmt::format(":{}\r\n", done - 1), bulk_of(std::to_string(done - 1)),
                                 ":1\r\n", "*0\r\n", ":1\r\n", "+OK\r\n", "+QUEUED\r\n", "+QUEUED\r\n",
                                 fmt::format("*2\r\n:{0}\r\n:{0}\r\n", done)});
      }
      REQUIRE(w.has_moved());
    }
    CHECK(w.sim.violations().empty());
  }
}

}  // namespace
}  // namespace ringhold::sim
