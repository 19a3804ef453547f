// Bugs in how a cluster begins with shards that were founded by hand, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cases/founding_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE(
    "regression: an empty server that is listed first founds no second shard beside the one with the keys") {
  ByHand w;
  w.bootstrap(1);
  const Id128 shard = w.server(1).program->shard_id();
  RespClient& before = w.connect(w.server(1).address);
  REQUIRE(w.ask(before, {"SET", "key", "value"}) == "+OK\r\n");
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  CHECK(w.topology()->shards.front().id == shard);
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.ask(w.connect(), {"GET", "key"}) == "$5\r\nvalue\r\n");
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a new shard takes no write while its founder is the only voter") {
  ByHand w;
  w.start(0, {});
  w.start(1, {});
  w.start_proxy();
  REQUIRE(w.sim.run_until([&] { return w.leads(0); }, seconds(5)));
  w.cluster.crash(w.server(1), CrashMode::kReset);
  REQUIRE(w.sim.run_until([&] { return w.server(0).program->topology() != nullptr; }, seconds(5)));
  SUBCASE("at once") {}
  SUBCASE("after a restart") {
    w.cluster.crash(w.server(0), CrashMode::kReset);
    w.start(0, {});
    REQUIRE(w.sim.run_until([&] { return w.leads(0); }, seconds(5)));
  }
  RespClient& client = w.connect();
  CHECK(w.ask(client, {"SET", "key", "early"}).starts_with("-CLUSTERDOWN this shard is new"));
  CHECK(w.ask(client, {"GET", "key"}) == "$-1\r\n");
  w.start(1, {});
  REQUIRE(w.is_complete_within(seconds(10)));
  CHECK(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
}

TEST_CASE("regression: a write to a new shard waits for the other replicas") {
  ByHand w;
  w.start(0, {});
  w.start(1, {});
  w.start_proxy();
  CHECK(w.ask(w.connect(), {"SET", "key", "value"}) == "+OK\r\n");
  CHECK(w.server(0).program->replica().core->membership().voters() == 2);
}

TEST_CASE("regression: a cluster is founded by the leader of its first shard, wherever that is listed") {
  ByHand w;
  w.bootstrap(1);
  w.start(0, {.join = w.server(1).address.text()});
  REQUIRE(w.is_complete_within(seconds(10)));
  REQUIRE(w.leads(1));
  w.start_proxy();
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a shard that was founded by hand is not founded again when it comes to a cluster") {
  ByHand w(2);
  const ShardSpec second = w.listed.back();
  w.begin_without_second();
  w.bootstrap(3);
  const Id128 shard = w.server(3).program->shard_id();
  w.start(2, {});
  w.listed.push_back(second);
  w.save();
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.topology()->shards.back().id == shard);
  CHECK(w.sim.violations().empty());
}

TEST_CASE(
    "regression: a replica that left one shard, and kept its directory, does not keep another from its "
    "founder") {
  ByHand w(2);
  ShardSpec second = {w.listed.back().name, 1, {w.server(2).address, w.server(1).address}};
  SUBCASE("it is listed last") {}
  SUBCASE("it is listed first") {
    std::swap(second.replicas.front(), second.replicas.back());
  }
  w.begin_without_second();
  const auto has_voters = [&w](std::size_t count) {
    return w.sim.run_until(
        [&w, count] {
          const raft::Core* core = w.server(0).program->replica().core;
          return core != nullptr && core->membership().voters() == count;
        },
        seconds(10));
  };
  REQUIRE(has_voters(2));
  w.listed.front().replicas.pop_back();
  w.save();
  REQUIRE(has_voters(1));
  w.start(2, {});
  w.listed.push_back(second);
  w.save();
  CHECK(w.sim.run_until([&] { return w.leads(2); }, seconds(10)));
}

TEST_CASE(
    "regression: a server that learns that it is misplaced does not lose the link on which it heard it") {
  ByHand w(2);
  const ShardSpec second = {w.listed.back().name, 1, {w.server(3).address}};
  w.begin_without_second();
  w.bootstrap(3);
  w.listed.push_back(second);
  w.save();
  RespClient& client = w.connect();
  for (int i = 0; i < 500; ++i) {
    REQUIRE(w.ask(client, {"CLUSTER", "STATUS"}).find("refused by the server") == std::string::npos);
    w.sim.run_for(milliseconds(1));
  }
  CHECK(w.agrees_within(seconds(5)));
}

TEST_CASE("regression: a server with another directory does not decide in the place of the shard that does") {
  ByHand w;
  const Address spare = w.listed.front().replicas.back();
  w.listed.front().replicas.pop_back();
  w.save();
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start(0, {.data_dir = "other", .bootstrap = true});
  w.sim.run_for(seconds(2));
  REQUIRE(w.leads(0));
  w.listed.front().replicas.push_back(spare);
  w.save();
  w.sim.run_for(seconds(5));
  CHECK(w.topology()->version.text() == "1.1");
}

TEST_CASE("regression: replicas of two shards are not made one") {
  ByHand w;
  w.bootstrap(0);
  w.bootstrap(1);
  w.start_proxy();
  w.sim.run_for(seconds(5));
  CHECK(w.topology() == nullptr);
  const std::string status = w.ask(w.connect(), {"CLUSTER", "STATUS"});
  INFO(status);
  CHECK(status.find("hold the data of different shards") != std::string::npos);
}

TEST_CASE("regression: a server that was started without its shard's log serves nothing from empty memory") {
  ByHand w;
  w.listed.front().replicas.pop_back();
  w.save();
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  RespClient& client = w.connect();
  REQUIRE(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start_as_cache(0);
  const auto says_why = [](const std::string& reply) {
    INFO(reply);
    CHECK(reply.find("--data-dir") != std::string::npos);
  };
  says_why(w.ask(client, {"SET", "key", "other"}));
  says_why(w.ask(client, {"GET", "key"}));
  says_why(w.ask(client, {"CLUSTER", "STATUS"}));
  RespClient& direct = w.connect(w.server(0).address);
  says_why(w.ask(direct, {"GET", "key"}));
  says_why(w.ask(direct, {"DBSIZE"}));
  says_why(w.ask(direct, {"READY"}));
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start(0, {});
  w.sim.run_for(seconds(3));
  CHECK(w.ask(client, {"GET", "key"}) == "$5\r\nvalue\r\n");
}

TEST_CASE("regression: a cluster is founded once a replica that kept no log was started with one") {
  ByHand w;
  w.start(0, {});
  w.start_as_cache(1);
  w.start_proxy();
  w.sim.run_for(seconds(2));
  REQUIRE(w.ask(w.connect(), {"CLUSTER", "STATUS"}).find("start it with --data-dir") != std::string::npos);
  w.cluster.crash(w.server(1), CrashMode::kReset);
  w.start(1, {});
  CHECK(w.agrees_within(seconds(5)));
}

TEST_CASE("regression: a first file that does not list the leader of its shard hears who that is") {
  ByHand w;
  w.bootstrap(1);
  w.start(0, {.join = w.server(1).address.text()});
  REQUIRE(w.is_complete_within(seconds(10)));
  w.listed.front().replicas.pop_back();
  w.save();
  w.start_proxy();
  w.sim.run_for(seconds(2));
  const std::string status = w.ask(w.connect(), {"CLUSTER", "STATUS"});
  INFO(status);
  CHECK(status.find("shard is " + w.server(1).address.text()) != std::string::npos);
}

TEST_CASE("regression: a shard whose servers come when no proxy is left is founded all the same") {
  ByHand w(2);
  const std::vector<ShardSpec> both = w.listed;
  w.begin_without_second();
  w.listed = both;
  w.save();
  const auto lists_second = [&w] { return w.topology()->shards.size() == 2; };
  REQUIRE(w.sim.run_until(lists_second, seconds(5)));
  w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
  w.start(2, {});
  w.start(3, {});
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a command on several slots that came before the topology takes effect once") {
  ByHand w(1, 3);
  w.bootstrap(0);
  for (const std::size_t i : {1U, 2U}) w.start(i, {.join = w.server(0).address.text()});
  w.sim.run_for(seconds(5));
  const std::vector<std::vector<std::string>> commands = {
      {"EVAL", "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])", "2", "x", "y"},
      {"SMOVE", "from", "to", "member"}};
  std::vector<RespClient*> clients;
  const auto send_to_follower = [&] {
    for (const auto& command : commands) {
      clients.push_back(&w.connect(w.server(2).address));
      w.send(*clients.back(), command);
    }
    w.sim.run_for(milliseconds(10));
    REQUIRE(w.server(2).program->topology() == nullptr);
  };
  const auto found_cluster = [&] {
    w.start_proxy();
    REQUIRE(w.sim.run_until([&] { return w.server(0).program->topology() != nullptr; }, seconds(1)));
  };
  REQUIRE(w.ask(w.connect(w.server(2).address), {"SET", "x", "1"}) == "+OK\r\n");
  REQUIRE(w.ask(w.connect(w.server(2).address), {"SADD", "from", "member"}) == ":1\r\n");
  SUBCASE("the shard joins a cluster while the command travels to its leader") {
    w.sim.fabric().stall(*w.server(2).process, *w.server(0).process);
    send_to_follower();
    found_cluster();
    w.sim.fabric().unstall_all();
  }
  SUBCASE("the replica has restarted, and has not applied its log yet") {
    found_cluster();
    REQUIRE(w.agrees_within(seconds(5)));
    w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
    for (SimServer& server : w.cluster.servers()) w.cluster.crash(server, CrashMode::kReset);
    w.start(2, {});
    w.sim.run_for(milliseconds(200));
    send_to_follower();
    w.start(0, {});
  }
  w.sim.run_for(seconds(3));
  for (const RespClient* client : clients) {
    REQUIRE(client->replies.size() == 1);
    CHECK(client->replies.front() == ":1\r\n");
  }
  CHECK(w.ask(*clients.front(), {"MGET", "x", "y"}) == "*2\r\n$1\r\n2\r\n$1\r\n1\r\n");
  CHECK(w.ask(*clients.front(), {"SMEMBERS", "to"}) == "*1\r\n$6\r\nmember\r\n");
}

TEST_CASE("regression: a command on all keys that was queued before a second shard came covers both") {
  ByHand w(2, 1);
  const std::vector<ShardSpec> both = w.listed;
  w.begin_without_second();
  std::string command;
  SUBCASE("a write") {
    command = "FLUSHDB";
  }
  SUBCASE("a read") {
    command = "DBSIZE";
  }
  RespClient& direct = w.connect(w.server(0).address);
  RespClient& proxied = w.connect();
  REQUIRE(w.ask_all(direct, {{"SET", "x", "1"}, {"MULTI"}, {"INCR", "x"}, {command}}) == "+QUEUED\r\n");
  REQUIRE(w.ask_all(proxied, {{"MULTI"}, {"INCR", "x"}, {"INCR", "y"}, {command}}) == "+QUEUED\r\n");
  w.list(both);
  REQUIRE_FALSE(w.topology()->has_one_owner());
  const bool flushes = command == "FLUSHDB";
  CHECK(w.ask(proxied, {"EXEC"}) == (flushes ? "*3\r\n:2\r\n:1\r\n+OK\r\n" : "*3\r\n:2\r\n:1\r\n:2\r\n"));
  CHECK(w.ask(direct, {"EXEC"}) == (flushes ? "*2\r\n:1\r\n+OK\r\n" : "*2\r\n:3\r\n:2\r\n"));
  CHECK(w.ask(direct, {"EXISTS", "x", "y"}) == (flushes ? ":0\r\n" : ":2\r\n"));
}

}  // namespace
}  // namespace ringhold::sim
