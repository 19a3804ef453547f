// Which scripts a router sends to the next leader.
#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "common/base/limits.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {
namespace {

// A durable shard, and one client whose script is with its leader.
struct ScriptAtLeader : RouterWorld {
  explicit ScriptAtLeader(CommandId id = CommandId::kCallScript)
      : RouterWorld(seconds(20), /*shard_is_up=*/false) {
    leadership = {5, address.text(), {}};
    start_shard();
    pass(seconds(1));
    client = new_client();
    send_script(id, 1);
    REQUIRE(shard().commands.size() == 1);
  }

  void send_script(CommandId id, std::uint64_t tag) {
    submit(
        *client,
        {command_row(id).name, "k", id == CommandId::kCallScript ? "EVAL" : "EVAL_RO", "return 1", "1", "k"},
        tag);
    pass(milliseconds(5));
  }
  void be_busy_for(milliseconds time) {
    shard().is_busy = true;
    pass(time);
  }
  void break_connection() {
    on_shard([](ScriptedPeer& peer) { peer.stream->abort(); });
    pass(milliseconds(500));
  }
  void lose_leader() {
    ++leadership.term;
    break_connection();
  }
  void check_answered_once() {
    REQUIRE(shard().commands.size() == 1);
    on_shard([](ScriptedPeer& peer) { peer.answer(peer.commands[0].request, ":1\r\n"); });
    pass(milliseconds(5));
    CHECK(replies.text[1] == ":1\r\n");
  }
  bool is_held_back(std::string_view why) {
    const std::string& reply = replies.text[1];
    return reply.starts_with("-UNCERTAIN the script is not sent to shard 'a' again") &&
           reply.find(why) != std::string::npos;
  }

  std::unique_ptr<ClientPipeline> client;
};

constexpr milliseconds kReportedAsLong = limits::kScriptLongAfter + 2 * limits::kPingInterval;

TEST_CASE("script attempts: an ordinary script goes to the next leader, with its stamp") {
  ScriptAtLeader w;
  const ScriptedPeer::Command first = w.shard().commands[0];
  SUBCASE("its leader is killed") {}
  SUBCASE("its leader is slow, but not with a script") {
    w.pass(kReportedAsLong);
  }
  SUBCASE("its leader was busy for a moment") {
    w.be_busy_for(limits::kScriptLongAfter - milliseconds(100));
  }
  SUBCASE("its connection has broken before") {
    w.break_connection();
    w.break_connection();
  }
  w.lose_leader();
  w.check_answered_once();
  CHECK(first.session != 0);
  CHECK(w.shard().commands[0].session == first.session);
  CHECK(w.shard().commands[0].sequence == first.sequence);
}

TEST_CASE("script attempts: a long script does not go to the next leader, but what stands behind it does") {
  for (const CommandId id : {CommandId::kCallScript, CommandId::kCallScriptRo}) {
    ScriptAtLeader w(id);
    w.submit(*w.client, {"GET", "k"}, 2);
    w.be_busy_for(kReportedAsLong);
    w.lose_leader();
    CHECK(w.is_held_back("busy with a long script"));
    REQUIRE(w.shard().commands.size() == 1);
    CHECK(w.replies.text.size() == 1);
    // The request's memory is used again.
    w.send_script(CommandId::kCallScriptRo, 3);
    w.lose_leader();
    CHECK(w.shard().commands.size() == 2);
    CHECK(w.replies.text.size() == 1);
  }
}

TEST_CASE("script attempts: a long script does not go on from a leader that steps down") {
  ScriptAtLeader w;
  w.be_busy_for(kReportedAsLong);
  w.on_shard([&w](ScriptedPeer& peer) {
    peer.say_leader({6, w.address.text(), {}});
    peer.answer(peer.commands[0].request, "", ReplyStatus::kNotLeader);
  });
  w.pass(milliseconds(100));
  CHECK(w.is_held_back("busy with a long script"));
  CHECK(w.shard().commands.size() == 1);
}

TEST_CASE("script attempts: a long script goes to the same leader again when its connection breaks") {
  ScriptAtLeader w;
  w.be_busy_for(kReportedAsLong);
  w.break_connection();
  w.check_answered_once();
}

TEST_CASE("script attempts: a script does not go to a third leader, as other writes do") {
  ScriptAtLeader w;
  w.submit(*w.client, {"SET", "k", "v"}, 2);
  w.pass(milliseconds(5));
  w.lose_leader();
  REQUIRE(w.shard().commands.size() == 2);
  w.lose_leader();
  CHECK(w.is_held_back("one leader after another"));
  REQUIRE(w.shard().commands.size() == 1);
  CHECK(w.shard().commands[0].last_argument == "v");
}

}  // namespace
}  // namespace ringhold::sim
