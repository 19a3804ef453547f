#include "dataserver/replica/slot_locks.h"

#include <doctest/doctest.h>

#include "dataserver/replica/group_part.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/replica/transaction_part.h"
#include "dataserver/store/memory/evictor.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

std::string part_with(const std::vector<std::string_view>& command) {
  BareTransaction commands;
  commands.add(command);
  return TransactionPartWriter().encode(commands, RespVersion::k2, 1);
}

// Each number is a member's home slot, and the sequence number of its stamp.
CommitStep commit_of(std::uint8_t attempt, const std::vector<std::uint16_t>& members) {
  CommitStep step;
  step.outcome.attempt.bytes[0] = attempt;
  step.outcome.parts.push_back({.token = 1, .work = "work"});
  for (const std::uint16_t number : members) {
    step.outcome.members.push_back(
        {.home_slot = {number}, .stamp = {7, number, 1, 100}, .reply_shape = "shape"});
    step.outcome.members.back().shares.push_back({0, true});
  }
  return step;
}

// A shard without a log, to which commands and steps are applied at a given time.
struct LockedShard {
  std::string run(std::vector<std::string_view> args, UnixMs now) {
    ByteBuffer bytes;
    ReplyWriter reply(bytes, RespVersion::k2);
    CommandContext context = state.begin_command(args, {}, /*is_write=*/true, now, ++seed, reply);
    state.execute(*find_command_row(args), context, nullptr);
    return std::string(bytes.view());
  }
  template <typename Step>
  StepAnswer step(std::string_view kind, const Step& one, UnixMs now) {
    return answer_in_reply(run({"transact_step", kind, "", encode_step(one)}, now));
  }
  StepAnswer lock(std::uint8_t attempt, UnixMs now) {
    return step("L", LockStep{.claim = {.attempt = {{attempt}}, .slots = {slot_of("key")}}}, now);
  }
  StepAnswer increment(std::uint8_t attempt, std::uint64_t token, UnixMs now) {
    const std::string work = part_with({"incr", "key"});
    return step("U", UnlockStep{.attempt = {{attempt}}, .token = token, .work = work}, now);
  }

  Store store{StoreOptions{}};
  ShardState state{store, kOwnLevel};
  std::uint64_t seed = 0;
};

TEST_CASE("locks: time stands still in a locked slot") {
  LockedShard shard;
  shard.run({"set", "key", "41", "pxat", "2000"}, 1000);
  const StepAnswer grant = shard.lock(1, 1500);
  REQUIRE(grant.verdict == StepVerdict::kDone);
  shard.store.expire_slice(3000, 100);
  CHECK(shard.store.evictor().evict_slice(3000, 0, 100, {EvictionPolicy::kAllKeysLru}) == 0);
  CHECK(shard.run({"get", "key"}, 3000) == "$-1\r\n");
  CHECK(shard.increment(1, grant.token, 3000).text == "*1\r\n:42\r\n");
  // It has kept its deadline, instead of becoming a new key that lasts.
  shard.store.expire_slice(3000, 100);
  CHECK(shard.store.size() == 0);
}

TEST_CASE("locks: a lock on a key leaves the other keys of its slot alone") {
  LockedShard shard;
  const Slot slot = slot_of("key");
  std::string neighbour;
  for (int i = 0; neighbour.empty() || slot_of(neighbour) != slot; ++i) neighbour = std::to_string(i);
  const auto lock = [&](std::uint8_t attempt, LockNames keys) {
    return shard
        .step("L", LockStep{.claim = {.attempt = {{attempt}}, .slots = {slot}, .keys = std::move(keys)}},
              1500)
        .verdict;
  };
  for (const std::string_view key : {std::string_view("key"), std::string_view(neighbour)})
    shard.run({"set", key, "1", "pxat", "2000"}, 1000);
  REQUIRE(lock(1, {LockName::of("key", slot)}) == StepVerdict::kDone);
  CHECK(lock(2, {LockName::of("{key}tagged", slot)}) == StepVerdict::kTaken);
  CHECK(lock(3, {}) == StepVerdict::kTaken);
  CHECK(shard.run({"incr", neighbour}, 3000) == ":1\r\n");
  CHECK(lock(4, {LockName::of(neighbour, slot)}) == StepVerdict::kDone);
}

TEST_CASE("locks: the names of keys are part of the log's format") {
  const LockName name = LockName::of("{user:7}:name", slot_of("user:7"));
  const LockStep step{.claim = {.slots = {name.slot}, .keys = {name}, .admits_reads = true}};
  std::string hex;
  for (const char byte : encode_step(step)) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  CHECK(hex == std::string(64, '0') + "808001000001dc150101dc15b5e69ef50000");
}

TEST_CASE("locks: late copies of LOCK and UNLOCK execute no part twice") {
  LockedShard shard;
  const StepAnswer grant = shard.lock(1, 1000);
  CHECK(shard.lock(1, 1001).token == grant.token);
  CHECK(shard.lock(2, 1001).verdict == StepVerdict::kTaken);
  CHECK(shard.increment(1, grant.token, 1002).text == "*1\r\n:1\r\n");
  CHECK(shard.lock(1, 1003).token != grant.token);
  CHECK(shard.increment(1, grant.token, 1004).text == "*1\r\n:1\r\n");
  CHECK_FALSE(shard.state.locks().any());
  shard.state.locks().advance(1003 + limits::kPartReplyTime.count());
  CHECK(shard.state.locks().empty());
  CHECK(shard.increment(1, grant.token, 40'000).verdict == StepVerdict::kLost);
  CHECK(shard.run({"get", "key"}, 40'000) == "$1\r\n1\r\n");
}

TEST_CASE("locks: a step takes effect only in a log that has reached its archive time") {
  LockedShard shard;
  CommitStep commit = commit_of(1, {1});
  commit.not_before = 2000;
  commit.outcome.members.front().stamp = {};
  shard.state.set_archive_time(1999);
  CHECK(shard.step("C", commit, 1000).verdict == StepVerdict::kEarly);
  shard.state.set_archive_time(2000);
  CHECK(shard.step("C", commit, 1000).verdict == StepVerdict::kDone);
  CHECK(shard.step("A", AskStep{{{1}}}, 1000).verdict == StepVerdict::kTaken);
  CHECK(shard.step("F", ForgetStep{.not_before = 2001, .attempt = {{1}}, .replies = {""}}, 1000).verdict ==
        StepVerdict::kEarly);
  CHECK(shard.step("U", UnlockStep{.not_before = 2001}, 1000).verdict == StepVerdict::kEarly);
  CHECK(shard.state.locks().outcomes().size() == 1);
}

TEST_CASE("locks: a savepoint takes back locks, and their hold on time") {
  LockedShard shard;
  const StepAnswer grant = shard.lock(1, 1000);
  shard.state.locks().set_savepoint();
  shard.increment(1, grant.token, 2000);
  shard.lock(2, 2000);
  shard.state.locks().roll_back();
  CHECK(shard.state.locks().locked_since(LockName::of("key", slot_of("key"))) == 1000);
  CHECK(shard.state.locks().reply_of(grant.token) == nullptr);
}

TEST_CASE("locks: a step that is cut off or changed harms nothing") {
  std::string whole;
  SUBCASE("alone") {
    whole = encode_step(commit_of(1, {1}));
  }
  SUBCASE("a group") {
    whole = encode_step(commit_of(1, {1, 2}));
  }
  LockedShard shard;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CHECK(answer_in_reply(shard.run({"transact_step", "C", "", whole.substr(0, size)}, 1)).verdict ==
          StepVerdict::kUnknown);
    std::string changed = whole;
    changed[size] = '\xff';
    for (const char* kind : {"L", "C", "U", "F", "A", ""})
      CHECK(shard.run({"transact_step", kind, "", changed}, 1).starts_with('$'));
  }
}

TEST_CASE("locks: a lone transaction keeps the form of level 13") {
  ByteBuffer old;
  WireWriter out(old);
  out.id({{1}});
  old.append(std::string_view("\3\0", 2));  // home slot, time
  out.u64(7);
  old.append(std::string_view("\3\1\x64\0\5shape\1", 11));
  out.id({});
  out.varint(0);
  out.u64(1);
  out.bytes("work");
  CHECK(encode_step(commit_of(1, {3}).outcome) == old.view());
  const auto read = decode_step<TransactionOutcome>(old.view());
  REQUIRE(read.has_value());
  CHECK(encode_step(*read) == old.view());
}

TEST_CASE("locks: the COMMIT of a group counts whole or not at all") {
  LockedShard shard;
  REQUIRE(shard.step("C", commit_of(1, {2}), 10).verdict == StepVerdict::kDone);
  CommitStep group = commit_of(2, {1, 2, 3, 4});
  group.outcome.members[0].shares.clear();
  group.outcome.members[3].stamp.deadline = 9;
  CHECK(shard.step("C", group, 10).offenders == std::vector<std::uint64_t>{1, 3});
  CHECK(shard.state.locks().outcomes().size() == 1);
  CHECK_FALSE(shard.state.records().has({7, 1}));
}

TEST_CASE("locks: each member of a group keeps its stamp, its home slot and its reply") {
  LockedShard shard;
  CommitStep group = commit_of(1, {1, 2, 3});
  group.outcome.members[1].shares.clear();
  REQUIRE(shard.step("C", group, 10).verdict == StepVerdict::kDone);
  CHECK(shard.step("C", commit_of(2, {2}), 10).text == "shape");

  ByteBuffer snapshot;
  WireWriter out(snapshot);
  shard.state.locks().write(out);
  LockedShard restarted;
  WireReader in(snapshot.view());
  REQUIRE(restarted.state.locks().read(in));
  CHECK(restarted.state.locks().pinned().to_ulong() == 0b1010U);
  CHECK(restarted.step("C", commit_of(2, {3}), 10).verdict == StepVerdict::kTaken);
  restarted.step(
      "F", ForgetStep{.attempt = {{1}}, .replies = std::vector<std::string_view>{"first", "third"}}, 10);
  CHECK(restarted.step("C", commit_of(2, {1}), 10).text == "first");
  CHECK(restarted.step("C", commit_of(2, {3}), 10).text == "third");
}

TEST_CASE("locks: a group's parts run once and in order, and one large reply costs no other") {
  const testing::ShrunkLimit page(limits::reply_page_bytes, 100);
  const testing::ShrunkLimit room(limits::kept_transaction_replies_bytes_max, 1000);
  LockedShard shard;
  const std::string large(2000, 'v');
  shard.run({"set", "{key}large", large}, 1);
  const std::string work = join_parts({part_with({"incr", "key"}), part_with({"get", "{key}large"}),
                                       part_with({"getdel", "{key}large"}), part_with({"incr", "key"})});
  UnlockStep unlock{.attempt = {{1}}, .token = shard.lock(1, 1).token, .work = work};
  const std::string first_page = shard.step("U", unlock, 2).text;
  CHECK(replies_in(first_page) == std::vector<std::string_view>{"*1\r\n:1\r\n", ""});
  CHECK(shard.step("U", unlock, 2).text == first_page);
  unlock.work = {};
  unlock.first_reply = 2;
  CHECK(shard.step("U", unlock, 2).text.ends_with(large + "\r\n"));
  unlock.first_reply = 3;
  CHECK(shard.step("U", unlock, 2).text.ends_with(":2\r\n"));
  CHECK(shard.run({"get", "key"}, 3) == "$1\r\n2\r\n");
}

}  // namespace
}  // namespace ringhold
