// What applying an entry may cost: memory of keys, replies, words.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/old_levels.h"
#include "common/resp/reply_parser.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/unit/replica/two_replicas.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::testing {
namespace {

constexpr std::size_t kLarge = 80'000;
constexpr std::size_t kBound = 10 * kLarge;

std::size_t count_of(const Replies& replies, std::string_view start) {
  return static_cast<std::size_t>(
      std::count_if(replies.begin(), replies.end(),
                    [start](const std::string& reply) { return reply.starts_with(start); }));
}

Replies elements_of(const std::string& reply) {
  const auto elements = split_aggregate(reply);
  REQUIRE(elements.ok());
  return {elements->begin(), elements->end()};
}

// With the large value "k". The bound on replies is twice the largest value: room for two of it.
struct BoundedShard : TwoReplicas {
  explicit BoundedShard(ReleaseLevel level = kOwnLevel) : TwoReplicas(level) {
    apply_one({"SET", "k", large});
  }

  // `command` 40 times, with another key instead of "*".
  static std::vector<Words> repeated(const Words& command) {
    std::vector<Words> commands(40, command);
    for (std::size_t i = 0; i < commands.size(); ++i)
      std::replace(commands[i].begin(), commands[i].end(), std::string("*"), "key" + std::to_string(i));
    return commands;
  }

  const std::string large = std::string(kLarge, 'x');
  const ShrunkLimit replies{limits::transaction_reply_bytes_max, 1};
  const ShrunkLimit overdraft{memory_limits.memory_overdraft_bytes, 2 * kLarge};
  const ShrunkLimit backlog{limits::free_backlog_bytes, kLarge};
};

TEST_CASE_FIXTURE(BoundedShard, "bounds: a batch ends at --max-memory, at the same command on all replicas") {
  leader->memory = {kBound, {}};
  stamps = true;
  Words command;
  SUBCASE("COPY") {
    command = {"COPY", "k", "*"};
  }
  SUBCASE("SETRANGE") {
    command = {"SETRANGE", "*", "80000", "x"};
  }
  SUBCASE("BITOP") {
    command = {"BITOP", "NOT", "*", "k"};
  }
  SUBCASE("SET") {
    command = {"SET", "*", large};
  }
  SUBCASE("a transaction") {
    command = transaction({{"COPY", "k", "*"}});
  }
  SUBCASE("a transaction with a script") {
    command = transaction({{"SET", "*", large}, {"EVAL", "return 1", "0"}}, {}, "TRANSACT_SCRIPTS");
  }
  const Replies got = run_ahead(repeated(command));
  CHECK(count_of(got, "-") >= 30);
  CHECK(count_of(got, "-") <= 35);
  CHECK(got.back().find("OOM command not allowed") != std::string::npos);
  CHECK(follower->store.live_bytes() < kBound + 2 * kLarge);
  CHECK(agree());
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: with eviction, keys go between the commands of a batch") {
  leader->memory = {kBound, Evictable{}};
  std::vector<Words> commands = repeated({"SETRANGE", "*", "80000", "x"});
  commands.push_back({"SADD", "s", "a", "b", "c", "d", "e", "f", "g", "h"});
  commands.push_back({"SPOP", "s", "4"});
  CHECK(count_of(run_ahead(commands), "-") == 0);
  CHECK(leader->store.stats().evicted >= 30);
  CHECK(follower->store.used_bytes() < kBound + 4 * kLarge);
  // Random picks have the same seeds behind the leader's own commands.
  apply({{"SORT", "s", "ALPHA", "STORE", "l"}, {"SDIFFSTORE", "copy", "s"}});
  leader->leads = false;
  follower->leads = true;
  apply({{"LRANGE", "l", "0", "-1"}});
  leader->leads = true;
  const std::string at_follower = follower->replies.front();
  CHECK(apply_one({"LRANGE", "l", "0", "-1"}) == at_follower);
  CHECK(agree());
}

TEST_CASE_FIXTURE(BoundedShard,
                  "bounds: eviction makes room at once when its victims are in many databases") {
  for (Store* store : {&leader->store, &follower->store}) {
    for (int i = 0; i < 3000; ++i) {
      store->select({static_cast<std::uint8_t>(1 + i % kWholeDatabases)});
      strings::set(*store, std::to_string(i), std::string(1000, 'x'), {}, 1);
    }
    store->select({});
  }
  leader->memory = {kBound, Evictable{}};
  CHECK(run_ahead({{"SET", "new", "value"}}).front() == "+OK\r\n");
  CHECK(leader->store.live_bytes() < kBound + 1000);
  CHECK(follower->store.whole_figures() == leader->store.whole_figures());
  CHECK(agree());
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: a transaction or script that passes the ceiling is rolled back") {
  leader->memory = {kBound, {}};
  const auto fill = [](int keys) {
    return script("for i = 1, " + std::to_string(keys) +
                  " do redis.pcall('SETRANGE', 'key' .. i, 80000, 'x') end");
  };
  std::vector<Words> commands = repeated({"COPY", "k", "*"});
  commands.push_back({"INCR", "n"});
  CHECK(run_ahead({transaction(commands)})
            .front()
            .starts_with("-EXECABORT Transaction discarded because of: OOM"));
  CHECK(run_ahead({fill(40)}).front().starts_with("-OOM"));
  CHECK(leader->store.size() == 1);
  CHECK(agree());
  // Below the ceiling, it runs to its end.
  CHECK(run_ahead({fill(10)}).front() == "$-1\r\n");
  CHECK(follower->store.live_bytes() > kBound);
  CHECK(agree());
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: a reply that does not fit rolls back more than a script could") {
  const ShrunkLimit undo(limits::undo_bytes_max, kLarge);
  stamps = true;
  apply(std::vector<Words>(5, {"RPUSH", "l", large}));
  apply({{"WATCH", "l"}});
  const Words drain = transaction({{"RENAME", "l", "m"}, {"LRANGE", "m", "0", "-1"}, {"DEL", "m"}});
  const std::string entry = run_uncommitted({{"INCR", "n"}, drain, {"INCR", "n"}});
  CHECK(!leader->state.is_spoiled());
  const Replies got = commit(entry);
  REQUIRE(got.size() == 2);
  CHECK(got.back().starts_with("-EXECABORT Transaction discarded because of: ERR the reply is too large"));
  CHECK(apply_one({"LLEN", "l"}) == ":5\r\n");
  CHECK(leader->get("n") == "1");
  CHECK(agree());
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: SORT does not store a list that is larger than all memory") {
  leader->memory = {kBound, {}};
  apply({{"SET", "value:a", large},
         {"RPUSH", "l", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a"}});
  const Words sort = {"SORT", "l", "BY", "nosort", "GET", "value:*", "STORE", "sorted"};
  CHECK(run_ahead({sort}).front().starts_with("-OOM"));
  CHECK(run_ahead({transaction({sort})}).front().starts_with("-EXECABORT"));
  CHECK(follower->store.size() == 3);
}

TEST_CASE_FIXTURE(BoundedShard,
                  "bounds: values that were replaced or have expired do not pile up in a replay") {
  SUBCASE("replaced") {
    apply({transaction(repeated({"COPY", "k", "copy", "REPLACE"}))});
  }
  SUBCASE("expired") {
    for (const Words& copy : repeated({"COPY", "k", "*"})) {
      apply({copy, {"PEXPIRE", copy.back(), "10"}});
      now += 20;
    }
  }
  CHECK(follower->store.used_bytes() < 8 * kLarge);
}

TEST_CASE("bounds: in a transaction that a leader has logged as it is, only the large reads are errors") {
  for (const ReleaseLevel level : {kLevelOfFunctions, kOwnLevel}) {
    BoundedShard shard(level);
    shard.stamps = true;
    std::vector<Words> commands = BoundedShard::repeated({"GET", "k"});
    commands.push_back({"INCR", "n"});
    const Replies got = elements_of(shard.apply_one(transaction(commands)));
    CHECK(count_of(got, "$80000") == 2);
    CHECK(count_of(got, "-ERR the reply is too large") == 38);
    CHECK(got.back() == ":1\r\n");
    CHECK(shard.agree());
  }
}

TEST_CASE("bounds: an element that does not fit into a reply stays, unless an earlier release took it") {
  for (const ReleaseLevel level : {kLevelOfFunctions, kOwnLevel}) {
    BoundedShard shard(level);
    const bool is_old = level < kLevelOfBounds;
    const auto fill = [&shard] {
      shard.apply_one({"DEL", "l"});
      shard.apply(std::vector<Words>(5, {"RPUSH", "l", shard.large}));
    };
    for (const Words& pop : {Words{"LPOP", "l"}, Words{"BRPOP", "l", "0"}}) {
      fill();
      const Replies got = elements_of(shard.apply_one(transaction(std::vector<Words>(4, pop))));
      CHECK(count_of(got, is_old ? "-ERR the command was executed" : "-ERR the reply is too large") == 2);
      CHECK(shard.apply_one({"LLEN", "l"}) == (is_old ? ":1\r\n" : ":3\r\n"));
    }
    fill();
    CHECK(shard.apply_one({"LPOP", "l", "5"}).starts_with(is_old ? "*5" : "-ERR the reply is too large"));
    if (is_old) continue;  // No leader runs a script at that level.
    fill();
    CHECK(shard.run_ahead({script("return redis.pcall('LPOP', 'l', 5)")}).front().starts_with("-ERR"));
    CHECK(shard.follower->store.size() == 2);
  }
}

TEST_CASE("bounds: LMOVE moves no element that it cannot return, unless an earlier release did") {
  for (const ReleaseLevel level : {ReleaseLevel{kLevelOfWholeResults - 1}, kLevelOfWholeResults}) {
    BoundedShard shard(level);
    const bool is_old = level < kLevelOfWholeResults;
    shard.apply_one({"RPUSH", "l", shard.large});
    shard.reply_bytes_max = kLarge / 2;
    CHECK(shard.apply_one({"LMOVE", "l", "m", "LEFT", "LEFT"})
              .starts_with(is_old ? "-ERR the command was executed" : "-ERR the reply is too large"));
    CHECK(shard.apply_one({"LLEN", "l"}) == (is_old ? ":0\r\n" : ":1\r\n"));
    CHECK(shard.agree());
  }
}

TEST_CASE_FIXTURE(BoundedShard,
                  "bounds: the reply to any write is bounded, also if its handler does not care") {
  apply({{"XADD", "s", "1-1", "f", large},
         {"XGROUP", "CREATE", "s", "g", "0"},
         {"XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">"}});
  Words claim = {"XCLAIM", "s", "g", "b", "0"};
  claim.resize(50, "1-1");
  CHECK(apply_one(claim).starts_with("-ERR the command was executed"));
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: the replies of a batch do not pile up") {
  SUBCASE("for retries") {
    memory_limits.reply_records_bytes_max = kLarge;
    const ShrunkLimit command(limits::ordinary_command_bytes_max, kValueBytesMax);
    stamps = true;
    apply(repeated({"GETEX", "k"}));
    CHECK(follower->shard.records().size() == 40);
    CHECK(follower->shard.records().bytes() < 4 * kLarge);
    CHECK(agree());
  }
  SUBCASE("for clients, but what is popped is delivered") {
    memory_limits.held_replies_bytes_max = 2 * kLarge;
    apply_one({"RPUSH", "l", large});
    std::vector<Words> commands = repeated({"GET", "k"});
    commands.push_back({"LPOP", "l"});
    const Replies got = apply(commands);
    CHECK(count_of(got, "-ERR the reply is too large") == 38);
    CHECK(got.back().starts_with("$80000"));
  }
  SUBCASE("also if the pop frees no memory") {
    memory_limits.held_replies_bytes_max = 2 * kLarge;
    for (int i = 0; i < 40; ++i) apply_one({"RPUSH", "l", std::string(1000, 'j')});
    std::vector<Words> commands = repeated({"GET", "k"});
    commands.insert(commands.end(), 4, Words{"LPOP", "l"});
    commands.insert(commands.end(), 4, Words{"TAKE_TURN", "l", "BLPOP", "l", "0"});
    commands.insert(commands.end(), 4, transaction({Words{"RPOP", "l"}}));
    CHECK(count_of(apply(commands), "-ERR the command was executed") == 0);
    CHECK(apply_one({"LLEN", "l"}) == ":28\r\n");
  }
}

TEST_CASE_FIXTURE(BoundedShard,
                  "bounds: a batch ends behind scripts that have written, returned or published much") {
  const ShrunkLimit command(limits::ordinary_command_bytes_max, kValueBytesMax);
  for (const char* text : {"redis.call('SET', 'a', redis.call('GET', 'k'))", "return redis.call('GET', 'k')",
                           "redis.call('PUBLISH', 'c', redis.call('GET', 'k'))"}) {
    CAPTURE(text);
    CHECK(run_ahead(repeated(script(text))).size() == 2);
    CHECK(last_entry_bytes < 3 * kLarge);
  }
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: several batches ahead hold no more than a single batch may") {
  const ShrunkLimit command(limits::ordinary_command_bytes_max, kValueBytesMax);
  for (const char* text : {"redis.call('SET', 'a', redis.call('GET', 'k'))", "return redis.call('GET', 'k')",
                           "redis.call('PUBLISH', 'c', redis.call('GET', 'k'))"}) {
    CAPTURE(text);
    const std::string first = run_uncommitted({script(text)});
    CHECK(leader->state.can_add_batch_ahead());
    const std::string second = run_uncommitted(repeated(script(text)));
    CHECK(leader->state.commands_ahead() == 1);
    CHECK(!leader->state.can_add_batch_ahead());
    commit(first);
    CHECK(leader->state.can_add_batch_ahead());
    commit(second);
  }
}

TEST_CASE_FIXTURE(BoundedShard,
                  "bounds: no batch runs on top of batches that have saved much for a rollback") {
  const ShrunkLimit undo(limits::undo_bytes_max, kValueBytesMax);
  apply_one({"SET", "other", large});
  const std::string first = run_uncommitted({script("redis.call('SET', 'k', 'v')")});
  CHECK(leader->state.can_add_batch_ahead());
  run_uncommitted({script("redis.call('SET', 'other', 'v')")});
  CHECK(!leader->state.can_add_batch_ahead());
  commit(first);
  CHECK(leader->state.can_add_batch_ahead());
}

TEST_CASE_FIXTURE(BoundedShard, "bounds: a script cannot publish or write without end") {
  memory_limits.script_messages_bytes_max = 1000;
  leader->memory = {kBound, {}};
  CHECK(run_ahead({script("redis.call('INCR', 'n') while true do redis.pcall('PUBLISH', 'c', 'm') end")})
            .front()
            .starts_with("-ERR the script has published too much"));
  CHECK(run_ahead({script("while true do redis.pcall('SET', 'a', redis.call('GET', 'k')) end")})
            .front()
            .starts_with("-ERR the script has exceeded the write limit"));
  CHECK(leader->store.size() == 1);
  CHECK(agree());
}

TEST_CASE_FIXTURE(TwoReplicas, "bounds: a command in the log is applied, however many words it has") {
  const ShrunkLimit words(limits::arguments_max, 8);
  CHECK(apply_one(transaction(std::vector<Words>(20, {"INCR", "k"}))).starts_with("*20"));
  CHECK(follower->get("k") == "20");
}

}  // namespace
}  // namespace ringhold::testing
