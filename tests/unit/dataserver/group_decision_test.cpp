// Which members of a group are committed together. One shard has all slots, and its grant is made up.
#include "dataserver/transactions/group_decision.h"

#include <doctest/doctest.h>

#include "common/resp/memory_errors.h"
#include "dataserver/replica/group_part.h"
#include "dataserver/transactions/step_log.h"

namespace ringhold {
namespace {

struct DecidedGroup final : Clock, Rng {
  explicit DecidedGroup(const std::vector<std::vector<std::string_view>>& commands) {
    const auto topology = std::make_shared<Topology>();
    topology->shards.emplace_back();
    std::vector<PlannedCommandPtr> planned;
    for (const std::vector<std::string_view>& args : commands) {
      const ByteBuffer atomic = encoded_arguments(wrap_in_atomic(*find_command_row(args), args, "home"));
      planned.push_back(
          *plan_command(std::make_shared<const std::string>(atomic.view()), RespVersion::k2, topology));
    }
    plan = std::make_shared<const GroupPlan>(plan_group(planned));
    grant.verdict = StepVerdict::kDone;
    grant.level = kOwnLevel;
    grant.lock_time = 1000;
    grant.value_bytes_max = grant.room_bytes = grant.step_bytes_max = grant.reply_room_bytes = limits::kMiB;
  }

  // A letter for each member: deferred, absent (-), accepted, refused.
  std::string decide(std::optional<std::size_t> absent = std::nullopt) {
    GroupDecision decision(plan, {grant});
    if (absent) decision.leave_out(*absent);
    Store scratch{StoreOptions{}};
    decision.decide({scratch, *this}, *this);
    CHECK(scratch.size() == 0);
    std::string fates;
    for (std::size_t member = 0; member < plan->members.size(); ++member)
      fates += std::string_view("d-ar").at(static_cast<std::size_t>(decision.member(member).fate));
    outcome = decision.take_commit().outcome;
    return fates;
  }

  MonoTime turn_time() const override { return {}; }
  MonoTime now() const override { return {}; }
  UnixMs wall_ms() const override { return 0; }
  std::uint64_t next() override { return 1; }

  std::shared_ptr<const GroupPlan> plan;
  LockGrant grant;
  TransactionOutcome outcome;
};

TEST_CASE("groups: copies show what members write on them, but not what parts write") {
  DecidedGroup group({{"msetnx", "a", "1", "b", "1"},
                      {"msetnx", "b", "2", "c", "2"},
                      {"mset", "c", "3", "d", "3"},
                      {"rename", "c", "e"},
                      {"rename", "a", "e"}});
  CHECK(group.plan->shares.front().copied.all().size() == 4);
  REQUIRE(group.decide() == "aaada");
  CHECK(group.outcome.members[1].reply_shape == ":0\r\n");
  CHECK(parts_in(group.outcome.parts.at(0).work).size() == 3);
}

TEST_CASE("groups: a WATCH behind a write waits for the next group") {
  const std::vector<std::string_view> watching = {"transact", "1", "a", "1", "a", "state", "2", "incr", "b"};
  CHECK(DecidedGroup({{"mget", "a", "b"}, watching, {"del", "a", "c"}, watching}).decide() == "aaad");
}

TEST_CASE("groups: each move takes the next element, also if a member has left") {
  const std::vector<std::string_view> move = {"lmove", "a", "b", "left", "left"};
  DecidedGroup group({move, move, move, {"lmove", "a", "b", "right", "left"}, {"rpoplpush", "b", "c"}});
  group.grant.probe_replies = {"$1\r\nx\r\n", ":0\r\n",  "$1\r\ny\r\n", "$-1\r\n",
                               "$1\r\ny\r\n", "$-1\r\n", ":0\r\n"};
  REQUIRE(group.plan->shares.front().probes.all().size() == group.grant.probe_replies.size());
  REQUIRE(group.decide() == "aaadd");
  CHECK(group.outcome.members[1].reply_shape.ends_with("y\r\n"));
  CHECK(group.outcome.members[2].reply_shape == "$-1\r\n");
  REQUIRE(group.decide(0) == "-aadd");
  CHECK(group.outcome.members[0].reply_shape.ends_with("x\r\n"));
  group.grant.probe_replies.resize(2);
  CHECK(group.decide() == "adddd");
}

TEST_CASE("groups: an element of a set moves once") {
  DecidedGroup group({{"smove", "a", "b", "x"},
                      {"smove", "a", "c", "x"},
                      {"smove", "b", "c", "x"},
                      {"smove", "a", "b", "y"}});
  group.grant.probe_replies.assign(group.plan->shares.front().probes.all().size(), ":1\r\n");
  CHECK(group.decide() == "adda");
}

TEST_CASE("groups: room, sizes and replies are summed, and only what fails alone is refused") {
  const std::string large(600'000, 'v');
  DecidedGroup writes(
      {{"set", "a", large}, {"set", "b", large}, {"mset", "a", large, "b", large}, {"set", "c", "small"}});
  SUBCASE("by room") {
    writes.grant.step_bytes_max = limits::kGiB;
  }
  SUBCASE("by the size of the UNLOCK") {
    writes.grant.room_bytes = limits::kGiB;
  }
  CHECK(writes.decide() == "adra");
  DecidedGroup reads({{"lrange", "a", "0", "-1"}, {"lpop", "a", "2"}, {"lpop", "a"}, {"lpush", "a", "x"}});
  reads.grant.sizes.push_back({600'000, 100});
  CHECK(reads.decide() == "adaa");
}

TEST_CASE("groups: replies are estimated with the writes of earlier members") {
  const std::string large(300'000, 'v');
  for (const std::string_view write : {"set", "append"}) {
    DecidedGroup group(
        {{write, "a", large}, {write, "a", large}, {"get", "a"}, {"get", "a"}, {"get", "a"}, {"get", "a"}});
    group.grant.sizes.emplace_back();
    group.grant.room_bytes = limits::kGiB;
    CHECK(group.decide() == (write == "set" ? "aaaaad" : "aaaddd"));
  }
}

TEST_CASE("groups: small reads of a large key go together") {
  DecidedGroup group({{"zrevrange", "a", "0", "9", "withscores"},
                      {"zrange", "a", "-10", "-1"},
                      {"zrange", "a", "0", "-1"},
                      {"zrange", "a", "0", "9", "byscore"},
                      {"bitcount", "a"}});
  group.grant.sizes.push_back({limits::kGiB, 100});
  CHECK(group.decide() == "aadda");
  DecidedGroup behind_large({{"smembers", "a"}, {"sadd", "a", "x"}});
  behind_large.grant.sizes = group.grant.sizes;
  CHECK(behind_large.decide() == "aa");
}

TEST_CASE("groups: nobody sees what a refused member has written on the copies") {
  DecidedGroup group({{"msetnx", "a", "1", "b", "1"}, {"lcs", "a", "b"}, {"del", "a", "b"}});
  group.grant.is_full = true;
  CHECK(group.decide() == "rda");
}

TEST_CASE("groups: a part names the first slot that was locked, by which a restore finds it") {
  DecidedGroup group({{"incr", "b"}, {"incr", "a"}});
  REQUIRE(slot_of("b").value < slot_of("a").value);
  group.grant.missing = {slot_of("b")};
  REQUIRE(group.decide(0) == "-a");
  CHECK(group.outcome.parts.at(0).slot == slot_of("a"));
}

TEST_CASE("steps: an answer has the type of its error") {
  const auto failure_of = [](std::string_view reply) { return typed_answer(classify_reply(reply)).failure; };
  CHECK(failure_of("-CLUSTERDOWN no leader\r\n") == StepFailure::kTransient);
  CHECK(failure_of("-UNCERTAIN no answer\r\n") == StepFailure::kTransient);
  CHECK(failure_of(kNoBufferMemory) == StepFailure::kNoBuffer);
  CHECK(failure_of(reply_too_large(false)) == StepFailure::kAnswerTooLarge);
  CHECK(failure_of(kRequestBeyondBufferMemory) == StepFailure::kPermanent);
}

}  // namespace
}  // namespace ringhold
