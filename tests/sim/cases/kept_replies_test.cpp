// Replies that a shard keeps for retries, at their bound.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/world/memory_caps.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::sim {
namespace {

struct SmallRecords {
  testing::ShrunkLimit kept{memory_caps.reply_records_bytes_max, 1'000'000};
};

// One shard that may keep 20 of these jobs as replies, and has 60 in the list "jobs".
struct CrowdedShard : SmallRecords, ClusterWorld {
  CrowdedShard() : ClusterWorld(Plan{.servers = 1, .replicas = 3, .spares = 0}) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    sim.run_for(seconds(1));
    other = &connect();
    for (int i = 0; i < 60; ++i) REQUIRE(ask(*other, {"RPUSH", "jobs", job}).starts_with(':'));
    deadline = loops.front()->wall_ms() + 60'000;
  }
  std::vector<std::string> stamp(int session, int sequence, int acknowledged_below) const {
    return {"CLIENT",
            "STAMP",
            std::to_string(session),
            std::to_string(sequence),
            std::to_string(acknowledged_below),
            std::to_string(deadline)};
  }
  std::string pop(RespClient& client, int session, int sequence, int acknowledged_below) {
    return ask_all(client, {stamp(session, sequence, acknowledged_below), {"LPOP", "jobs"}});
  }
  bool is_job(const std::string& reply) const { return reply.size() > job.size(); }
  std::string jobs_left() { return ask(*other, {"LLEN", "jobs"}); }

  testing::ShrunkLimit command{limits::ordinary_command_bytes_max, 100'000};
  const std::string job = std::string(50'000, 'j');
  RespClient* other = nullptr;
  UnixMs deadline = 0;
};

TEST_CASE_FIXTURE(CrowdedShard, "kept replies: a session that acknowledges nothing is refused, and only it") {
  RespClient& greedy = connect();
  std::vector<std::vector<std::string>> pipeline;
  for (int i = 1; i <= 40; ++i) pipeline.insert(pipeline.end(), {stamp(7, i, 1), {"LPOP", "jobs"}});
  CHECK(ask_all(greedy, pipeline).starts_with("-ERR this session has too many replies"));
  const auto taken = std::ranges::count_if(greedy.replies, [this](const auto& one) { return is_job(one); });
  REQUIRE(taken == 5);
  for (int i = 1; i <= 5; ++i) CHECK(is_job(pop(greedy, 7, i, 1)));
  CHECK(jobs_left() == ":55\r\n");

  CHECK(ask(*other, {"SET", "k", "v"}) == "+OK\r\n");
  CHECK(is_job(pop(*other, 8, 1, 1)));
  CHECK(is_job(pop(greedy, 7, 41, 41)));
  CHECK(jobs_left() == ":53\r\n");
  CHECK(sim.violations().empty());
}

TEST_CASE_FIXTURE(CrowdedShard, "kept replies: many sessions together hold up no client without a stamp") {
  RespClient& many = connect();
  int sessions = 0;
  while (sessions < 40 && is_job(pop(many, sessions + 1, 1, 1))) ++sessions;
  CHECK(sessions == 20);
  CHECK(many.replies.back().starts_with("-ERR this shard keeps too many replies"));
  CHECK(is_job(ask(*other, {"LPOP", "jobs"})));
  CHECK(is_job(pop(many, 3, 1, 1)));
  CHECK(is_job(pop(many, 4, 2, 2)));
  CHECK(jobs_left() == ":38\r\n");
  CHECK(sim.violations().empty());
}

TEST_CASE_FIXTURE(CrowdedShard, "kept replies: workers that take one large job each do not stop the shard") {
  for (int i = 0; i < 40; ++i) REQUIRE(is_job(ask(connect(), {"BLPOP", "jobs", "0"})));
  CHECK(ask(*other, {"SET", "k", "v"}) == "+OK\r\n");
  CHECK(is_job(pop(*other, 8, 1, 1)));
}

TEST_CASE_FIXTURE(CrowdedShard, "kept replies: they go at their deadline although no command comes") {
  deadline = loops.front()->wall_ms() + 3000;
  REQUIRE(is_job(pop(*other, 8, 1, 1)));
  const auto keeps_none = [](const SimServer& one) { return one.program->replica().reply_bytes == 0; };
  CHECK(sim.run_until([&] { return std::ranges::all_of(cluster.servers(), keeps_none); }, seconds(6)));
}

}  // namespace
}  // namespace ringhold::sim
