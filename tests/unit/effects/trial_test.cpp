// Holds trials (Store::try_without_change) against what each handler really does.
#include "dataserver/commands/trial.h"

#include <doctest/doctest.h>

#include <optional>
#include <set>

#include "dataserver/dispatch/trial_budget.h"
#include "tests/sim/everything/plain_store.h"
#include "tests/unit/effects/table_walk.h"

namespace ringhold::table_walk {
namespace {

std::optional<std::string> reply_on_trial(Shard& shard, const Words& words) {
  std::string reply;
  const bool is_idle = shard.store.try_without_change([&] {
    reply = shard.run(words);
    return is_valid_trial_reply(reply);
  });
  return is_idle ? std::optional(reply) : std::nullopt;
}

struct TrialCounts {
  std::size_t passed = 0;
  std::size_t failed = 0;
};

// Runs the command on trial, and then for real.
void try_and_compare(Shard& shard, const Words& words, Wrapping wrapping, Faults& faults,
                     TrialCounts& counts) {
  Store& store = shard.store;
  const Words sent = wrapped(words, wrapping);
  const sim::KeyContents before = sim::key_contents(store, kNow);
  const std::uint64_t bytes = store.live_bytes();
  const std::uint64_t changes = store.changes();
  const std::uint64_t lookups = store.stats().hits + store.stats().misses;

  const std::optional<std::string> tried = reply_on_trial(shard, sent);
  faults.expect(sim::key_contents(store, kNow) == before, words, "changes a key on trial");
  faults.expect(store.changes() == changes, words, "counts a change on trial");
  // A stream may get an index for claims, which is only layout.
  faults.expect(store.live_bytes() == bytes || row_of(words).group == CommandGroup::kStream, words,
                "keeps memory from its trial");
  faults.expect(tried || store.stats().hits + store.stats().misses == lookups, words, "is counted twice");

  const std::string reply = shard.run(sent);
  shard.free_deleted();
  const bool is_idle = store.changes() == changes && is_valid_trial_reply(reply);
  if (tried) {
    faults.expect(is_idle && sim::key_contents(store, kNow) == before, words, "passes, but changes a key");
    faults.expect(*tried == reply, words, "has another reply on trial", *tried);
  }
  faults.expect(tried || !is_idle || !may_call_on_trial(row_of(words)), words, "fails, but changes nothing");
  ++(tried ? counts.passed : counts.failed);
}

TEST_CASE("trial: a command passes exactly if it changes nothing, and leaves no trace if it fails") {
  for (const Wrapping wrapping : {Wrapping::kNone, Wrapping::kScript}) {
    sim::SimRng rng(2);
    sim::CommandDraw commands(rng, {});
    std::vector<const CommandRow*> rows = rows_on_keys();
    std::erase_if(rows, [wrapping](const CommandRow* row) {
      return wrapping == Wrapping::kNone ? !may_run_on_trial(*row) : !row->is_write();
    });
    Shard shard;
    Faults faults;
    TrialCounts counts;
    for (int round = 0; round < 60 / kFewerDraws; ++round) {
      // Keys of another type would stay for good.
      if (round % 5 == 0) shard.store.flush();
      for (const CommandRow* row : rows) {
        const Words words = draw(commands, rng, *row, round % 3 == 0 ? 300 : 12);
        // The second time, many commands find their work done.
        for (int time = 0; time < 2; ++time) try_and_compare(shard, words, wrapping, faults, counts);
        if (const CommandRow& other = *rng.pick(rows); other.has(kDenyOom))
          shard.run(draw(commands, rng, other, 300));
      }
    }
    shard.free_deleted();
    CHECK(faults.text() == "");
    CHECK(shard.store.recount_bytes() == shard.store.used_bytes());
    CHECK(counts.passed > counts.failed / 10);
    CHECK(counts.failed > counts.passed / 10);
  }
}

TEST_CASE("trial: the usual commands of pollers, locks and caches pass") {
  Shard shard;
  shard.run({"SET", "lock", "a", "PX", "1000"});
  shard.run({"SADD", "set", "a"});
  shard.run({"ZADD", "delayed", "9", "a"});
  for (const Words& words : std::vector<Words>{{"RPOP", "none"},
                                               {"LMOVE", "none", "other", "LEFT", "RIGHT"},
                                               {"ZPOPMIN", "none"},
                                               {"DEL", "none", "other"},
                                               {"EXPIRE", "none", "1"},
                                               {"SET", "lock", "b", "NX", "PX", "1000"},
                                               {"DELIFEQ", "lock", "b"},
                                               {"SADD", "set", "a"},
                                               {"SREM", "set", "b"},
                                               {"ZREMRANGEBYSCORE", "delayed", "0", "8"}}) {
    CAPTURE(text_of(words));
    CHECK(may_run_on_trial(row_of(words)));
    CHECK(reply_on_trial(shard, words).has_value());
  }
}

TEST_CASE("trial: a script fails if it meets a key or a field that is due by the clock") {
  Shard shard;
  shard.store.keep_due_after(kNow - 2);
  const HashedKey key = shard.store.hash("key");
  Place place;
  shard.store.set_string(key, place, StringValue::raw("v"), kNow - 1, kNow - 2);
  CHECK(!reply_on_trial(shard, wrapped({"GET", "key"}, Wrapping::kScript)));
  CHECK(!reply_on_trial(shard, wrapped({"DBSIZE"}, Wrapping::kScript)));
  CHECK(reply_on_trial(shard, wrapped({"GET", "other"}, Wrapping::kScript)) == "$-1\r\n");
}

TEST_CASE("trial: a script cannot catch its failure") {
  Shard shard;
  for (const char* call : {"redis.pcall('SET', 'k', 1)", "pcall(redis.call, 'SET', 'k', 1)",
                           "redis.pcall('PUBLISH', 'c', 1)", "while true do end"}) {
    CAPTURE(call);
    CHECK(!reply_on_trial(shard, {"CALL_SCRIPT", "k", "EVAL", std::string(call) + " return 1", "0"}));
    CHECK(shard.store.size() == 0);
  }
  CHECK(shard.run({"CALL_SCRIPT", "k", "EVAL", "return redis.call('INCR', 'k')", "0"}) == ":1\r\n");
}

TEST_CASE("trial: failures are limited to one for eight successes, and one in each period") {
  TrialBudget budget;
  MonoTime now{std::chrono::seconds(1)};
  // Returns how many of 1,000 commands have failed a trial, if every `nth` changes something.
  const auto failures = [&](int nth) {
    int count = 0;
    for (int i = 1; i <= 1000; ++i) {
      if (!budget.allows(now)) continue;
      i % nth == 0 ? budget.record_failure(now) : budget.record_success();
      count += i % nth == 0 ? 1 : 0;
    }
    return count;
  };
  CHECK(failures(1) == 4);
  CHECK(failures(1) == 0);
  now += TrialBudget::kPeriod;
  CHECK(failures(2) == 1);
  now += TrialBudget::kPeriod;
  CHECK(failures(9) == 111);
}

}  // namespace
}  // namespace ringhold::table_walk
