#include "dataserver/dispatch/admission.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/command/lookup_error.h"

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
  const std::string bytes(limits::replica_command_bytes_max + limits::kMiB + 1, 'x');
  const Words set = {"set", "k", "v"};
  CHECK(verdict_on(set, kByLog, {.encoded = std::string_view(bytes).substr(1)}).action == Action::kLog);
  CHECK(verdict_on(set, kByLog, {.encoded = bytes}).error ==
        "ERR a command to a shard with --data-dir is limited to 16 MB");
  CHECK(verdict_on(set, kCache, {.encoded = bytes}).action == Action::kRun);
}

}  // namespace
}  // namespace ringhold
