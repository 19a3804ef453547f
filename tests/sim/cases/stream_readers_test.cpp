// A client that waits in XREAD is served before the next command, as in Redis.
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {

TEST_CASE("a waiting XREAD gets an entry that the next command removes") {
  using Commands = std::vector<std::vector<std::string>>;
  const std::vector<std::string> add = {"XADD", "s", "1", "f", "first"};
  const std::vector<Commands> pipelines = {{add, {"DEL", "s"}},
                                           {add, {"XDEL", "s", "1"}},
                                           {add, {"XADD", "s", "MAXLEN", "1", "2", "f", "second"}},
                                           {add, {"MULTI"}, {"XTRIM", "s", "MAXLEN", "0"}, {"EXEC"}},
                                           {add, {"EVAL", "return redis.call('DEL', KEYS[1])", "1", "s"}},
                                           {add, {"FLUSHALL"}}};
  for (const std::uint32_t replicas : {0U, 1U, 3U}) {
    ClusterWorld w(Plan{.servers = 1,
                        .replicas = replicas,
                        .snapshot_log_bytes = 1U << 30U,
                        .spares = 0,
                        .moves_slots = true});
    w.sim.run_for(seconds(3));
    RespClient& writer = w.connect();
    const std::vector<RespClient*> readers = {&w.connect(), &w.connect()};
    const auto replies_after = [&](const Commands& pipeline) {
      w.ask(writer, {"DEL", "s"});
      for (RespClient* reader : readers) w.send(*reader, {"XREAD", "BLOCK", "500", "STREAMS", "s", "$"});
      w.sim.run_for(milliseconds(100));
      w.ask_all(writer, pipeline);
      w.sim.run_for(seconds(1));
      REQUIRE(readers.front()->replies.size() == 1);
      CHECK(readers.front()->replies == std::exchange(readers.back()->replies, {}));
      return std::exchange(readers.front()->replies, {}).front();
    };
    CAPTURE(replicas);
    for (const Commands& pipeline : pipelines) {
      CAPTURE(pipeline[1][0]);
      CHECK(replies_after(pipeline).ends_with("first\r\n"));
    }
    CHECK(replies_after({{"MULTI"}, add, {"DEL", "s"}, {"EXEC"}}) == "*-1\r\n");
    CHECK(replies_after({{"SET", "s", "v"}, add, {"DEL", "s"}}) == "*-1\r\n");
  }
}

TEST_CASE("a waiting consumer gets an entry that the next command removes or asks for") {
  const std::vector<std::vector<std::string>> rivals = {
      {"XTRIM", "s", "MAXLEN", "0"}, {"XREADGROUP", "GROUP", "g", "late", "STREAMS", "s", ">"}};
  ClusterWorld w(
      Plan{.servers = 1, .replicas = 1, .snapshot_log_bytes = 1U << 30U, .spares = 0, .moves_slots = true});
  w.sim.run_for(seconds(3));
  RespClient& writer = w.connect();
  REQUIRE(w.ask(writer, {"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"}) == "+OK\r\n");
  for (const std::vector<std::string>& rival : rivals) {
    CAPTURE(rival.front());
    RespClient& consumer = w.connect();
    w.send(consumer, {"XREADGROUP", "GROUP", "g", "early", "BLOCK", "500", "STREAMS", "s", ">"});
    w.sim.run_for(milliseconds(100));
    w.ask_all(writer, {{"XADD", "s", "*", "f", "first"}, rival});
    w.sim.run_for(seconds(1));
    CHECK(consumer.replies.at(0).ends_with("first\r\n"));
  }
}

}  // namespace ringhold::sim
