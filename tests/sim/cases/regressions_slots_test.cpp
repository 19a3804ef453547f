// Edits of servers.json by which slots move, with their keys.
#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

constexpr int kKeysOfAll = 60;

std::string key(int i) {
  return fmt::format("key{}", i);
}

// Those of the first `count` keys that are missing.
std::string missing_keys(ClusterWorld& w, int count) {
  RespClient& client = w.connect();
  std::string missing;
  for (int i = 0; i < count; ++i) {
    const std::string reply = w.ask(client, {"GET", key(i)});
    if (reply != "$1\r\nv\r\n") missing += key(i) + ": " + reply + " ";
  }
  return missing;
}

// One command after the other, as fast as they are answered.
std::vector<std::vector<std::string>> writes() {
  std::vector<std::vector<std::string>> commands;
  commands.reserve(kKeysOfAll);
  for (int i = 0; i < kKeysOfAll; ++i) commands.push_back({"SET", key(i), "v"});
  return commands;
}

// Their handshakes would come just when commands wait for the authority.
TEST_CASE("regression: the followers of a shard that hands over slots do not call the authority") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  REQUIRE(w.ask_all(w.connect(), writes()) == "+OK\r\n");
  w.sim.run_for(seconds(1));
  std::set<std::string> callers;
  w.sim.fabric().on_peer_output = [&](const SimProcess& to, std::string_view /*bytes*/) {
    const SimLoop* from = w.sim.current_loop();
    for (const SimServer& server : w.cluster.servers()) {
      const bool is_sender = from != nullptr && server.process == &from->process();
      if (is_sender && server.shard == "s1" && &to == w.server(0).process) callers.insert(server.name);
    }
  };
  w.listed.front().weight = 5;
  w.save();
  w.sim.run_for(seconds(3));
  w.sim.fabric().on_peer_output = nullptr;
  REQUIRE(w.topology()->slots_of("s1") < kSlotCount / 4);
  CHECK(callers == std::set{leader_of(w, "s1").name});
}

TEST_CASE("regression: an edit that takes slots does not lose the first writes") {
  for (int half_ms = 0; half_ms < 16; half_ms += 3) {
    CAPTURE(half_ms);
    ClusterWorld w(
        Plan{.seed = static_cast<std::uint64_t>(half_ms), .servers = 2, .replicas = 1, .spares = 0});
    REQUIRE(is_complete_within(w, seconds(5)));
    w.sim.run_for(milliseconds(700));
    w.sim.after(std::chrono::microseconds(500 * half_ms), [&w] {
      w.listed.front().weight = 5;
      w.save();
    });
    REQUIRE(w.ask_all(w.connect(), writes()) == "+OK\r\n");
    w.sim.run_for(seconds(3));
    CHECK(missing_keys(w, kKeysOfAll) == "");
    CHECK(w.topology()->slots_to_move() == 0);
    CHECK(w.sim.violations().empty());
  }
}

// A leader that has just come back does not know yet what its log holds.
TEST_CASE("regression: an edit that takes slots from a shard that comes back does not lose its keys") {
  ClusterWorld w(Plan{.servers = 3, .replicas = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  std::vector<std::string> mset = {"MSET"};
  for (int i = 0; i < kKeysOfAll; ++i) mset.insert(mset.end(), {key(i), "v"});
  REQUIRE(w.ask(w.connect(), mset) == "+OK\r\n");
  w.sim.run_for(seconds(1));
  for (SimServer& server : w.cluster.servers()) w.cluster.crash(server, CrashMode::kReset);
  w.sim.run_for(milliseconds(300));
  w.listed.back().weight = 5;
  w.save();
  w.sim.run_for(milliseconds(300));
  for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
  w.sim.run_for(seconds(5));
  CHECK(missing_keys(w, kKeysOfAll) == "");
  CHECK(w.topology()->find_shard("s2")->weight == 5);
  CHECK(w.topology()->slots_to_move() == 0);
}

// The decision stands in the log of the shard that decides, which nobody can read, when the one that loses
// slots gets another leader.
TEST_CASE("regression: an edit that nobody can read yet takes no write along") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  w.sim.run_for(seconds(1));
  SimServer& authority = leader_of(w, "s0");
  std::vector<SimServer*> followers;
  for (SimServer& server : w.cluster.servers()) {
    if (server.shard == "s0" && &server != &authority) followers.push_back(&server);
  }
  for (const SimServer* follower : followers) follower->process->pause();
  w.listed.front().weight = 5;
  w.save();
  w.sim.run_for(milliseconds(300));  // the leader's log has it
  w.cluster.crash(authority, CrashMode::kReset);
  SimServer& loser = leader_of(w, "s1");
  w.cluster.crash(loser, CrashMode::kReset);
  REQUIRE(w.sim.run_until([&] { return w.cluster.is_led("s1"); }, seconds(5)));
  w.sim.run_for(milliseconds(300));
  // As many as s1 serves are written, if any are.
  std::vector<RespClient*> clients;
  std::vector<int> written;
  for (int i = 0; i < kKeysOfAll; ++i) {
    if (w.topology()->owner(slot_of(key(i))).name != "s1") continue;
    clients.push_back(&w.connect());
    written.push_back(i);
    w.send(*clients.back(), {"SET", key(i), "v"});
  }
  w.sim.run_for(milliseconds(500));
  w.cluster.start(authority);
  w.cluster.start(loser);
  // Of these two, only the one that has the decision can lead.
  followers.front()->process->resume();
  REQUIRE(w.sim.run_until([&] { return w.topology()->specs() == w.listed; }, seconds(10)));
  followers.back()->process->resume();
  w.sim.run_for(seconds(3));
  RespClient& reader = w.connect();
  std::string lost;
  for (std::size_t i = 0; i < clients.size(); ++i) {
    const bool is_acknowledged = !clients[i]->replies.empty() && clients[i]->replies.front() == "+OK\r\n";
    if (is_acknowledged && w.ask(reader, {"GET", key(written[i])}) != "$1\r\nv\r\n")
      lost += key(written[i]) + " ";
  }
  CHECK(lost == "");
}

TEST_CASE("regression: a shard serves its slots until the one that is to get them is there") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .shard_spares = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  REQUIRE(w.ask_all(w.connect(), writes()) == "+OK\r\n");
  w.listed.back().weight = 2;
  w.save();
  REQUIRE(w.agrees_within(seconds(10)));
  w.cluster.crash(leader_of(w, "s1"), CrashMode::kReset);
  w.listed.back().weight = 3;
  w.save();
  w.sim.run_for(seconds(2));
  CHECK(w.topology()->slots_to_move() > 0);
  RespClient& client = w.connect();
  for (int i = 0; i < kKeysOfAll; ++i) {
    if (w.topology()->owner(slot_of(key(i))).name != "s0") continue;
    CHECK(w.ask(client, {"GET", key(i)}) == "$1\r\nv\r\n");
  }
  w.cluster.start(w.server(1));
  REQUIRE(w.agrees_within(seconds(10)));
  w.sim.run_for(limits::kReconnectDelayMax);  // until the proxy's clients can reach it, too
  CHECK(missing_keys(w, kKeysOfAll) == "");
}

TEST_CASE("regression: slots whose new owner dies while it gets them are served again where they were") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .shard_spares = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  REQUIRE(w.ask_all(w.connect(), writes()) == "+OK\r\n");
  w.listed.back().weight = 2;
  w.save();
  REQUIRE(w.agrees_within(seconds(10)));
  SimServer& successor = leader_of(w, "s1");
  const SimServer& owner = leader_of(w, "s0");
  w.listed.back().weight = 9;
  w.save();
  REQUIRE(w.sim.run_until([&] { return owner.program->replica().is_handing_over; }, seconds(5)));
  w.cluster.crash(successor, CrashMode::kReset);
  w.sim.run_for(limits::kFencePatience + milliseconds(200));
  RespClient& client = w.connect();
  int served = 0;
  for (int i = 0; i < kKeysOfAll; ++i) {
    if (w.topology()->owner(slot_of(key(i))).name != "s0") continue;
    CHECK(w.ask(client, {"GET", key(i)}) == "$1\r\nv\r\n");
    ++served;
  }
  CHECK(served > 0);
  w.cluster.start(successor);
  REQUIRE(w.agrees_within(seconds(10)));
  CHECK(missing_keys(w, kKeysOfAll) == "");
}

TEST_CASE("regression: CLUSTER PAUSE gets an answer though the shard that decides dies before it gives one") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  w.sim.run_for(seconds(1));
  w.server(0).process->pause();
  RespClient& client = w.connect(Role::kAdmin);
  w.send(client, {"CLUSTER", "PAUSE"});
  w.sim.run_for(milliseconds(100));
  CHECK(client.replies.empty());
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.sim.run_for(seconds(1));
  REQUIRE(client.replies.size() == 1);
  CHECK(
      client.replies.front().starts_with("-ERR the connection to the authority was lost before it answered"));
}

TEST_CASE("regression: the shard that decides is taken out before the others have begun") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    // Caches have spares, shards with a log have spare shards.
    ClusterWorld w(Plan{.servers = 1,
                        .replicas = replicas,
                        .shard_spares = replicas,
                        .spares = 1 - replicas,
                        .moves_slots = true},
                   ClusterWorld::NothingRuns{});
    const ShardSpec later = w.listed.back();
    w.listed.pop_back();
    w.save();
    w.cluster.start(w.server(0));
    REQUIRE(w.cluster.start(w.cluster.proxies().front()));
    REQUIRE(w.agrees_within(seconds(5)));
    w.sim.run_for(seconds(1));
    REQUIRE(w.ask_all(w.connect(), writes()) == "+OK\r\n");
    w.listed.push_back(later);
    w.save();
    w.sim.run_for(seconds(7));
    w.listed.erase(w.listed.begin());
    w.save();
    w.sim.run_for(seconds(1));
    CHECK(missing_keys(w, kKeysOfAll) == "");
    w.cluster.start(w.server(1));
    CHECK(w.agrees_within(seconds(10)));
    CHECK(w.topology()->authority == later.name);
    CHECK(missing_keys(w, kKeysOfAll) == "");
  }
}

TEST_CASE("regression: FLUSHALL while slots move leaves no key, wherever it was") {
  for (int quarter_ms = 0; quarter_ms < 60; quarter_ms += 7) {
    CAPTURE(quarter_ms);
    ClusterWorld w(Plan{.servers = 2, .replicas = 1, .shard_spares = 1, .spares = 0});
    REQUIRE(is_complete_within(w, seconds(5)));
    w.sim.run_for(milliseconds(700));
    RespClient& client = w.connect();
    REQUIRE(w.ask_all(client, writes()) == "+OK\r\n");
    w.listed.back().weight = 4;
    w.save();
    REQUIRE(w.sim.run_until([&] { return w.topology()->slots_to_move() > 0; }, seconds(2)));
    w.sim.run_for(std::chrono::microseconds(250 * quarter_ms));
    REQUIRE(w.ask(client, {"FLUSHALL"}) == "+OK\r\n");
    REQUIRE(w.agrees_within(seconds(10)));
    CHECK(w.ask(client, {"DBSIZE"}) == ":0\r\n");
    CHECK(w.ask(client, {"EXISTS", key(0), key(1), key(2), key(3), key(4), key(5)}) == ":0\r\n");
  }
}

TEST_CASE("regression: a long list that gets pushes while it moves is sent once") {
  constexpr std::size_t kItems = 2000;
  constexpr std::size_t kItemBytes = 1000;
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  w.sim.run_for(milliseconds(700));
  RespClient& client = w.connect();
  const std::string list = key_of(w, w.server(1).shard);
  std::vector<std::string> fill(kItems + 2, std::string(kItemBytes, 'x'));
  fill[0] = "RPUSH";
  fill[1] = list;
  REQUIRE(w.ask(client, fill) == fmt::format(":{}\r\n", kItems));
  std::size_t sent = 0;
  w.sim.fabric().on_peer_output = [&](const SimProcess& to, std::string_view bytes) {
    if (&to == w.server(0).process) sent += bytes.size();
  };
  w.unlist(1);
  w.save();
  std::size_t items = kItems;
  for (int i = 0; i < 5000 && w.topology()->shards.size() > 1; ++i) {
    REQUIRE(w.ask(client, {"LPUSH", list, "job"}) == fmt::format(":{}\r\n", ++items));
    w.sim.run_for(milliseconds(2));
  }
  w.sim.fabric().on_peer_output = nullptr;
  REQUIRE(w.agrees_within(seconds(1)));
  CHECK(w.ask(client, {"LLEN", list}) == fmt::format(":{}\r\n", items));
  CHECK(sent > kItems * kItemBytes);
  CHECK(sent < kItems * kItemBytes * 3 / 2);
}

// As an earlier release has founded it from a file that listed one server twice: the second shard exists in
// the topology only.
void pretend_twins(ClusterWorld& w, const Address& alias) {
  Topology topology = *w.topology();
  ++topology.version.epoch.value;
  Shard& second = topology.shards.back();
  second.id.bytes[0] ^= 1U;
  second.founder = topology.shards.front().founder;
  second.replicas = {alias};
  RespClient& peer = w.connect(w.server(0).address, Role::kNode, Protocol::kPeer);
  w.sim.run_for(milliseconds(50));
  const std::string encoded = encode_topology(topology);
  w.sim.run_on(*w.loops.back(), [&] {
    write_message(peer.stream->output(), HelloMessage{1, 1, "test", topology.cluster, topology.version});
    write_message(peer.stream->output(), TopologyMessage{topology.cluster, topology.version, encoded});
    peer.stream->flush();
  });
  REQUIRE(w.sim.run_until([&] { return w.topology()->version == topology.version; }, seconds(2)));
  w.listed.back().replicas = {alias};
}

TEST_CASE("regression: a shard that was listed at another one's server can be taken out, or get its own") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .shard_spares = 1, .spares = 0},
                 ClusterWorld::NothingRuns{});
  const ShardSpec spare = w.listed.back();
  w.unlist(2);
  w.save();
  for (const std::size_t i : {0U, 2U, 1U}) w.cluster.start(w.server(i));
  REQUIRE(w.cluster.start(w.cluster.proxies().front()));
  REQUIRE(w.agrees_within(seconds(5)));
  REQUIRE(is_complete_within(w, seconds(5)));
  int of_s0 = 0;
  while (w.topology()->owner(slot_of(key(of_s0))).name != "s0") ++of_s0;
  REQUIRE(w.ask(w.connect(), {"SET", key(of_s0), "v"}) == "+OK\r\n");
  pretend_twins(w, {"10.0.1.99", 9501});
  w.save();  // the file that has led to this
  w.sim.run_for(milliseconds(500));
  SUBCASE("taken out") {
    w.listed.pop_back();
  }
  SUBCASE("a server of its own") {
    w.listed.back().replicas = spare.replicas;
  }
  w.save();
  CHECK(w.sim.run_until([&] { return w.topology()->specs() == w.listed; }, seconds(8)));
  w.sim.run_for(seconds(2));
  RespClient& client = w.connect();
  for (int i = 0; i < kKeysOfAll; ++i) CHECK(w.ask(client, {"SET", key(i), "v"}) == "+OK\r\n");
  CHECK(w.ask(client, {"GET", key(of_s0)}) == "$1\r\nv\r\n");
}

// A message that waits in a busy process looks like a clock that is ahead.
TEST_CASE("regression: a key that moves keeps its deadline to the millisecond") {
  for (int late_ms = 0; late_ms < 100; late_ms += 20) {
    CAPTURE(late_ms);
    ClusterWorld w(
        Plan{.seed = static_cast<std::uint64_t>(late_ms), .servers = 3, .replicas = 1, .spares = 0});
    REQUIRE(is_complete_within(w, seconds(5)));
    for (SimServer& server : w.cluster.servers()) server.process->set_wall_skew(0);
    w.sim.run_for(seconds(5));  // until log times have come down to the clocks
    const std::string deadline = "1999999999999";
    std::vector<std::vector<std::string>> commands;
    commands.reserve(commands.size() + kKeysOfAll);
    for (int i = 0; i < kKeysOfAll; ++i) commands.push_back({"SET", key(i), "v", "PXAT", deadline});
    REQUIRE(w.ask_all(w.connect(), commands) == "+OK\r\n");
    w.listed.back().weight = 5;
    w.save();
    w.sim.run_for(milliseconds(late_ms));
    for (int times = 0; times < 20; ++times) {
      leader_of(w, "s2").process->pause();
      w.sim.run_for(milliseconds(70));
      leader_of(w, "s2").process->resume();
      w.sim.run_for(milliseconds(45));
    }
    REQUIRE(w.sim.run_until([&] { return w.topology()->slots_to_move() == 0; }, seconds(5)));
    RespClient& client = w.connect();
    for (int i = 0; i < kKeysOfAll; ++i)
      CHECK(w.ask(client, {"PEXPIRETIME", key(i)}) == ":" + deadline + "\r\n");
  }
}

}  // namespace
}  // namespace ringhold::sim
