// Clients that connect to the data servers themselves, whichever it is.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/resp/reply_parser.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

SimServer* leader_in(ClusterWorld& w, const std::string& shard) {
  for (SimServer& server : w.cluster.servers()) {
    const auto view = server.program ? server.program->replica() : DataServer::ReplicaView{};
    if (server.shard == shard && view.core != nullptr && view.core->is_leader()) return &server;
  }
  return nullptr;
}

// --- without a topology ---

// d0 has founded the shard, and d1 and d2 were started with --join.
struct NoTopology : ClusterWorld {
  NoTopology() : ClusterWorld(Plan{.servers = 1, .replicas = 3, .spares = 0, .proxies = 0}) {
    for (std::size_t i = 0; i < 3; ++i) {
      if (i > 0) server(i).join = server(0).address.text();
      cluster.start(server(i));
      sim.run_for(milliseconds(5));
    }
    REQUIRE(sim.run_until([this] { return cluster.incomplete_shard(listed).empty(); }, seconds(10)));
  }
  SimServer& follower() { return server(leader_in(*this, "s0") == &server(1) ? 2 : 1); }
};

TEST_CASE("a follower without a topology serves reads and writes, over keys of all slots") {
  NoTopology w;
  RespClient& client = w.connect(w.follower().address);
  CHECK(w.ask(client, {"SET", "a", "1"}) == "+OK\r\n");
  CHECK(w.ask(client, {"GET", "a"}) == "$1\r\n1\r\n");
  CHECK(w.ask(client, {"MSET", "b", "2", "c", "3"}) == "+OK\r\n");
  CHECK(w.ask(client, {"MGET", "a", "b", "c"}) == "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
  CHECK(w.ask(client, {"RENAME", "a", "d"}) == "+OK\r\n");
  CHECK(w.ask_all(client, {{"SADD", "e", "x"}, {"SADD", "f", "y"}, {"SUNIONSTORE", "g", "e", "f"}}) ==
        ":2\r\n");
  // What concerns all keys comes behind the client's writes, too.
  CHECK(w.ask_all(client, {{"SET", "h", "4"}, {"DBSIZE"}}) == ":7\r\n");
  CHECK(w.ask_all(client, {{"DEL", "b", "c", "d", "e", "f", "g"}, {"KEYS", "*"}}) == "*1\r\n$1\r\nh\r\n");
  CHECK(w.ask(client, {"SCAN", "0"}) == "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nh\r\n");
  CHECK(w.ask(client, {"RANDOMKEY"}) == "$1\r\nh\r\n");
  CHECK(w.ask_all(client, {{"FLUSHALL"}, {"DBSIZE"}}) == ":0\r\n");
  CHECK(w.sim.violations().empty());
}

TEST_CASE("a follower without a topology serves on when its leader dies, and writes take effect once") {
  NoTopology w;
  SimServer& leader = *leader_in(w, "s0");
  RespClient& client = w.connect(w.follower().address);
  REQUIRE(w.ask(client, {"INCR", "n"}) == ":1\r\n");
  // Some are on their way when it dies.
  w.sim.run_on(*w.loops.back(), [&] {
    for (int i = 0; i < 50; ++i) client.send({"INCR", "n"});
  });
  w.sim.run_for(milliseconds(1));
  w.cluster.crash(leader, CrashMode::kReset);
  REQUIRE(w.sim.run_until([&] { return client.replies.size() == 51; }, seconds(5)));
  for (std::size_t i = 0; i < 51; ++i) CHECK(client.replies[i] == fmt::format(":{}\r\n", i + 1));
  CHECK(w.ask(client, {"GET", "n"}) == "$2\r\n51\r\n");
}

TEST_CASE("a stamped write to a follower without a topology takes effect once") {
  NoTopology w;
  RespClient& client = w.connect(w.follower().address);
  const UnixMs deadline = w.loops.back()->world().clock.wall_ms() + 60'000;
  const std::vector<std::string> stamp = {"CLIENT", "STAMP", "7", "1", "1", std::to_string(deadline)};
  CHECK(w.ask_all(client, {stamp, {"INCR", "n"}}) == ":1\r\n");
  CHECK(w.ask_all(client, {stamp, {"INCR", "n"}}) == ":1\r\n");
  // To whoever it is sent.
  RespClient& other = w.connect(leader_in(w, "s0")->address);
  CHECK(w.ask_all(other, {stamp, {"INCR", "n"}}) == ":1\r\n");
  CHECK(w.ask(other, {"INCR", "n"}) == ":2\r\n");
}

TEST_CASE("a follower passes MEMBER TRANSFER on to its leader") {
  NoTopology w;
  const SimServer* leader = leader_in(w, "s0");
  SimServer& follower = w.follower();
  RespClient& client = w.connect(follower.address, Role::kAdmin);
  CHECK(w.ask(client, {"MEMBER", "TRANSFER", follower.address.text()}) == "+OK\r\n");
  CHECK(w.sim.run_until([&] { return leader_in(w, "s0") == &follower; }, seconds(2)));
  CHECK(leader != &follower);
}

TEST_CASE("a client that has asked for a cluster where there is none is served like any other") {
  NoTopology w;
  RespClient& client = w.connect(w.follower().address);
  CHECK(w.ask(client, {"CLUSTER", "SLOTS"}).starts_with("-ERR This instance has cluster support disabled"));
  CHECK(w.ask(client, {"SET", "a", "1"}) == "+OK\r\n");
}

// --- clients that know Redis Cluster ---

struct TwoShards : ClusterWorld {
  TwoShards() : ClusterWorld(Plan{.servers = 2, .replicas = 3, .spares = 0}) {
    REQUIRE(sim.run_until([this] { return cluster.incomplete_shard(listed).empty(); }, seconds(10)));
  }
  // Whom that server calls the master of a shard's slots.
  std::string master(RespClient& client, const std::string& shard) {
    const std::string reply = ask(client, {"CLUSTER", "SLOTS"});
    const auto slots = decode_reply(reply);
    REQUIRE(slots.ok());
    for (const ReplyValue& range : slots->elements) {
      const Slot slot{static_cast<std::uint16_t>(range.elements[0].integer)};
      const std::vector<ReplyValue>& node = range.elements[2].elements;
      if (topology()->owner(slot).name == shard) return fmt::format("{}:{}", node[0].text, node[1].integer);
    }
    return {};
  }
  std::string moved_to(RespClient& client, const std::string& key) {
    const std::string reply = ask(client, {"GET", key});
    REQUIRE(reply.starts_with("-MOVED "));
    return reply.substr(reply.rfind(' ') + 1, reply.size() - reply.rfind(' ') - 3);
  }
};

TEST_CASE(
    "CLUSTER SLOTS and -MOVED name the leaders, of one's own shard and of others, also after a failover") {
  TwoShards w;
  for (const std::string shard : {"s0", "s1"}) {
    CAPTURE(shard);
    SimServer& leader = *leader_in(w, shard);
    const std::string key = key_of(w, shard);
    std::vector<RespClient*> clients;
    for (SimServer& server : w.cluster.servers()) {
      if (&server == &leader) continue;
      clients.push_back(&w.connect(server.address));
      CHECK(w.master(*clients.back(), shard) == leader.address.text());
      CHECK(w.moved_to(*clients.back(), key) == leader.address.text());
    }
    w.cluster.crash(leader, CrashMode::kReset);
    w.sim.run_for(milliseconds(1000));
    const SimServer* next = leader_in(w, shard);
    REQUIRE(next != nullptr);
    for (RespClient* client : clients) {
      CHECK(w.master(*client, shard) == next->address.text());
      const std::string nodes = w.ask(*client, {"CLUSTER", "NODES"});
      const std::size_t dead = nodes.find(leader.address.text());
      CHECK(nodes.substr(dead, nodes.find('\n', dead) - dead).find("slave,fail ") != std::string::npos);
    }
    w.cluster.start(leader);
    w.sim.run_for(seconds(1));
  }
  CHECK(w.sim.violations().empty());
}

TEST_CASE("who asks for the leaders right after one has died is told the next one") {
  TwoShards w;
  SimServer& leader = *leader_in(w, "s1");
  RespClient& client = w.connect(leader_in(w, "s0")->address);
  REQUIRE(w.master(client, "s1") == leader.address.text());
  w.cluster.crash(leader, CrashMode::kReset);
  w.sim.run_for(milliseconds(5));
  const std::string told = w.master(client, "s1");
  REQUIRE(leader_in(w, "s1") != nullptr);
  CHECK(told == leader_in(w, "s1")->address.text());
}

TEST_CASE("a shard without a majority keeps nobody from hearing of the others") {
  TwoShards w;
  SimServer& leader = *leader_in(w, "s1");
  SimServer* left = nullptr;
  RespClient& client = w.connect(leader_in(w, "s0")->address);
  REQUIRE(w.master(client, "s1") == leader.address.text());
  for (SimServer& server : w.cluster.servers()) {
    if (server.shard != "s1") continue;
    if (&server != &leader && left == nullptr) {
      left = &server;
    } else {
      w.cluster.crash(server, CrashMode::kReset);
    }
  }
  const MonoTime asked = w.sim.now();
  CHECK(w.master(client, "s1") == left->address.text());
  CHECK(w.sim.now() - asked < seconds(1));
  const MonoTime again = w.sim.now();
  CHECK(w.master(client, "s0") == leader_in(w, "s0")->address.text());
  CHECK(w.sim.now() - again < milliseconds(50));
}

TEST_CASE("HELLO, ROLE and INFO say who leads") {
  TwoShards w;
  const SimServer& leader = *leader_in(w, "s0");
  for (SimServer& server : w.cluster.servers()) {
    if (server.shard != "s0") continue;
    const bool leads = &server == &leader;
    RespClient& client = w.connect(server.address);
    CHECK(w.ask(client, {"HELLO"}).find(leads ? "$6\r\nmaster\r\n" : "$7\r\nreplica\r\n") !=
          std::string::npos);
    const std::string role = w.ask(client, {"ROLE"});
    CHECK(role.starts_with(leads ? "*3\r\n$6\r\nmaster\r\n"
                                 : fmt::format("*5\r\n$5\r\nslave\r\n${}\r\n{}\r\n:{}\r\n",
                                               leader.address.host.size(), leader.address.host,
                                               leader.address.port)));
    const std::string info = w.ask(client, {"INFO", "replication"});
    CHECK(info.find(leads ? "connected_slaves:2\r\n" : "master_host:" + leader.address.host) !=
          std::string::npos);
  }
}

}  // namespace
}  // namespace ringhold::sim
