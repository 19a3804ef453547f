// Commands over several shards while slots move: each takes effect once, and in its place.
#include <doctest/doctest.h>

#include "tests/sim/cases/moving_fixture.h"

namespace ringhold::sim {
namespace {

constexpr int kSpreadKeys = 40;

// The command with keys of many slots, each followed by `value` if there is one.
Words on_spread_keys(const std::string& name, const std::string& value = "") {
  Words words = {name};
  for (int i = 0; i < kSpreadKeys; ++i) {
    words.push_back(fmt::format("k{}", i));
    if (!value.empty()) words.push_back(value);
  }
  return words;
}

std::string all_values_are(const std::string& value) {
  std::string reply = fmt::format("*{}\r\n", kSpreadKeys);
  for (int i = 0; i < kSpreadKeys; ++i) reply += bulk_of(value);
  return reply;
}

Words load_returning(int number) {
  return {"FUNCTION", "LOAD",
          fmt::format("#!lua name=f\nredis.register_function('f', function() return {} end)", number)};
}

TEST_CASE("all shards: a stamped MSET and DEL reach each key while slots move") {
  MovingWorld w(1);
  RespClient& client = w.connect();
  const UnixMs deadline = w.in_a_minute();
  int n = 0;
  w.while_moving(4, [&] {
    const std::string value = std::to_string(n += 2);
    REQUIRE(w.ask_all(client, {w.stamp(n, deadline), on_spread_keys("MSET", value)}) == "+OK\r\n");
    REQUIRE(w.ask(client, on_spread_keys("MGET")) == all_values_are(value));
    REQUIRE(w.ask_all(client, {w.stamp(n + 1, deadline), on_spread_keys("DEL")}) == ":40\r\n");
  });
  CHECK(n > 0);
}

TEST_CASE("all shards: a stamped command that is repeated after a move has the same reply and no effect") {
  MovingWorld w(1);
  RespClient& client = w.connect(Role::kAdmin);
  const UnixMs deadline = w.in_a_minute();
  const std::vector<std::pair<Words, std::string>> commands = {{on_spread_keys("MSET", "old"), "+OK\r\n"},
                                                               {on_spread_keys("UNLINK"), ":40\r\n"},
                                                               {load_returning(1), bulk_of("f")},
                                                               {{"FLUSHALL"}, "+OK\r\n"}};
  for (std::size_t round = 0; round < 3; ++round) {
    int sequence = 0;
    for (const auto& [command, reply] : commands)
      CHECK(w.ask_all(client, {w.stamp(++sequence, deadline), command}) == reply);
    if (round == 0) REQUIRE(w.ask(client, on_spread_keys("MSET", "new")) == "+OK\r\n");
    CHECK(w.ask(client, on_spread_keys("MGET")) == all_values_are("new"));
    if (round < 2) w.move(round);
  }
}

TEST_CASE("all shards: a stamped command that one shard has executed is completed after a move") {
  MovingWorld w(1);
  RespClient& client = w.connect();
  const UnixMs deadline = w.in_a_minute();
  REQUIRE(w.ask(client, on_spread_keys("MSET", "old")) == "+OK\r\n");
  Words kept = {"MSET"};
  for (const std::string& key : on_spread_keys("k0")) {
    if (w.topology()->owner(slot_of(key)).name == "s0") kept.insert(kept.end(), {key, "new"});
  }
  // At a data server it means that shard only.
  RespClient& direct = w.connect(w.server(0).address);
  REQUIRE(w.ask_all(direct, {w.stamp(1, deadline), {"FLUSHALL"}}) == "+OK\r\n");
  REQUIRE(w.ask(client, kept) == "+OK\r\n");
  const std::string left = w.ask(direct, {"DBSIZE"});
  w.move(1);
  CHECK(w.ask_all(client, {w.stamp(1, deadline), {"FLUSHALL"}}) == "+OK\r\n");
  CHECK(w.ask(client, {"DBSIZE"}) == left);
  CHECK(w.ask(client, {"GET", kept[1]}) == bulk_of("new"));
}

TEST_CASE("all shards: a flush keeps its place in a pipeline while slots move") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    MovingWorld w(replicas);
    RespClient& client = w.connect();
    w.while_moving(4, [&] {
      const Words replies =
          w.pipeline(client, {on_spread_keys("MSET", "v"), {"FLUSHALL"}, {"DBSIZE"}, {"SET", "k", "v"}});
      REQUIRE(replies == Words{"+OK\r\n", "+OK\r\n", ":0\r\n", "+OK\r\n"});
      REQUIRE(w.pipeline(client, {{"FLUSHDB"}, on_spread_keys("MSET", "v")}) == Words{"+OK\r\n", "+OK\r\n"});
      REQUIRE(w.ask(client, {"DBSIZE"}) == ":40\r\n");
    });
  }
}

TEST_CASE("all shards: a flush without locks that is sent again clears each slot once") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    MovingWorld w(replicas, 1, 0, kOldestPeerLevel);
    RespClient& client = w.connect();
    RespClient& other = w.connect(w.second_proxy());
    REQUIRE(w.ask(client, on_spread_keys("MSET", "old")) == "+OK\r\n");
    const std::string key = key_of(w, w.server(0).shard);
    REQUIRE(w.ask(client, {"SET", key, "old"}) == "+OK\r\n");
    // The part for the second shard arrives when that has given slots to the first.
    w.sim.fabric().stall(w.proxy(0), *w.server(1).process);
    client.replies.clear();
    w.send(client, {"FLUSHALL"});
    w.sim.run_for(milliseconds(20));
    REQUIRE(w.pipeline(other, {{"EXISTS", key}, {"SET", key, "new"}}) == Words{":0\r\n", "+OK\r\n"});
    w.weigh(0);
    REQUIRE(w.sim.run_until([&] { return w.has_moved(); }, milliseconds(1500)));
    w.sim.fabric().unstall_all();
    REQUIRE(w.sim.run_until([&] { return !client.replies.empty(); }, seconds(3)));
    CHECK(client.replies.front() == "+OK\r\n");
    CHECK(w.ask(other, {"KEYS", "*"}) == "*1\r\n" + bulk_of(key));
  }
}

TEST_CASE("all shards: KEYS finds a key that is renamed between two shards' answers") {
  MovingWorld w(1);
  RespClient& client = w.connect();
  RespClient& other = w.connect(w.second_proxy());
  const std::string from = key_of(w, w.server(1).shard);
  const std::string to = key_of(w, w.server(0).shard);
  REQUIRE(w.ask_all(client, {{"SET", from, "v"}, {"KEYS", "*"}}) == "*1\r\n" + bulk_of(from));
  w.sim.fabric().stall(w.proxy(0), *w.server(1).process);
  client.replies.clear();
  w.send(client, {"KEYS", "*"});
  w.sim.run_for(milliseconds(20));
  REQUIRE(w.ask(other, {"RENAME", from, to}) == "+OK\r\n");
  w.sim.fabric().unstall_all();
  REQUIRE(w.sim.run_until([&] { return !client.replies.empty(); }, seconds(3)));
  CHECK(client.replies.front() == "*1\r\n" + bulk_of(to));
}

TEST_CASE("all shards: a read sees no older values than an earlier read that is repeated") {
  ClusterWorld w(3, 2);
  RespClient& client = w.connect();
  RespClient& other = w.connect(w.cluster.proxies()[1].address);
  const std::string a = key_of(w, w.server(0).shard);
  const std::string b = key_of(w, w.server(1).shard);
  const std::string c = key_of(w, w.server(2).shard);
  w.ask_all(client, {{"SET", c, "c"}, {"MGET", a, b, c}});
  REQUIRE(w.ask(other, {"MSET", a, "old", b, "old"}) == "+OK\r\n");
  // The first read finds two changes, but has to wait for the third shard before it is repeated.
  w.sim.fabric().stall(w.proxy(0), *w.server(2).process);
  client.replies.clear();
  w.sim.run_on(*w.loops.front(), [&] {
    for (std::uint32_t i = 0; i <= limits::kOrderedPipelineDefault; ++i) client.send({"MGET", a, b, c});
  });
  w.sim.run_for(milliseconds(20));
  w.send(client, {"MGET", a, b});
  w.sim.run_for(milliseconds(20));
  REQUIRE(w.ask(other, {"MSET", a, "new", b, "new"}) == "+OK\r\n");
  w.sim.fabric().unstall_all();
  REQUIRE(w.sim.run_until([&] { return client.replies.size() == limits::kOrderedPipelineDefault + 2; },
                          seconds(3)));
  REQUIRE(client.replies.front().contains("new"));
  CHECK(client.replies.back() == "*2\r\n" + bulk_of("new") + bulk_of("new"));
}

TEST_CASE("all shards: an MSET stays whole while the link to a cache is being made again") {
  MovingWorld w(0);
  RespClient& client = w.connect();
  const std::string near = key_of(w, w.server(0).shard);
  const std::string far = key_of(w, w.server(1).shard);
  REQUIRE(w.ask(client, {"MSET", near, "old", far, "old"}) == "+OK\r\n");
  w.sim.fabric().cut(w.proxy(0), *w.server(1).process, 100);
  w.sim.run_for(milliseconds(2));
  w.sim.fabric().stall(w.proxy(0), *w.server(1).process);
  w.send(client, {"MSET", near, "new", far, "new"});
  w.sim.run_for(milliseconds(50));
  CHECK(w.ask(w.connect(w.second_proxy()), {"MGET", near, far}) ==
        "*2\r\n" + bulk_of("new") + bulk_of("new"));
}

TEST_CASE("all shards: a server whose shard was removed counts the keys of the last shard") {
  ClusterWorld w(2);
  RespClient& direct = w.connect(w.server(1).address);
  REQUIRE(w.ask(direct, {"SET", key_of(w, w.server(1).shard), "v"}) == "+OK\r\n");
  w.unlist(1);
  w.save();
  REQUIRE(w.agrees_within(seconds(10)));
  CHECK(w.ask(direct, {"DBSIZE"}) == ":1\r\n");
}

TEST_CASE("all shards: functions are loaded, called and deleted in order while slots move") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    MovingWorld w(replicas);
    RespClient& client = w.connect(Role::kAdmin);
    int n = 0;
    w.while_moving(4, [&] {
      const Words call = {"FCALL", "f", "1", fmt::format("k{}", ++n)};
      REQUIRE(w.pipeline(client, {load_returning(n), call, {"FUNCTION", "DELETE", "f"}, call}) ==
              Words{bulk_of("f"), fmt::format(":{}\r\n", n), "+OK\r\n", "-ERR Function not found\r\n"});
    });
    CHECK(w.ask(client, {"FUNCTION", "DELETE", "f"}) == "-ERR Library not found\r\n");
  }
}

TEST_CASE("all shards: at a data server, commands about scripts do not overtake writes") {
  MovingWorld w(1);
  RespClient& client = w.connect(w.server(0).address, Role::kAdmin);
  const std::string name = w.ask(client, {"SCRIPT", "LOAD", "return 7"}).substr(5, 40);
  CHECK(w.pipeline(client, {{"EVALSHA", name, "1", key_of(w, "s0")}, {"SCRIPT", "FLUSH"}}) ==
        Words{":7\r\n", "+OK\r\n"});
  CHECK(w.ask_all(client, {load_returning(1), {"FUNCTION", "LIST"}}).starts_with("*1\r\n"));
}

TEST_CASE("all shards: scripts go along with slots") {
  MovingWorld w(1);
  const std::string text = "#!lua flags=no-writes\nreturn 7";
  const std::string name =
      w.ask_all(w.connect(w.server(0).address), {{"ASKING"}, {"SCRIPT", "LOAD", text}}).substr(5, 40);
  RespClient& client = w.connect();
  const Words call = {"EVALSHA", name, "1", key_of(w, "s1")};
  REQUIRE(w.ask(client, call).starts_with("-NOSCRIPT"));
  w.move(1);
  CHECK(w.ask(client, call) == ":7\r\n");
}

}  // namespace
}  // namespace ringhold::sim
