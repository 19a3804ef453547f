// Clients that wait for an element while connections break and keys expire.
#include <doctest/doctest.h>

#include "tests/sim/cases/moving_fixture.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {
namespace {

struct WaitAndPush {
  Words wait;
  Words push;
};

TEST_CASE("waiting: an element that is being committed when the connection breaks reaches its client") {
  const std::vector<WaitAndPush> cases = {
      {{"BLPOP", "{q}", "2"}, {"RPUSH", "{q}", "job"}},
      {{"BLMOVE", "{q}", "{q}2", "LEFT", "LEFT", "2"}, {"RPUSH", "{q}", "job"}},
      {{"BLMPOP", "2", "2", "{q}3", "{q}", "LEFT"}, {"RPUSH", "{q}", "job"}},
      {{"BZPOPMIN", "{q}", "0.1"}, {"ZADD", "{q}", "1", "job"}},  // its time ends before the commit
      {{"XREADGROUP", "GROUP", "g", "c", "BLOCK", "2000", "STREAMS", "s", ">"},
       {"XADD", "s", "*", "job", "1"}}};
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .spares = 0, .proxies = 2});
  REQUIRE(is_complete_within(w, seconds(5)));
  SimProcess& leader = *w.server(0).process;
  RespClient& worker = w.connect();
  RespClient& producer = w.connect(w.cluster.proxies()[1].address);
  REQUIRE(w.ask(producer, {"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"}) == "+OK\r\n");
  for (const WaitAndPush& one : cases) {
    CAPTURE(one.wait.front());
    w.sim.run_for(seconds(2));
    worker.replies.clear();
    w.send(worker, one.wait);
    w.sim.run_for(milliseconds(50));
    leader.files().faults().slow = milliseconds(450);
    w.send(producer, one.push);
    w.sim.run_for(milliseconds(5));
    w.sim.fabric().cut(leader, w.proxy(0), 100);
    w.sim.run_for(milliseconds(200));
    leader.files().faults() = {};
    REQUIRE(w.sim.run_until([&] { return !worker.replies.empty(); }, seconds(5)));
    CHECK_MESSAGE(worker.replies.front().find("job") != std::string::npos, worker.replies.front());
  }
}

TEST_CASE("waiting: a command that its shard has never answered does not end with nil") {
  RouterWorld w;
  const auto client = w.new_client();
  w.submit(*client, {"BLPOP", "q", "1"}, 1);
  w.pass(milliseconds(5));
  REQUIRE(w.shard().commands.size() == 1);
  w.on_router([&] { client->end_wait(1); });
  w.pass(limits::kFirstLookTime);  // a shard is silent for this long if the slot is locked
  CHECK(!w.replies.text.contains(1));
  w.pass(milliseconds(500));
  CHECK(w.replies.text[1].starts_with("-UNCERTAIN "));
}

TEST_CASE("waiting: a consumer is told when its stream expires") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    MovingWorld w(replicas);
    CHECK(w.ask_all(w.connect(), {{"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"},
                                  {"PEXPIRE", "s", "300"},
                                  {"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"}}) ==
          "-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option\r\n");
  }
}

TEST_CASE("waiting: XREAD BLOCK at a leader does not overtake its client's write") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  RespClient& client = w.connect(w.server(0).address);
  REQUIRE(w.ask(client, {"XADD", "s", "1-0", "f", "v"}) == bulk_of("1-0"));
  w.server(0).process->files().faults().slow = milliseconds(50);
  CHECK(w.ask_all(client, {{"DEL", "s"}, {"XREAD", "BLOCK", "200", "STREAMS", "s", "0"}}) == "*-1\r\n");
}

TEST_CASE("waiting: a client that names many streams, one of them twice, reads each from its own ID") {
  constexpr int kStreams = 2000;
  ClusterWorld w(1);
  RespClient& reader = w.connect();
  RespClient& writer = w.connect();
  Words read = {"XREAD", "BLOCK", "0", "STREAMS", "{s}0"};
  for (int i = 0; i < kStreams; ++i) read.push_back(fmt::format("{{s}}{}", i));
  read.emplace_back("9-0");
  for (int i = 0; i < kStreams; ++i) read.emplace_back(i == 7 ? "1-0" : "9-0");
  w.send(reader, read);
  w.sim.run_for(milliseconds(50));
  REQUIRE(w.ask(writer, {"XADD", "{s}8", "5-0", "f", "early"}) == bulk_of("5-0"));
  REQUIRE(w.ask(writer, {"XADD", "{s}7", "5-0", "f", "wanted"}) == bulk_of("5-0"));
  REQUIRE(w.sim.run_until([&] { return !reader.replies.empty(); }, seconds(1)));
  CHECK(reader.replies.front().starts_with("*1\r\n*2\r\n" + bulk_of("{s}7")));
}

}  // namespace
}  // namespace ringhold::sim
