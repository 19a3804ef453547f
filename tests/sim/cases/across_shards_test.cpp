// Commands on keys of two shards: with clocks that differ, and with replies that come one by one.
#include <doctest/doctest.h>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

struct TwoClocks : ClusterWorld {
  TwoClocks(std::uint32_t replicas, std::int64_t skew_ms)
      : ClusterWorld(Plan{.servers = 2, .replicas = replicas, .spares = 0}) {
    REQUIRE(ask(client, {"DEL", from, to}) == ":0\r\n");
    // Servers start with clocks that are up to this far ahead, and none is to be set back.
    constexpr std::int64_t kAheadMs = 200;
    server(0).process->set_wall_skew(kAheadMs + std::max<std::int64_t>(-skew_ms, 0));
    server(1).process->set_wall_skew(kAheadMs + std::max<std::int64_t>(skew_ms, 0));
    sim.run_for(seconds(3));
  }

  // The first integer in the reply.
  std::int64_t number(const std::vector<std::string>& command) {
    const std::string reply = "\n" + ask(client, command);
    REQUIRE_MESSAGE(reply.find("\n:") != std::string::npos, reply);
    return std::stoll(reply.substr(reply.find("\n:") + 2));
  }
  void expect_about(std::int64_t ms, const std::vector<std::string>& command) {
    const std::int64_t got = number(command);
    CHECK_MESSAGE(std::abs(got - ms) < 200, command[0], " ", command[1], ": ", got);
  }

  RespClient& client = connect();
  std::string from = key_of(*this, server(0).shard);
  std::string to = key_of(*this, server(1).shard);
};

void hand_on_times(TwoClocks& w) {
  const std::vector<std::vector<std::string>> ways = {
      {"RENAME", w.from, w.to},
      {"COPY", w.from, w.to},
      {"EVAL", "for i = 0, 2 do redis.call('RENAMENX', KEYS[2 - i % 2], KEYS[1 + i % 2]) end", "2", w.to,
       w.from}};
  for (const std::vector<std::string>& way : ways) {
    CAPTURE(way[0]);
    w.ask_all(w.client, {{"DEL", w.from, w.to}, {"SET", w.from, "v", "PX", "1500"}, way});
    w.expect_about(1500, {"PTTL", w.to});
    w.ask_all(w.client,
              {{"DEL", w.from, w.to}, {"HSETEX", w.from, "PX", "1500", "FIELDS", "1", "f", "v"}, way});
    w.expect_about(1500, {"HPTTL", w.to, "FIELDS", "1", "f"});
    w.ask_all(w.client, {{"DEL", w.from, w.to},
                         {"XADD", w.from, "1-1", "f", "v"},
                         {"XGROUP", "CREATE", w.from, "g", "0"},
                         {"XREADGROUP", "GROUP", "g", "c", "STREAMS", w.from, ">"}});
    w.sim.run_for(milliseconds(500));
    w.ask(w.client, way);
    w.expect_about(500, {"XPENDING", w.to, "g", "-", "+", "1"});
  }
  w.ask(w.client, {"MSETEX", "2", w.from, "v", w.to, "v", "PX", "1500"});
  for (const std::string& key : {w.from, w.to}) w.expect_about(1500, {"PTTL", key});
  w.ask(w.client, {"MSETEX", "2", w.from, "v", w.to, "v", "PXAT", "9000000000000"});
  for (const std::string& key : {w.from, w.to}) CHECK(w.number({"PEXPIRETIME", key}) == 9'000'000'000'000);
  w.ask(w.client, {"EVAL", "redis.call('EXPIREAT', KEYS[2], redis.call('TIME')[1] + 2)", "2", w.from, w.to});
  CHECK(w.number({"PTTL", w.to}) > 800);
}

TEST_CASE("across shards: a value keeps its times at a shard whose clock differs") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    for (const std::int64_t skew_ms : {2000, -2000, 400, 3'600'000}) {
      CAPTURE(replicas);
      CAPTURE(skew_ms);
      TwoClocks w(replicas, skew_ms);
      hand_on_times(w);
    }
  }
}

TEST_CASE("across shards: a date stays exact if the clocks agree, also when one shard is late") {
  TwoClocks w(1, 0);
  w.ask(w.client, {"SET", w.from, "v", "PXAT", "9000000000000"});
  w.server(1).process->pause();
  w.send(w.client, {"RENAME", w.from, w.to});
  w.sim.run_for(milliseconds(200));  // too short to count as silent, so its late answer is used
  w.server(1).process->resume();
  w.sim.run_for(milliseconds(300));
  CHECK(w.number({"PEXPIRETIME", w.to}) == 9'000'000'000'000);
}

TEST_CASE("across shards: a waiting XREAD gets a stream as often as it names it") {
  TwoClocks w(0, 0);
  RespClient& reader = w.connect();
  for (int i = 1; i <= 12; ++i) {
    const std::string last = i % 2 == 0 ? "$" : fmt::format("{}-1", i - 1);
    w.send(reader, {"XREAD", "BLOCK", "0", "STREAMS", w.from, w.to, w.from, w.from, "$", "$", last, "99-1"});
    w.sim.run_for(milliseconds(50));
    // So large that the shard's two replies do not arrive together.
    w.ask(w.client, {"XADD", w.from, fmt::format("{}-1", i), "f", std::string(400'000, 'v')});
    REQUIRE(w.sim.run_until([&] { return !reader.replies.empty(); }, milliseconds(500)));
    CHECK(std::exchange(reader.replies, {}).front().substr(0, 2) == "*2");
  }
}

}  // namespace
}  // namespace ringhold::sim
