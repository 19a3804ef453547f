// Transactions across shards that arrive together, in a whole cluster.
#include <doctest/doctest.h>

#include <set>

#include "dataserver/replica/slot_locks.h"
#include "dataserver/replica/transaction_limits.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::sim {
namespace {

struct GroupWorld : ClusterWorld {
  using Commands = std::vector<std::vector<std::string>>;
  static constexpr std::size_t kCrowd = 60;

  explicit GroupWorld(milliseconds disk_time) : ClusterWorld(Plan{.servers = 3, .replicas = 1, .spares = 0}) {
    REQUIRE(ask(other, {"DEL", a, b, c}) == ":0\r\n");
    for (RespClient*& client : crowd) client = &connect();
    sim.run_for(seconds(3));
    for (SimServer& one : cluster.servers()) one.process->files().faults().slow = disk_time;
  }

  static Commands count_both(const std::string& first, const std::string& second) {
    return {{"MULTI"}, {"INCR", first}, {"INCR", second}, {"EXEC"}};
  }
  void send_from_all(const Commands& commands) {
    sent += commands.size();
    for (RespClient* client : crowd) {
      for (const std::vector<std::string>& command : commands) send(*client, command);
    }
  }
  std::multiset<std::string> last_replies(milliseconds within) {
    const auto is_answered = [this](const RespClient* client) { return client->replies.size() == sent; };
    REQUIRE(sim.run_until([&] { return std::ranges::all_of(crowd, is_answered); }, within));
    std::multiset<std::string> replies;
    for (const RespClient* client : crowd) replies.insert(client->replies.back());
    return replies;
  }
  // Each has counted once, and in the same order at both shards.
  void expect_counts(milliseconds within) {
    const std::multiset<std::string> replies = last_replies(within);
    for (std::size_t i = 1; i <= kCrowd; ++i)
      REQUIRE_MESSAGE(replies.contains(fmt::format("*2\r\n:{0}\r\n:{0}\r\n", i)), *replies.rbegin());
  }
  const SlotLocks& locks_at(std::size_t i) { return *server(i).program->replica().locks; }
  bool has_committed_group() {
    return std::ranges::any_of(locks_at(0).outcomes(),
                               [](const auto& one) { return one.second->members.size() > 1; });
  }

  RespClient& other = connect();
  std::string a = key_of(*this, server(0).shard);
  std::string b = key_of(*this, server(1).shard);
  std::string c = key_of(*this, server(2).shard);
  std::array<RespClient*, kCrowd> crowd{};
  std::size_t sent = 0;  // by each of them
};

TEST_CASE("groups: a crowd shares its commits") {
  GroupWorld w(milliseconds(20));
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  w.expect_counts(milliseconds(600));
}

TEST_CASE("groups: a queue that outlasts the deadline fails nobody") {
  const testing::ShrunkLimit size(limits::group_members_max, 1);
  GroupWorld w(milliseconds(60));
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  w.sim.run_for(seconds(3));
  CHECK(std::ranges::any_of(w.crowd,
                            [&w](const RespClient* client) { return client->replies.size() < w.sent; }));
  w.expect_counts(seconds(40));
}

TEST_CASE("groups: a link that breaks while members are sent back fails nobody") {
  const testing::ShrunkLimit size(limits::group_members_max, 1);
  GroupWorld w(milliseconds(60));
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  w.sim.run_for(milliseconds(500));
  w.proxy().pause();
  w.sim.fabric().cut(w.proxy(), *w.server(0).process, 100);
  w.sim.run_for(milliseconds(500));
  w.proxy().resume();
  w.expect_counts(seconds(40));
}

TEST_CASE("groups: members that get through one by one do not hold up other slots") {
  GroupWorld w(milliseconds(1));
  const auto other_key_at = [&w](std::size_t i) {
    std::string key = "other";
    while (w.topology()->owner(slot_of(key)).name != w.server(i).shard) key += '+';
    return key;
  };
  // Each may write the key that the next one watches, and none does.
  w.send_from_all({{"WATCH", w.a}, {"MULTI"}, {"DEL", w.a}, {"INCR", w.b}, {"EXEC"}});
  RespClient& first = w.connect();
  RespClient& second = w.connect();
  const auto answered = [&w] {
    return std::ranges::count(w.crowd, w.sent,
                              [](const RespClient* client) { return client->replies.size(); });
  };
  REQUIRE(w.sim.run_until([&] { return answered() >= 8; }, seconds(2)));
  // Either shard may be the crowd's home.
  for (std::size_t home = 0; home < 2; ++home) {
    for (RespClient* client : {&first, &second})
      w.send(*client, {"MSETNX", other_key_at(home), "v", other_key_at(1 - home), "v"});
    REQUIRE(w.sim.run_until([&] { return first.replies.size() > home && second.replies.size() > home; },
                            seconds(20)));
  }
  CHECK(answered() < 20);
  CHECK(w.last_replies(seconds(20)).contains(fmt::format("*2\r\n:0\r\n:{}\r\n", GroupWorld::kCrowd)));
}

TEST_CASE("groups: members that come again find their own replies") {
  GroupWorld w(milliseconds(20));
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  REQUIRE(w.sim.run_until([&] { return w.has_committed_group(); }, seconds(1)));
  w.server(1).process->pause();
  w.sim.fabric().cut(w.proxy(), *w.server(0).process, 100);
  w.sim.run_for(milliseconds(500));
  w.server(1).process->resume();
  w.expect_counts(seconds(2));
}

TEST_CASE("groups: one of those that watch a key wins") {
  GroupWorld w(milliseconds(5));
  w.send_from_all({{"WATCH", w.b}});
  w.last_replies(seconds(1));
  w.send(w.other, {"SINTER", w.a, w.b});  // so that none of them goes alone
  REQUIRE(w.sim.run_until([&] { return w.locks_at(0).any(); }, seconds(1)));
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  CHECK(w.last_replies(seconds(1)).count("*-1\r\n") == GroupWorld::kCrowd - 1);
  CHECK(w.ask(w.other, {"GET", w.b}) == "$1\r\n1\r\n");
}

TEST_CASE("groups: large replies reach all members") {
  const testing::ShrunkLimit page(limits::reply_page_bytes, 25'000);
  GroupWorld w(milliseconds(2));
  const std::string large(10'000, 'v');
  w.ask(w.other, {"SET", w.b, large});
  w.send_from_all({{"MULTI"}, {"INCR", w.a}, {"GET", w.b}, {"EXEC"}});
  for (const std::string& reply : w.last_replies(seconds(2))) CHECK(reply.ends_with(large + "\r\n"));
}

TEST_CASE("groups: a silent shard holds up only the members that name it") {
  GroupWorld w(milliseconds(5));
  REQUIRE(w.ask(w.other, {"SINTER", w.a, w.b, w.c}) == "*0\r\n");
  w.server(2).process->pause();
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  w.send(w.other, {"COPY", w.a, w.c});
  w.expect_counts(milliseconds(700));
  w.server(2).process->resume();
  w.sim.run_for(milliseconds(500));
  CHECK(w.other.replies.back() == ":1\r\n");
}

TEST_CASE("groups: homes that wait in one line find a silent shard at the same time") {
  for (milliseconds moment(10); moment <= milliseconds(80); moment += milliseconds(5)) {
    GroupWorld w(milliseconds(5));
    // In the order in which their locks are waited for.
    std::array keys = {w.a, w.b, w.c};
    std::ranges::sort(keys, {},
                      [&w](const std::string& key) { return w.topology()->owner(slot_of(key)).id; });
    for (std::size_t i = 0; i < 20; ++i)
      w.send(*w.crowd[i % 2], {"SUNIONSTORE", keys[i % 2], keys[0], keys[2]});
    w.sim.run_for(moment);
    for (SimServer& server : w.cluster.servers()) {
      if (server.shard == w.topology()->owner(slot_of(keys[2])).name) server.process->pause();
    }
    w.sim.run_for(milliseconds(30));
    const MonoTime asked_at = w.sim.now();
    CHECK(w.ask(w.other, {"DEL", keys[0]}) == ":0\r\n");
    CHECK_MESSAGE(w.sim.now() - asked_at < milliseconds(450), moment.count());
  }
}

TEST_CASE("groups: a lock that a silent home has left fails only the members on its slot") {
  GroupWorld w(milliseconds(5));
  std::string locked = "locked";
  while (w.topology()->owner(slot_of(locked)).name != w.server(1).shard) locked += '+';
  w.send(w.connect(), {"MSETNX", w.c, "v", locked, "v"});
  REQUIRE(w.sim.run_until([&] { return w.locks_at(1).any(); }, seconds(1)));
  w.server(2).process->pause();
  w.send(w.other, {"COPY", w.a, locked});
  w.send_from_all(GroupWorld::count_both(w.a, w.b));
  w.expect_counts(milliseconds(900));
  w.sim.run_for(seconds(3));
  CHECK(w.other.replies.back().starts_with("-CLUSTERDOWN"));
}

}  // namespace
}  // namespace ringhold::sim
