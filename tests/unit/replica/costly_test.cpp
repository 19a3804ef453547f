// What enters a log is small, or the leader has executed it within its budget.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/resp/reply_parser.h"
#include "dataserver/load/load_step.h"
#include "dataserver/load/step_runner.h"
#include "tests/unit/replica/two_replicas.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::testing {
namespace {

constexpr std::size_t kValueBytes = 50'000;

struct SmallShard : TwoReplicas {
  SmallShard() {
    apply({{"SET", "weight_1", large}, {"SET", "k", large}});
    Words push = {"RPUSH", "list"};
    push.insert(push.end(), 200, "1");
    apply_one(push);
    leader->memory = {10 * kValueBytes, {}};
  }

  const std::string large = std::string(kValueBytes, 'x');
  const ShrunkLimit overdraft{memory_limits.memory_overdraft_bytes, kValueBytes};
  const ShrunkLimit scratch{memory_limits.scratch_bytes_max, kValueBytes};
};

TEST_CASE_FIXTURE(SmallShard, "costly: a SORT that has no room does not enter the log") {
  const Words sort = {"SORT", "list", "GET", "weight_*", "STORE", "sorted"};
  Words sent = sort;
  SUBCASE("alone") {}
  SUBCASE("in a transaction") {
    sent = transaction({sort, {"INCR", "n"}});
  }
  SUBCASE("in a script") {
    sent = script("return redis.pcall('SORT', 'list', 'GET', 'weight_*', 'STORE', 'sorted')");
  }
  const std::string entry = run_uncommitted({sent});
  CHECK(entry.find("weight_*") == std::string::npos);
  CHECK(commit(entry).front().find("OOM") != std::string::npos);
  CHECK(follower->store.live_bytes() < 3 * kValueBytes);
  CHECK(agree());
}

TEST_CASE_FIXTURE(SmallShard,
                  "costly: a read in the log has the leader's bound, and its refusal counts as no write") {
  Words push = {"RPUSH", "long"};
  push.insert(push.end(), 50'000, "1");
  apply({push, {"WATCH", "k"}});
  CHECK(apply_one({"SORT_RO", "long", "LIMIT", "0", "1"}).starts_with("-OOM"));
  CHECK(run_ahead({{"SETBIT", "bits", "1", "1"}, {"SORT_RO", "long", "LIMIT", "0", "1"}})
            .back()
            .starts_with("-OOM"));
  CHECK(agree());
}

TEST_CASE_FIXTURE(SmallShard, "costly: new consumers are refused at the ceiling") {
  apply({{"XADD", "s", "1", "f", "v"}, {"XGROUP", "CREATE", "s", "g", "$"}});
  std::vector<Words> reads;
  reads.reserve(100);
  for (int i = 0; i < 100; ++i)
    reads.push_back(
        {"XREADGROUP", "GROUP", "g", large + std::to_string(i), "COUNT", "1", "STREAMS", "s", "0"});
  CHECK(run_ahead(reads).back().starts_with("-OOM"));
  CHECK(follower->store.live_bytes() < leader->memory.ceiling(leader->store) + 3 * kValueBytes);
  CHECK(run_ahead({{"XGROUP", "DELCONSUMER", "s", "g", large + "0"}}).front() == ":0\r\n");
  CHECK(agree());
}

TEST_CASE_FIXTURE(SmallShard, "costly: all replicas go by the bound on replies in the head of a batch") {
  apply_one({"RPUSH", "jobs", large, large});
  SUBCASE("their own is larger") {
    reply_bytes_max = kValueBytes;
    CHECK(apply_one({"LPOP", "jobs", "2"}).starts_with("-ERR the reply is too large"));
    CHECK(follower->store.size() == 4);
  }
  SUBCASE("their own is smaller") {
    memory_limits.reply_bytes_max = kValueBytes;
    CHECK(apply_one({"LPOP", "jobs", "2"}).starts_with("*2"));
    CHECK(follower->store.size() == 3);
  }
  CHECK(agree());
}

TEST_CASE_FIXTURE(SmallShard,
                  "costly: a step of a load fails on all replicas at the command that has no room") {
  LoadSpec spec{.name = 1, .run = 2, .databases = DatabaseSet(1U << 3U)};
  spec.has_commands = true;
  REQUIRE(apply_one({"LOAD", "BEGIN", "-", "11", encode_load_begin({spec, 0, {}})}) == "+OK\r\n");
  StepWriter writer;
  writer.add_phase(LoadPhase::kLoading);
  writer.add_command(Database{3}, std::vector<std::string_view>{"SET", "source", large});
  const auto args_of = [](const std::string& step) {
    return std::vector<std::string_view>{"LOAD", "STEP", "-", step};
  };
  for (int i = 0; i < 100; ++i)
    writer.add_command(Database{3}, std::vector<std::string_view>{"COPY", "source", std::to_string(i)});
  const std::string step = writer.take({11, 0, "start"});
  CHECK(growth_of_step(args_of(step)).is_costly);

  CHECK(run_ahead({{"LOAD", "STEP", "-", step}}).front().find("OOM") != std::string::npos);
  CHECK(follower->store.live_bytes() <= leader->memory.ceiling(leader->store));
  const LoadJob& at_leader = leader->shard.loader().jobs().at(0);
  const LoadJob& at_follower = follower->shard.loader().jobs().at(0);
  CHECK(at_follower.counts.commands > 2);
  CHECK(at_follower.counts.commands == at_leader.counts.commands);
  CHECK(at_follower.error == at_leader.error);
  CHECK(at_follower.next_step == at_leader.next_step);
  CHECK(agree());
}

}  // namespace
}  // namespace ringhold::testing
