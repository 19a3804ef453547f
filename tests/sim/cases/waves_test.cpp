// What a pipeline sends at once although its commands depend on each other, and what it holds back.
#include "cluster/upstream/limits.h"
#include "tests/sim/cases/pipeline_fixture.h"

namespace ringhold::sim {
namespace {

std::vector<std::string_view> message_of(std::string_view text) {
  return {command_row(CommandId::kSendMessage).name, "news", "c", text};
}

std::vector<std::string_view> script_of(std::string_view text) {
  return {command_row(CommandId::kCallScript).name, "k", "EVAL", text, "1", "k", "s"};
}

// H: the head of a chain, C: chained, s: another stamp, -: none.
std::string places_in_chain(RunWorld& w) {
  std::string places;
  for (const ScriptedPeer::Command& command : w.shard().commands) {
    places += command.sharing == StampSharing::kChainHead ? 'H'
              : command.sharing == StampSharing::kChained ? 'C'
              : command.session != 0                      ? 's'
                                                          : '-';
  }
  return places;
}

// The first read is answered, and the rest is in flight: INCR a, then a chain.
struct ChainInFlight : RunWorld {
  ChainInFlight() : RunWorld(/*is_durable=*/true) {
    spread_slots();
    send({{"GET", "a"},
          {"INCR", "a"},
          {"GET", "b"},
          {"INCR", "b"},
          {"GET", "x"},
          {"GET", "c"},
          {"INCR", "c"}});
    REQUIRE(received() == "a");
    answer(0);
  }
};

}  // namespace

TEST_CASE("waves: reads with a write behind them are kept, and others stay out of the chain") {
  ChainInFlight w;
  CHECK(w.received() == "aabbxcc");
  CHECK(places_in_chain(w) == "-sHC-CC");
  CHECK(w.shard().commands[6].sequence == w.shard().commands[2].sequence + 3);
}

TEST_CASE("waves: after a lost link, a chain is sent again at once, with its stamps") {
  ChainInFlight w;
  const std::vector<ScriptedPeer::Command> first = w.shard().commands;
  for (const std::size_t which : {1U, 2U}) w.answer(which);
  w.cut();
  REQUIRE(w.received() == "bxcc");
  CHECK(w.shard().commands[0].sequence == first[3].sequence);
  CHECK(w.shard().commands[2].sequence == first[5].sequence);
  CHECK(w.shard().commands[3].sequence == first[6].sequence);
  CHECK(places_in_chain(w) == "s-HC");
}

TEST_CASE("waves: nothing overtakes a chain, and what a broken one returns is sent again in order") {
  ChainInFlight w;
  w.send({{"INCR", "d"}});
  for (const std::size_t which : {1U, 2U, 4U}) w.answer(which);
  for (const std::size_t which : {3U, 5U}) w.answer(which, ReplyStatus::kChainBroken);
  CHECK(w.received() == "aabbxcc");
  w.answer(6, ReplyStatus::kChainBroken);
  CHECK(w.received() == "aabbxccbcc");  // the next chain is short
  for (const std::size_t which : {7U, 8U, 9U}) w.answer(which);
  w.answer(10);
  CHECK(w.received() == "aabbxccbccd");
  CHECK(w.replies.text.size() == 8);
  CHECK(w.client->idle());
}

TEST_CASE("waves: once a client has needed chains, its next pipeline leaves as a whole") {
  ChainInFlight w;
  for (std::size_t which = 1; which < 7; ++which) w.answer(which);
  w.shard().commands.clear();
  w.send({{"GET", "a"}, {"INCR", "a"}});
  CHECK(places_in_chain(w) == "HC");
}

TEST_CASE("waves: reads of one slot keep their order if one of them is in a chain") {
  RunWorld w(/*is_durable=*/true);
  SUBCASE("a read behind a chained one joins the chain") {
    w.send({{"GET", "a"}, {"INCR", "a"}, {"GET", "b"}, {"INCR", "b"}, {"MGET", "b", "y"}, {"GET", "y"}});
    w.answer(0);
    CHECK(places_in_chain(w) == "-sHCCC");
  }
  SUBCASE("a read in front of a chained one joins it, too") {
    w.send({{"GET", "a"}, {"INCR", "a"}, {"GET", "b"}, {"GET", "y"}, {"INCR", "b"}, {"MGET", "b", "y"}});
    w.answer(0);
    CHECK(places_in_chain(w) == "-sHCCC");
  }
  SUBCASE("a kept read waits for an unkept one that is in flight") {
    w.send({{"INCR", "a"}, {"GET", "y"}, message_of("1"), {"GET", "y"}, {"INCR", "y"}});
    CHECK(w.received() == "ay");
    w.answer(1);
    CHECK(places_in_chain(w) == "ssHC");  // a read in a run has a number that it does not use
  }
}

TEST_CASE("waves: commands over several slots wait only for reads of those slots") {
  RunWorld w(/*is_durable=*/true);
  w.spread_slots();
  w.send({{"MGET", "x", "a"}, {"INCR", "b"}, {"GET", "c"}, {"DEL", "y", "d"}, {"DEL", "x", "e"}});
  CHECK(w.received() == "abcd");
  w.answer(0);
  CHECK(w.received() == "abcde");
}

TEST_CASE("waves: a message waits for the writes before it, and later writes pass it") {
  RunWorld w(/*is_durable=*/false);
  w.send({{"INCR", "a"}, message_of("1"), {"INCR", "b"}, message_of("2"), {"INCR", "c"}});
  REQUIRE(w.received() == "abc");
  CHECK(w.shard().command_frames == 1);
  w.answer(0);
  CHECK(w.received().find('2') == std::string::npos);
  for (const std::size_t which : {1U, 2U}) w.answer(which);
  CHECK(w.received() == "abc12");
}

TEST_CASE("waves: a script waits for an earlier message, even if its text does not name PUBLISH") {
  RunWorld w(/*is_durable=*/false);
  w.send({{"INCR", "a"}, message_of("1"), script_of("redis.call('pub' .. 'lish', 'news', 2)")});
  CHECK(w.received() == "a");
  w.answer(0);
  CHECK(w.received() == "a1");
  w.answer(1);
  CHECK(w.received() == "a1s");
}

TEST_CASE("waves: the scripts behind a message are sent together") {
  RunWorld w(/*is_durable=*/true);
  w.send({message_of("1"), script_of("return 1"), script_of("return 2"), script_of("return 3")});
  CHECK(w.received() == "1");
  w.answer(0);
  CHECK(w.received() == "1sss");
  w.send({script_of("return 4")});
  CHECK(w.received() == "1ssss");
}

TEST_CASE("lanes: only clients with commands in flight fill a lane") {
  RouterWorld w({.conns = 2, .deadline = seconds(2)});
  std::vector<std::unique_ptr<ClientPipeline>> clients(3 * limits::busy_clients_per_link);
  std::uint64_t tag = 0;
  for (auto& client : clients) {
    client = w.new_client();
    w.submit(*client, {"GET", "k"}, ++tag);
    w.pass(milliseconds(1));
    for (const auto& peer : w.peers) {
      if (!peer->commands.empty())
        w.sim.run_on(w.shard_loop, [&] { peer->answer(peer->commands.back().request, "+OK\r\n"); });
    }
    w.pass(milliseconds(1));
  }
  CHECK(w.replies.text.size() == clients.size());
  CHECK(w.peers[0]->commands.size() * w.peers[1]->commands.size() == 0);
  for (auto& client : clients) w.submit(*client, {"GET", "k"}, ++tag);
  w.pass(milliseconds(10));
  CHECK(std::min(w.peers[0]->commands.size(), w.peers[1]->commands.size()) >= limits::busy_clients_per_link);
}

TEST_CASE("lanes: a client whose write is unanswered, or uncertain, stays on its lane") {
  RouterWorld w({.conns = 2, .deadline = milliseconds(200)});
  const auto client = w.new_client();
  w.submit(*client, {"SET", "k", "first"}, 0);
  SUBCASE("unanswered") {}
  SUBCASE("uncertain") {
    w.pass(milliseconds(300));
    REQUIRE(w.replies.text[0].starts_with("-UNCERTAIN"));
  }
  std::vector<std::unique_ptr<ClientPipeline>> others(limits::busy_clients_per_link);
  std::uint64_t tag = 1;
  for (auto& other : others) w.submit(*(other = w.new_client()), {"GET", "other"}, ++tag);
  w.submit(*client, {"SET", "k", "second"}, 1);
  w.pass(milliseconds(10));
  const ScriptedPeer& lane = *w.peers[w.peers[0]->commands.size() > 1 ? 0 : 1];
  CHECK(lane.commands.front().last_argument == "first");
  CHECK(lane.commands.back().last_argument == "second");
}

TEST_CASE("receipts: a large reply of a wake-up is acknowledged although its client has left") {
  RunWorld w(/*is_durable=*/true);
  w.send({{"BLPOP", "jobs", "0"}});
  const ScriptedPeer::Command wait = w.shard().commands.at(0);
  w.on_shard([&](ScriptedPeer& peer) { peer.answer(wait.request, "+" + std::string(1000, 'j') + "\r\n"); });
  w.pass(milliseconds(10));
  w.on_router([&] { w.client.reset(); });
  w.pass(limits::kAcknowledgeAfter + milliseconds(10));
  REQUIRE(w.shard().commands.size() == 2);
  const ScriptedPeer::Command& receipt = w.shard().commands.back();
  CHECK(receipt.session == wait.session);
  CHECK(receipt.acknowledged_below == wait.sequence + 1);
  CHECK(receipt.sequence < receipt.acknowledged_below);
}

}  // namespace ringhold::sim
