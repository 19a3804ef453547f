// The rules of dataserver/load/README.md, on a state without a server.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/old_levels.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/load/load_step.h"
#include "dataserver/replica/shard_state.h"

namespace ringhold {
namespace {

constexpr Database kLoaded{3};
constexpr std::uint64_t kFirstToken = 11;

struct LoadedShard {
  std::string call(const std::vector<std::string>& words, Database database = kLoaded) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    const CommandRow* row = find_command_row(args);
    REQUIRE(row != nullptr);
    ByteBuffer out;
    ReplyWriter reply(out, RespVersion::k2);
    CommandContext context = state.begin_command(args, database, !row->is_read_only(), now, 1, reply);
    state.execute(*row, context, nullptr);
    const std::string_view text = out.view();
    // The first word of an error, the content of a string, or the one line.
    if (text.starts_with('-')) return std::string(text.substr(0, text.find(' ')));
    const std::size_t begin = text.starts_with('$') && text[1] != '-' ? text.find('\n') + 1 : 0;
    return std::string(text.substr(begin, text.size() - 2 - begin));
  }
  std::string begin(std::uint64_t token = kFirstToken, std::uint64_t expected = 0) {
    return call({"LOAD", "BEGIN", "-", std::to_string(token), encode_load_begin({spec, expected, {}})});
  }
  std::string step(std::uint64_t number, std::uint64_t token = kFirstToken) {
    return call({"LOAD", "STEP", "-", writer.take({token, number, "at " + std::to_string(number)})});
  }
  std::string end(const std::string& how) {
    return call({"LOAD", "END", "-", std::to_string(spec.run), how});
  }
  // Step 0.
  void start() {
    REQUIRE(begin() == "+OK");
    writer.add_phase(LoadPhase::kLoading);
    if (spec.mode == LoadMode::kClose) writer.add_clear(kLoaded, nullptr);
    REQUIRE(step(0) == "+OK");
  }
  void finish(std::uint64_t number) {
    writer.add_complete();
    REQUIRE(step(number) == "+OK");
    REQUIRE(end("DONE") == "+OK");
  }
  void add_string(std::string_view key, std::string_view value, UnixMs deadline = kNoDeadline) {
    writer.add_key({.deadline = deadline, .database = kLoaded}, key, Items(&value, 1));
  }
  void add_increment() {
    const std::string_view words[] = {"INCR", "count"};
    writer.add_command(kLoaded, words);
  }

  UnixMs now = 1000;
  Store store{{}};
  ShardState state{store, kOwnLevel};
  LoadSpec spec{.name = 1, .run = 2, .databases = DatabaseSet(1U << kLoaded.number), .title = "restore"};
  StepWriter writer;
};

TEST_CASE_FIXTURE(LoadedShard, "load: clients see nothing of a database until the job ends") {
  call({"SET", "old", "1"});
  start();
  add_string("new", "2");
  CHECK(step(1) == "+OK");
  CHECK(call({"GET", "new"}) == "-LOADING");
  CHECK(call({"SET", "mine", "1"}) == "-LOADING");
  CHECK(call({"FLUSHALL"}, Database{4}) == "-LOADING");
  CHECK(call({"SET", "elsewhere", "1"}, Database{4}) == "+OK");
  CHECK(end("DONE") == "-ORDER");
  finish(2);
  CHECK(call({"GET", "new"}) == "2");
  CHECK(call({"GET", "old"}) == "$-1");
  CHECK(call({"GET", "elsewhere"}, Database{4}) == "1");
}

TEST_CASE_FIXTURE(LoadedShard, "load: a job waits for this shard's slots to move, and not for another's") {
  Topology topology;
  topology.wanted.assign(kSlotCount, 0);
  topology.wanted[7] = 1;
  spec.databases = DatabaseSet(1);
  const auto begin_at = [&](const SlotSet& served) {
    const std::string encoded = encode_load_begin({spec, 0, {}});
    const std::vector<std::string_view> args = {"LOAD", "BEGIN", "-", "11", encoded};
    ByteBuffer out;
    ReplyWriter reply(out, RespVersion::k2);
    CommandContext context = state.begin_command(args, Database{}, /*is_write=*/true, now, 1, reply);
    ShardLoader(store).execute(*find_command_row(args), context, {&topology, served, {}});
    return std::string(out.view());
  };
  CHECK(begin_at(SlotSet().set(7)).find(kLoadMoving) == 1);
  CHECK(begin_at(SlotSet().set(8)) == "+OK\r\n");
}

TEST_CASE_FIXTURE(LoadedShard, "load: a step is applied once, and in order") {
  spec.has_commands = true;
  start();
  for (const auto& [number, reply] : {std::pair{1, "+OK"}, {1, "+OK"}, {3, "-ORDER"}, {2, "+OK"}}) {
    add_increment();
    CHECK(step(static_cast<std::uint64_t>(number)) == reply);
  }
  CHECK(state.loader().jobs().at(0).position == "at 2");
  finish(3);
  CHECK(call({"GET", "count"}) == "2");
  add_increment();
  CHECK(step(4) == "-DISPLACED");
}

TEST_CASE_FIXTURE(LoadedShard, "load: only the process that has begun last sends steps") {
  start();
  CHECK(begin(12, kFirstToken) == "+OK");
  CHECK(step(1) == "-DISPLACED");
  CHECK(begin() == "-DISPLACED");
  CHECK(step(1, 12) == "+OK");
  spec.name = 7;
  spec.run = 8;
  CHECK(begin(13, 12) == "-ERR");
}

TEST_CASE_FIXTURE(LoadedShard, "load: an abort deletes nothing before the first step, and all after it") {
  call({"SET", "old", "1"});
  REQUIRE(begin() == "+OK");
  CHECK(end("ABORT") == "+OK");
  CHECK(call({"GET", "old"}) == "1");
  state.clear_transfers();
  start();
  add_string("half", "1");
  REQUIRE(step(1) == "+OK");
  CHECK(end("ABORT") == "+OK");
  CHECK(call({"DBSIZE"}) == ":0");
}

TEST_CASE_FIXTURE(LoadedShard,
                  "load: a merge keeps what exists, and shows a large value only when it is whole") {
  spec.mode = LoadMode::kKeep;
  call({"SET", "both", "mine"});
  start();
  add_string("both", "theirs");
  add_string("over", "1", now);
  const BackupKey list{.type = ValueType::kList, .database = kLoaded};
  const std::string_view items[] = {"a", "b"};
  writer.add_part(list, "list", {"{list}part", 0, false}, items);
  REQUIRE(step(1) == "+OK");
  CHECK(call({"LLEN", "list"}) == ":0");
  writer.add_part(list, "list", {"{list}part", 2, true}, items);
  finish(2);
  CHECK(call({"LLEN", "list"}) == ":4");
  CHECK(call({"GET", "both"}) == "mine");
  CHECK(call({"DBSIZE"}) == ":2");
  CHECK(state.loader().jobs().at(0).counts.kept == 1);
  CHECK(state.loader().jobs().at(0).counts.expired == 1);
}

TEST_CASE_FIXTURE(LoadedShard, "load: fields may expire between the parts of their hash") {
  start();
  const BackupKey hash{.type = ValueType::kHash, .database = kLoaded, .has_field_deadlines = true};
  const std::string names[] = {encode_field_item({"a", now + 5}), encode_field_item({"b", now + 500}),
                               encode_field_item({"c", 1})};
  const std::string_view items[] = {names[0], "1", names[1], "2", names[2], "3"};
  writer.add_part(hash, "h", {"{h}part", 0, false}, Items(items).first(2));
  writer.add_part(hash, "gone", {"{gone}part", 0, false}, Items(items).first(2));
  writer.add_key(hash, "over", Items(items).last(2));
  SUBCASE("a log of an earlier level takes none") {
    state.set_level(kLevelOfFieldDeadlines - 1);
    CHECK(step(1) != "+OK");
    CHECK(store.size() == 0);
  }
  SUBCASE("the others arrive") {
    REQUIRE(step(1) == "+OK");
    store.expire_slice(now += 100, SIZE_MAX);
    writer.add_part(hash, "h", {"{h}part", 2, true}, Items(items).last(4));
    writer.add_part(hash, "gone", {"{gone}part", 2, true}, Items(items).last(2));
    finish(2);
    CHECK(call({"HLEN", "h"}) == ":1");
    CHECK(call({"HPTTL", "h", "FIELDS", "1", "b"}) == "*1\r\n:400");
    CHECK(store.size() == 1);
    CHECK(state.loader().jobs().at(0).counts.expired == 2);
  }
}

TEST_CASE_FIXTURE(LoadedShard, "load: while an import follows, only its source expires keys") {
  spec.has_commands = true;
  start();
  add_string("count", "41", now + 5);
  REQUIRE(step(1) == "+OK");
  now += 100;
  add_increment();
  const std::string_view persist[] = {"PERSIST", "count"};
  writer.add_command(kLoaded, persist);
  finish(2);
  CHECK(call({"GET", "count"}) == "42");
}

TEST_CASE_FIXTURE(LoadedShard, "load: a job that comes from a file goes on where it was") {
  start();
  LoadedShard other;
  REQUIRE(other.state.decode_cache_state(state.encode_cache_state()));
  CHECK(other.call({"GET", "key"}) == "-LOADING");
  CHECK(other.step(2) == "-ORDER");
  CHECK(other.step(1) == "+OK");
}

// Beside the job in kLoaded, another one that follows a source into database 4.
struct TwoJobs : LoadedShard {
  static constexpr Database kOther{4};
  static constexpr std::uint64_t kOtherToken = 21;

  std::string begin_other(std::uint64_t expected = 0) {
    return call(
        {"LOAD", "BEGIN", "-", std::to_string(kOtherToken), encode_load_begin({other, expected, {}})});
  }
  void start_other() {
    REQUIRE(begin_other() == "+OK");
    const std::string_view value = "theirs";
    writer.add_phase(LoadPhase::kLoading);
    writer.add_clear(kOther, nullptr);
    writer.add_key({.deadline = now + 5, .database = kOther}, "key", Items(&value, 1));
    writer.add_phase(LoadPhase::kReadable);
    REQUIRE(step(0, kOtherToken) == "+OK");
  }

  LoadSpec other{.name = 5, .run = 6, .databases = DatabaseSet(1U << kOther.number), .has_commands = true};
};

TEST_CASE_FIXTURE(TwoJobs, "load: a job begins and ends without touching the one beside it") {
  start_other();
  start();
  add_string("key", "mine");
  CHECK(step(1) == "+OK");
  now += 100;
  CHECK(call({"GET", "key"}) == "-LOADING");
  CHECK(call({"GET", "key"}, kOther) == "theirs");
  SUBCASE("done") {
    finish(2);
  }
  SUBCASE("given up") {
    CHECK(end("ABORT") == "+OK");
  }
  CHECK(call({"SET", "key", "1"}) == "+OK");
  CHECK(call({"GET", "key"}, kOther) == "theirs");
  CHECK(call({"SET", "key", "1"}, kOther) == "-READONLY");
  CHECK(state.loader().pinned() == units_of(other.databases));
  add_string("stray", "1");
  CHECK(step(1, kOtherToken) == "-FAILED");
}

TEST_CASE_FIXTURE(TwoJobs,
                  "load: jobs do not share a database or the functions, nor a log of an earlier level") {
  spec.has_functions = true;
  start();
  SUBCASE("a database") {
    other.databases.add(kLoaded);
  }
  SUBCASE("functions") {
    other.has_functions = true;
  }
  SUBCASE("the level") {
    state.set_level(kLevelOfSeveralJobs - 1);
  }
  // A loader of an earlier release expects the token of whichever job it has seen.
  CHECK(begin_other(kFirstToken) == "-ERR");
  finish(1);
  CHECK(begin_other(kFirstToken) == "+OK");
  CHECK(state.loader().jobs().size() == (other.has_functions ? 2 : 1));
}

TEST_CASE_FIXTURE(TwoJobs, "load: a file has all jobs, and the users that were left out") {
  start_other();
  writer.add_left_out_users(LeftOutUsers::kUsers);
  start();
  LoadedShard copy;
  REQUIRE(copy.state.decode_cache_state(state.encode_cache_state()));
  CHECK(copy.state.loader().left_out_users() == LeftOutUsers::kUsers);
  CHECK(copy.store.held() == other.databases);
  CHECK(copy.step(1) == "+OK");
  CHECK(copy.step(1, kOtherToken) == "+OK");
}

TEST_CASE_FIXTURE(LoadedShard, "load: a shard has a bounded number of jobs, and forgets ended ones first") {
  spec.databases = {};
  for (std::uint64_t number = 1; number <= limits::kLoadJobsMax; ++number) {
    spec.name = spec.run = number;
    REQUIRE(begin(number) == "+OK");
  }
  spec.name = spec.run = 1000;
  CHECK(begin(1000) == "-ERR");
  CHECK(call({"LOAD", "END", "-", "7", "ABORT"}) == "+OK");
  CHECK(begin(1000) == "+OK");
  CHECK(state.loader().jobs().size() == limits::kLoadJobsMax);
}

}  // namespace
}  // namespace ringhold
