// The order of messages while slots move, and how subscribers are counted.
#include <doctest/doctest.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <ranges>

#include "tests/sim/cases/moving_fixture.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::sim {
namespace {

// A channel that goes from the first cache to the second with MovingWorld::move(1).
std::string channel_that_moves() {
  MovingWorld w(0);
  const TopologyPtr before = w.topology();
  w.move(1);
  for (int i = 0; i < 1000; ++i) {
    std::string name = fmt::format("news{}", i);
    if (before->owner(slot_of(name)).name != w.topology()->owner(slot_of(name)).name) return name;
  }
  FAIL("no slot has moved");
  return "";
}

void check_heard_in_order(const RespClient& listener, int count) {
  REQUIRE(listener.replies.size() == static_cast<std::size_t>(count) + 1);
  for (int i = 1; i <= count; ++i)
    REQUIRE(listener.replies[static_cast<std::size_t>(i)].ends_with(bulk_of(std::to_string(i))));
}

TEST_CASE("messages: those that wait for subscribers at a new owner are not overtaken") {
  const std::string channel = channel_that_moves();
  std::optional<testing::ShrunkLimit> limit;
  SUBCASE("with room") {}
  SUBCASE("without") {
    limit.emplace(limits::held_message_bytes_max, 1);
  }
  MovingWorld w(0);
  RespClient& listener = w.connect(w.second_proxy());
  RespClient& speaker = w.connect();
  w.ask(listener, {"PSUBSCRIBE", "news*"});
  w.weigh(1);
  REQUIRE(w.sim.run_until([&] { return w.has_moved(); }, seconds(5)));
  // Many are on their way when the server begins to deliver.
  w.sim.fabric().set_weather_of(w.proxy(0), Weather{.delay_min_us = 30'000, .delay_max_us = 30'000});
  w.sim.run_for(limits::kListenersReturn - milliseconds(60));
  constexpr int kMessages = 200;
  for (int i = 1; i <= kMessages; ++i) {
    w.send(speaker, {"PUBLISH", channel, std::to_string(i)});
    w.sim.run_for(milliseconds(1));
  }
  w.sim.run_for(seconds(2));
  check_heard_in_order(listener, kMessages);
}

TEST_CASE("messages: a pattern hears a channel's new owner after the old one") {
  const std::string channel = channel_that_moves();
  MovingWorld w(0);
  RespClient& listener = w.connect(w.second_proxy());
  RespClient& speaker = w.connect();
  w.ask(listener, {"PSUBSCRIBE", "news*"});
  w.sim.fabric().stall(*w.server(0).process, w.proxy(1));
  REQUIRE(w.ask(speaker, {"PUBLISH", channel, "1"}) == ":1\r\n");
  w.move(1);
  REQUIRE(w.ask(speaker, {"PUBLISH", channel, "2"}) == ":1\r\n");
  w.sim.run_for(milliseconds(20));
  w.sim.fabric().unstall_all();
  w.sim.run_for(milliseconds(100));
  check_heard_in_order(listener, 2);
}

TEST_CASE("messages: a pattern keeps the order while a channel moves away and back") {
  const std::string channel = channel_that_moves();
  MovingWorld w(0);
  RespClient& listener = w.connect(w.second_proxy());
  RespClient& speaker = w.connect();
  w.ask(listener, {"PSUBSCRIBE", "news*"});
  w.sim.fabric().stall(w.proxy(1), *w.server(1).process);
  for (const int heavy : {1, 0}) {
    w.move(static_cast<std::size_t>(heavy));
    REQUIRE(w.ask(speaker, {"PUBLISH", channel, std::to_string(2 - heavy)}) == ":1\r\n");
  }
  w.sim.run_for(milliseconds(20));
  w.sim.fabric().unstall_all();
  w.sim.run_for(milliseconds(100));
  check_heard_in_order(listener, 2);
}

TEST_CASE("messages: a pattern misses an old owner's message rather than hear it out of order") {
  const std::string channel = channel_that_moves();
  MovingWorld w(0);
  RespClient& listener = w.connect(w.second_proxy());
  RespClient& speaker = w.connect();
  bool leaves = false;
  SUBCASE("it comes after the deadline") {}
  SUBCASE("its shard has left") {
    leaves = true;
    w.move(1);
    w.sim.run_for(seconds(1));
  }
  w.ask(listener, {"PSUBSCRIBE", "news*"});
  w.sim.fabric().stall(*w.server(leaves ? 1 : 0).process, w.proxy(1));
  REQUIRE(w.ask(speaker, {"PUBLISH", channel, "0"}) == ":1\r\n");
  if (leaves) w.listed.pop_back();
  w.move(1);
  REQUIRE(w.ask(speaker, {"PUBLISH", channel, "1"}) == ":1\r\n");
  w.sim.run_for(milliseconds(2500));
  w.sim.fabric().unstall_all();
  w.sim.run_for(milliseconds(100));
  REQUIRE(w.ask(speaker, {"PUBLISH", channel, "2"}) == ":1\r\n");
  w.sim.run_for(milliseconds(100));
  check_heard_in_order(listener, 2);
}

// A client publishes numbered messages by a script that writes to shard s0, and perhaps to another shard.
struct ScriptedNews : MovingWorld {
  ScriptedNews(const std::string& channel_shard, const std::string& second_key_shard)
      : MovingWorld(3), channel(key_of(*this, channel_shard)), second_key(key_of(*this, second_key_shard)) {
    cluster.after_turn = [this](const SimServer& server) { leader_turns += &server == leader ? 1 : 0; };
    ask(listener, {"SUBSCRIBE", channel});
    publish();
  }

  // Runs until the script is answered, or the leader of s0 has had `turns_max` turns. Returns how many it has had.
  int publish(int turns_max = std::numeric_limits<int>::max()) {
    const std::string script =
        "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2]) redis.call('PUBLISH', ARGV[1], ARGV[2])";
    leader = &leader_of(*this, "s0");
    leader_turns = 0;
    send(speaker, {"EVAL", script, "2", key_of(*this, "s0"), second_key, channel, std::to_string(++sent)});
    REQUIRE(sim.run_until([&] { return is_answered() || leader_turns >= turns_max; }, seconds(5)));
    return leader_turns;
  }
  bool is_answered() const { return speaker.replies.size() == sent; }
  void await_reply() {
    REQUIRE(sim.run_until([this] { return is_answered(); }, seconds(5)));
  }
  std::vector<std::size_t> heard() const {
    std::vector<std::size_t> numbers;
    for (const std::string& message : listener.replies | std::views::drop(1))
      numbers.push_back(std::stoul(message.substr(message.rfind('\n', message.size() - 2) + 1)));
    return numbers;
  }

  std::string channel;
  std::string second_key;
  RespClient& listener = connect(second_proxy());
  RespClient& speaker = connect();
  std::size_t sent = 0;
  const SimServer* leader = nullptr;
  int leader_turns = 0;
};

void check_order_around_pauses(const std::string& channel_shard, const std::string& second_key_shard) {
  ScriptedNews w(channel_shard, second_key_shard);
  const int turns = w.publish();
  for (int pause_after = 1; pause_after <= turns; ++pause_after) {
    CAPTURE(pause_after);
    w.publish(pause_after);
    SimProcess& leader = *w.leader->process;
    leader.pause();
    w.await_reply();
    w.publish();
    w.sim.run_for(milliseconds(300));
    leader.resume();
    w.sim.run_for(milliseconds(300));
    w.publish();
    w.sim.run_for(milliseconds(10));
    REQUIRE(std::ranges::is_sorted(w.heard()));
    REQUIRE(w.heard().back() == w.sent);
  }
}

TEST_CASE("messages: wherever a leader is paused, its scripts' messages do not follow the next leader's") {
  SUBCASE("the channel is on its shard") {
    check_order_around_pauses("s0", "s0");
  }
  SUBCASE("the channel is on another shard") {
    check_order_around_pauses("s1", "s0");
  }
  SUBCASE("the script also writes to that shard") {
    check_order_around_pauses("s1", "s1");
  }
}

TEST_CASE("messages: a deposed leader drops a script's message that has waited for a link") {
  for (const std::string channel_shard : {"s0", "s1"}) {
    CAPTURE(channel_shard);
    ScriptedNews w(channel_shard, "s0");
    SimProcess& leader = *w.leader->process;
    const SimProcess& receiver = *leader_of(w, channel_shard).process;
    w.sim.fabric().cut(leader, receiver, 100);
    w.sim.fabric().stall(leader, receiver);
    w.sim.run_for(milliseconds(10));
    w.publish();
    leader.pause();
    w.publish();
    w.sim.run_for(milliseconds(300));
    w.sim.fabric().unstall_all();
    leader.resume();
    w.sim.run_for(seconds(1));
    CHECK(w.heard() == std::vector<std::size_t>{1, 3});
  }
}

TEST_CASE("messages: a leader that hands over loses none of its scripts' messages") {
  ScriptedNews w("s1", "s0");
  RespClient& admin = w.connect(Role::kAdmin);
  const int turns = w.publish();
  for (int hand_over_after = 0; hand_over_after <= turns; ++hand_over_after) {
    w.publish(hand_over_after);
    const SimServer& next = w.server(w.leader == &w.server(0) ? 1 : 0);
    REQUIRE(w.ask(admin, {"MEMBER", "TRANSFER", "s0", next.address.text()}) == "+OK\r\n");
    w.await_reply();
    w.publish();
    w.sim.run_for(milliseconds(500));
    REQUIRE(&leader_of(w, "s0") == &next);
  }
  CHECK(std::ranges::equal(w.heard(), std::views::iota(1UZ, w.sent + 1)));
}

TEST_CASE("messages: a client that has unsubscribed is not counted") {
  MovingWorld w(0);
  RespClient& listener = w.connect(w.second_proxy());
  RespClient& speaker = w.connect();
  const std::vector<std::pair<Words, Words>> ways = {{{"SUBSCRIBE", "news"}, {"UNSUBSCRIBE"}},
                                                     {{"PSUBSCRIBE", "n*"}, {"PUNSUBSCRIBE", "n*"}},
                                                     {{"SUBSCRIBE", "news"}, {"RESET"}}};
  for (const auto& [begin, end] : ways) {
    w.ask(listener, begin);
    REQUIRE(w.ask(speaker, {"PUBLISH", "news", "x"}) == ":1\r\n");
    w.sim.run_for(milliseconds(10));
    for (const SimServer& server : w.cluster.servers()) w.sim.fabric().stall(w.proxy(1), *server.process);
    w.sim.after(milliseconds(50), [&w] { w.sim.fabric().unstall_all(); });
    CHECK(w.ask(listener, end).ends_with(end.front() == "RESET" ? "+RESET\r\n" : ":0\r\n"));
    CHECK(w.ask(speaker, {"PUBLISH", "news", "x"}) == ":0\r\n");
    w.sim.run_for(milliseconds(100));
  }
}

TEST_CASE("messages: the subscribers that data servers count add up to those of the cluster") {
  MovingWorld w(3);
  RespClient& direct = w.connect(w.server(1).address);
  for (RespClient* listener : {&w.connect(), &direct, &w.connect(w.server(4).address)})
    w.ask(*listener, {"SUBSCRIBE", "news"});
  const Words numsub = {"PUBSUB", "NUMSUB", "news"};
  const auto count_at = [&](const Address& address) {
    const std::string reply = w.ask(w.connect(address), numsub);
    return std::stoi(reply.substr(reply.rfind(':') + 1));
  };
  int sum = 0;
  for (const SimServer& server : w.cluster.servers()) sum += count_at(server.address);
  CHECK(sum == 3);
  CHECK(count_at(w.second_proxy()) == 3);
  const int before = count_at(w.server(1).address);
  w.ask(direct, {"UNSUBSCRIBE"});
  CHECK(count_at(w.server(1).address) == before - 1);
}

}  // namespace
}  // namespace ringhold::sim
