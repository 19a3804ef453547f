// Commands of one client that travel as one request, and what becomes of them when that goes wrong.
#include "tests/sim/cases/pipeline_fixture.h"

namespace ringhold::sim {

TEST_CASE("runs: the commands of a turn share a frame") {
  RunWorld w(/*is_durable=*/false);
  w.send({{"SET", "k", "a"}, {"GET", "b"}, {"LPUSH", "l", "c"}});
  CHECK(w.received() == "abc");
  CHECK(w.shard().command_frames == 1);
  CHECK(w.router->report().shards["a"].in_flight == 3);
  for (const std::size_t which : {1U, 2U, 1U, 0U}) w.answer(which);
  CHECK(w.replies.text[0] + w.replies.text[1] + w.replies.text[2] == "+a\r\n+b\r\n+c\r\n");
  CHECK(w.client->idle());
  CHECK(w.client->backlog().argument_bytes == 0);
  CHECK(w.router->report().totals.requests == 3);
}

TEST_CASE("runs: a run ends at its limits") {
  RunWorld w(/*is_durable=*/false);
  w.send(std::vector<std::vector<std::string_view>>(limits::run_commands_max + 1, {"GET", "k"}));
  CHECK(w.shard().command_frames == 2);
  const std::string third(limits::run_bytes_max / 3, 'x');
  w.send({{"SET", "k", third}, {"SET", "k", third}, {"SET", "k", third}});
  CHECK(w.shard().command_frames == 4);
}

TEST_CASE("runs: after a lost link, the unanswered writes keep their order and their stamps") {
  RunWorld w(/*is_durable=*/true);
  w.spread_slots();
  w.send({{"INCR", "a"}, {"INCR", "b"}, {"GET", "c"}, {"INCR", "d"}});
  CHECK(w.shard().command_frames == 1);
  const std::vector<ScriptedPeer::Command> first = w.shard().commands;
  w.answer(0);
  w.cut();
  REQUIRE(w.received() == "bcd");
  CHECK(w.shard().commands[0].sequence == first[1].sequence);
  CHECK(w.shard().commands[0].acknowledged_below == first[1].sequence);
  CHECK(w.shard().commands[1].session == 0);
  CHECK(w.shard().commands[2].sequence == first[3].sequence);
  for (const std::size_t which : {0U, 1U, 2U}) w.answer(which);
  w.send({{"INCR", "e"}});
  CHECK(w.shard().commands.back().acknowledged_below == first[3].sequence + 1);
}

TEST_CASE("runs: a durable write joins no run without a stamp, and waits for a read of its slot in one") {
  RunWorld w(/*is_durable=*/true);
  w.spread_slots();
  w.send({{"GET", "a"}, {"INCR", "b"}, {"GET", "c"}, {"INCR", "c"}, {"INCR", "d"}});
  REQUIRE(w.received() == "abc");
  CHECK(w.shard().commands[1].session != 0);
  for (const std::size_t which : {0U, 1U, 2U}) w.answer(which);
  CHECK(w.received() == "abccd");
}

TEST_CASE("runs: a command for all shards, and a message, wait for a write inside a run") {
  RunWorld w(/*is_durable=*/false);
  SUBCASE("all shards") {
    w.send({{"GET", "a"}, {"INCR", "b"}, {"KEYS", "c"}});
  }
  SUBCASE("a message") {
    w.send({{"GET", "a"}, {"INCR", "b"}, {command_row(CommandId::kSendMessage).name, "news", "c", "c"}});
  }
  CHECK(w.received() == "ab");
  w.answer(0);
  w.answer(1);
  CHECK(w.received() == "abc");
}

TEST_CASE("runs: a command that is held behind a run does not time out before it") {
  RunWorld w(/*is_durable=*/true);
  w.send({{"GET", "k"}, {"GET", "k"}, {"SET", "k", "v"}});
  w.pass(seconds(3));
  CHECK(w.replies.text.size() == 2);  // The deadline of the SET began only when it was sent.
  w.pass(seconds(2));
  CHECK(w.replies.text.at(2).starts_with("-UNCERTAIN"));
}

TEST_CASE("runs: nothing is sent to a server that is older than release 0.4.0") {
  RunWorld w(/*is_durable=*/false, kOldestPeerLevel - 1);
  w.send({{"SET", "k", "v"}});
  w.pass(seconds(3));
  CHECK(w.received().empty());
  CHECK(w.replies.text.at(0).starts_with("-CLUSTERDOWN"));
  CHECK(w.replies.text.at(0).find(kPeerIsTooOld) != std::string::npos);
}

TEST_CASE("runs: each command ends as it would by itself") {
  RunWorld w(/*is_durable=*/false);
  w.send({{"INCR", "a"}, {"GET", "b"}, {"INCR", "c"}, {"GET", "d"}});
  w.answer(0);
  SUBCASE("its slot has moved") {
    w.answer(1, ReplyStatus::kNotOwner);
    w.answer(2);
    w.answer(3, ReplyStatus::kNotOwner);
    CHECK(w.received() == "abcdbd");
    CHECK(w.replies.text.size() == 2);
  }
  SUBCASE("the link to a cache breaks") {
    w.cut();
    CHECK(w.replies.text[1].starts_with("-CLUSTERDOWN"));
    CHECK(w.replies.text[2].starts_with("-UNCERTAIN"));
    CHECK(w.received() == "d");
  }
  SUBCASE("the deadline passes") {
    w.pass(seconds(2));
    CHECK(w.replies.text[1].starts_with("-CLUSTERDOWN"));
    CHECK(w.replies.text[2].starts_with("-UNCERTAIN"));
    CHECK(w.client->idle());
  }
  SUBCASE("the client leaves") {
    w.on_router([&] { w.client.reset(); });
    w.answer(2);
    CHECK(w.replies.text.size() == 1);
    CHECK(w.router->report().shards["a"].in_flight == 0);
  }
  CHECK(w.replies.text[0] == "+a\r\n");
}

}  // namespace ringhold::sim
