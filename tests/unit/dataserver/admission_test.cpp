#include "dataserver/dispatch/admission.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/command/lookup_error.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

using Words = std::vector<std::string_view>;

constexpr AdmissionFacts kCache{};
constexpr AdmissionFacts kLeader{.deduplicates = true};
constexpr AdmissionFacts kByLog{.deduplicates = true, .needs_log = true};

Verdict verdict_on(const Words& args, const AdmissionFacts& facts, Call call = {}) {
  call.row = find_command(args).row;
  REQUIRE(call.row != nullptr);
  call.args = args;
  Verdict verdict = admit(call, facts);
  CHECK((verdict.action == Action::kRefuse) == !verdict.error.empty());
  return verdict;
}

TEST_CASE("admit: a command runs, enters the log, or waits") {
  CHECK(verdict_on({"set", "k", "v"}, kCache).action == Action::kRun);
  CHECK(verdict_on({"set", "k", "v"}, kByLog).action == Action::kLog);
  CHECK(verdict_on({"get", "k"}, kLeader).action == Action::kRun);
  CHECK(verdict_on({"get", "k"}, kByLog).action == Action::kLog);
  CHECK(verdict_on({"call_script", "1", "k", "x", "x", "x"}, kCache).action == Action::kRunScript);
  CHECK(verdict_on({"call_script", "1", "k", "x", "x", "x"}, kByLog).action == Action::kLog);
  CHECK(verdict_on({"blpop", "k", "0"}, kCache).action == Action::kWait);
  CHECK(verdict_on({"blpop", "k", "0"}, kByLog).action == Action::kWait);
}

TEST_CASE("admit: BUSY comes before OOM, and both before a wait") {
  AdmissionFacts facts = kByLog;
  facts.has_room = false;
  const Words move = {"blmove", "a", "b", "left", "left", "0"};
  CHECK(verdict_on({"set", "k", "v"}, facts).error == kOutOfMemory);
  CHECK(verdict_on(move, facts).error == kOutOfMemory);
  facts.is_busy = true;
  CHECK(verdict_on({"set", "k", "v"}, facts).error == kBusy);
  CHECK(verdict_on(move, facts).error == kBusy);
}

TEST_CASE("admit: a full disk takes deletions while its reserve lasts, and then only flushes") {
  AdmissionFacts facts = kByLog;
  facts.disk = raft::DiskRoom::kReserve;
  CHECK(verdict_on({"set", "k", "v"}, facts).error == kDiskIsFull);
  CHECK(verdict_on({"call_script", "k", "eval", "return 1", "1", "k"}, facts).error == kDiskIsFull);
  for (const Words& words : {Words{"get", "k"}, Words{"del", "k"}, Words{"hdel", "k", "f"},
                             Words{"expire", "k", "1"}, Words{"xtrim", "k", "maxlen", "0"}})
    CHECK(verdict_on(words, facts).action == Action::kLog);
  const std::string large(2 * limits::kMiB, 'k');
  CHECK(verdict_on({"del", large}, facts, {.encoded = large}).error == kDiskIsFull);
  facts.disk = raft::DiskRoom::kNone;
  CHECK(verdict_on({"del", "k"}, facts).error == kDiskReserveIsUsedUp);
  CHECK(verdict_on({"flushall"}, facts).action == Action::kLog);
  facts.needs_log = false;
  CHECK(verdict_on({"get", "k"}, facts).action == Action::kRun);
}

TEST_CASE("admit: a cache refuses a stamped write, unless it is a numbered part") {
  Stamp stamp{.session = 1, .sequence = 1};
  CHECK(verdict_on({"set", "k", "v"}, kCache, {.stamp = &stamp}).error == kNoStamps);
  CHECK(verdict_on({"get", "k"}, kCache, {.stamp = &stamp}).action == Action::kRun);
  CHECK(verdict_on({"set", "k", "v"}, kByLog, {.stamp = &stamp}).action == Action::kLog);
  stamp.sharing = StampSharing::kNumbered;
  CHECK(verdict_on({"flushall"}, kCache, {.stamp = &stamp}).action == Action::kRun);
}

TEST_CASE("admit: the log limits the bytes of a command") {
  const testing::ShrunkLimit value(limits::durable_value_bytes_max, 8 * limits::kMiB);
  const std::string bytes(10 * limits::kMiB + 1, 'x');
  const Words set = {"set", "k", "v"};
  CHECK(verdict_on(set, kByLog, {.encoded = std::string_view(bytes).substr(1)}).action == Action::kLog);
  CHECK(verdict_on(set, kByLog, {.encoded = bytes}).error ==
        "ERR a command to a shard with --data-dir is limited to 10 MB");
  CHECK(verdict_on(set, kCache, {.encoded = bytes}).action == Action::kRun);
}

TEST_CASE("admit: the log limits each value, but not the payload of RESTORE") {
  const testing::ShrunkLimit value(limits::durable_value_bytes_max, limits::kMiB);
  const std::string larger(limits::kMiB + 1, 'x');
  const std::string_view largest = std::string_view(larger).substr(1);
  const Call call{.encoded = larger};
  CHECK(verdict_on({"rpush", "k", largest}, kByLog, call).action == Action::kLog);
  CHECK(verdict_on({"restore", "k", "0", larger}, kByLog, call).action == Action::kLog);
  for (const Words& words : {Words{"rpush", "k", larger},
                             Words{"transact", "1", "k", "0", "2", "incr", "k", "3", "set", "k", larger}})
    CHECK(verdict_on(words, kByLog, call).error ==
          "ERR a value on a shard with --data-dir is limited to 1 MB");
}

TEST_CASE("admit: a log of an older level takes only ordinary commands") {
  const testing::ShrunkLimit ordinary(limits::ordinary_command_bytes_max, limits::kMiB);
  const std::string bytes(2 * limits::kMiB + 1, 'x');
  const Words set = {"set", "k", "v"};
  AdmissionFacts facts = kByLog;
  CHECK(verdict_on(set, facts, {.encoded = bytes}).action == Action::kLog);
  facts.level = kLevelOfLargeCommands - 1;
  CHECK(verdict_on(set, facts, {.encoded = std::string_view(bytes).substr(1)}).action == Action::kLog);
  CHECK(verdict_on(set, facts, {.encoded = bytes}).error ==
        "ERR a command to a shard with --data-dir is limited to 1 MB until all its replicas are upgraded");
}

}  // namespace
}  // namespace ringhold
