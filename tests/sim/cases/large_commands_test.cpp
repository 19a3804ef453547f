// Commands that fill many entries of the log, on disks that need several deadlines for them.
#include <string>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

// One shard of three replicas behind a proxy, which has just been sent a large element.
struct LargePush : ClusterWorld {
  static constexpr std::size_t kElementBytes = 40 * limits::kMiB;

  LargePush()
      : ClusterWorld(
            Plan{.servers = 1, .replicas = 3, .snapshot_log_bytes = kElementBytes / 2, .spares = 0}) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    pusher = &connect();
    counter = &connect();
    REQUIRE(ask(*counter, {"DEL", "n"}) == ":0\r\n");
    sim.run_for(milliseconds(500));
    for (SimServer& one : cluster.servers()) {
      one.process->files().faults().slow = milliseconds(150);
      if (core(one).is_leader()) leader = &one;
    }
    REQUIRE(leader != nullptr);
    first = core(*leader).applied();
    send(*pusher, {"RPUSH", "list", std::string(kElementBytes, 'x')});
  }
  static const raft::Core& core(const SimServer& server) { return *server.program->replica().core; }

  RespClient* pusher = nullptr;
  RespClient* counter = nullptr;
  SimServer* leader = nullptr;
  raft::LogIndex first;
};

TEST_CASE_FIXTURE(LargePush, "large commands: they and those behind them are answered after the deadline") {
  const raft::Term term = core(*leader).term();
  RespClient& direct = connect(leader->address);
  std::size_t increments = 0;
  for (; pusher->replies.empty() && increments < 300; ++increments) {
    send(*counter, {"INCR", "n"});
    send(direct, {"INCR", "d"});
    sim.run_for(milliseconds(100));
  }
  CHECK(increments > 25);
  sim.run_for(seconds(5));
  CHECK(pusher->replies == std::vector<std::string>{":1\r\n"});
  REQUIRE(counter->replies.size() == increments + 1);
  REQUIRE(direct.replies.size() == increments);
  for (std::size_t i = 1; i <= increments; ++i) {
    CHECK(counter->replies[i] == fmt::format(":{}\r\n", i));
    CHECK(direct.replies[i - 1] == fmt::format(":{}\r\n", i));
  }
  CHECK(core(*leader).term() == term);
  CHECK(sim.violations() == std::vector<std::string>());
}

TEST_CASE_FIXTURE(LargePush, "large commands: one whose leader dies halfway takes effect once") {
  const std::uint64_t half = kElementBytes / 2 / limits::entry_payload_bytes;
  REQUIRE(sim.run_until([&] { return core(*leader).applied().value >= first.value + half; }, seconds(30)));
  REQUIRE(pusher->replies.empty());
  cluster.crash(*leader, CrashMode::kReset);
  for (SimServer& one : cluster.servers()) one.process->files().faults().slow = {};
  REQUIRE(sim.run_until([&] { return !pusher->replies.empty(); }, seconds(30)));
  CHECK(pusher->replies == std::vector<std::string>{":1\r\n"});
  CHECK(ask(*counter, {"LLEN", "list"}) == ":1\r\n");
  CHECK(ask(*counter, {"EVAL", "return #redis.call('LINDEX', KEYS[1], 0)", "1", "list"}) ==
        fmt::format(":{}\r\n", kElementBytes));
  CHECK(sim.violations() == std::vector<std::string>());
}

}  // namespace
}  // namespace ringhold::sim
