// What all handlers have in common. What each of them answers is in tests/golden/commands.
#include "dataserver/commands/handler.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <set>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/resp/reply_parser.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/store.h"

namespace ringhold {
namespace {

constexpr UnixMs kNow = 1700000000000;

std::string run(Store& store, const std::vector<std::string>& words, RespVersion version = RespVersion::k2,
                UnixMs now = kNow) {
  const std::vector<std::string_view> args(words.begin(), words.end());
  const CommandLookup found = find_command(args);
  ByteBuffer out;
  ReplyWriter reply(out, version);
  if (found.row == nullptr) {
    reply.error(found.error);
    return std::string(out.view());
  }
  REQUIRE(static_cast<bool>(store_handler(found.row->id)));
  CommandContext context{args, reply, store, now, 1};
  run_handler(*found.row, context);
  return std::string(out.view());
}

bool is_store_command(const CommandRow& row) {
  return row.rewrite.empty() && row.group != CommandGroup::kPubsub && row.id != CommandId::kSetParameters &&
         row.id != CommandId::kSetClusterHost && !is_atomic(row) && row.id != CommandId::kOffer &&
         (row.routing == Routing::kKeys || row.routing == Routing::kSplit ||
          row.routing == Routing::kScatter);
}

TEST_CASE("handlers: exactly the commands that the table routes to shards have one") {
  for (const CommandRow& row : command_rows()) {
    CAPTURE(row.name);
    CHECK(static_cast<bool>(store_handler(row.id)) == is_store_command(row));
  }
}

TEST_CASE("handlers: no command stands in two rows of the tables") {
  std::set<CommandId> seen;
  for (const handlers::HandlerTable* table : handlers::kHandlerTables) {
    for (const handlers::HandlerRow& row : *table) {
      CAPTURE(command_row(row.id).name);
      CHECK(seen.insert(row.id).second);
    }
  }
}

class CountingRng : public Rng {
 public:
  std::uint64_t next() override { return ++draws; }
  std::uint64_t draws = 0;
};

// What is random is marked so, and nothing else pays for a random number.
TEST_CASE("handlers: only commands whose output is random draw a number, and one at most") {
  const std::vector<std::vector<std::string>> keys = {{"SET", "string", "1"},
                                                      {"RPUSH", "list", "1", "2", "3"},
                                                      {"HSET", "hash", "1", "2", "3", "4"},
                                                      {"SADD", "set", "1", "2", "3"},
                                                      {"ZADD", "zset", "1", "2", "3", "4"}};
  std::set<std::string_view> random;
  for (const CommandRow& row : command_rows()) {
    if (!is_store_command(row)) continue;
    CAPTURE(row.name);
    for (const std::vector<std::string>& key : keys) {
      Store store({});
      for (const std::vector<std::string>& one : keys) run(store, one);
      std::vector<std::string_view> args = {row.name.substr(0, row.name.find('|'))};
      if (row.is_subcommand()) args.push_back(row.name.substr(args[0].size() + 1));
      const auto least = static_cast<std::size_t>(std::abs(row.arity));
      if (args.size() < least) args.push_back(key[1]);
      while (args.size() < least) args.emplace_back("1");
      CountingRng rng;
      ByteBuffer out;
      ReplyWriter reply(out, RespVersion::k2);
      CommandContext context{args, reply, store, kNow, Seed(rng)};
      store_handler(row.id)(context);
      if (rng.draws > 0) random.insert(row.name);
      CHECK(rng.draws <= (row.has(kRandomOutput) ? 1 : 0));
    }
  }
  const std::set<std::string_view> expected = {"hrandfield", "randomkey", "spop", "srandmember",
                                               "zrandmember"};
  CHECK(random == expected);
}

// Whatever the arguments, a handler writes one well-formed reply, and the books balance.
TEST_CASE("handlers: one reply to any arguments") {
  const std::vector<std::string> words = {"a",
                                          "b",
                                          "{t}c",
                                          "",
                                          "0",
                                          "1",
                                          "-1",
                                          "10",
                                          "9223372036854775807",
                                          "abc",
                                          "1.5",
                                          "*",
                                          "a*",
                                          "nx",
                                          "xx",
                                          "gt",
                                          "lt",
                                          "get",
                                          "ex",
                                          "px",
                                          "db",
                                          "exat",
                                          "keepttl",
                                          "match",
                                          "count",
                                          "type",
                                          "replace",
                                          "idx",
                                          "len",
                                          "minmatchlen",
                                          "withmatchlen",
                                          "async",
                                          "persist",
                                          "samples",
                                          "100",
                                          std::string(3000, 'x')};
  Store store({});
  std::uint64_t random = 1;
  const auto below = [&random](std::uint64_t bound) {
    random = random * 6364136223846793005U + 1442695040888963407U;
    return (random >> 33U) % bound;
  };
  UnixMs now = kNow;
  for (const CommandRow& row : command_rows()) {
    // That one repeats the reply that it finds in the log.
    if (!is_store_command(row) || row.id == CommandId::kScriptWrites) continue;
    CAPTURE(row.name);
    const std::string name(row.name);
    std::vector<std::string> start = {name.substr(0, name.find('|'))};
    if (name.find('|') != std::string::npos) start.push_back(name.substr(name.find('|') + 1));
    for (int i = 0; i < 400; ++i) {
      std::vector<std::string> args = start;
      const auto least = static_cast<std::size_t>(row.arity < 0 ? -row.arity : row.arity);
      while (args.size() < least) args.push_back(words[below(words.size())]);
      if (row.arity < 0) {
        for (std::uint64_t more = below(6); more > 0; --more) args.push_back(words[below(words.size())]);
      }
      const auto version = below(2) == 0 ? RespVersion::k2 : RespVersion::k3;
      // The row may be another one by its arity (short forms); those are not the store's business.
      const std::vector<std::string_view> views(args.begin(), args.end());
      if (find_command(views).row != &row) continue;
      const std::string reply = run(store, args, version, now);
      ReplyParser parser;
      REQUIRE(parser.next(reply) == ReplyParser::Status::kReply);
      CHECK(parser.consumed() == reply.size());
      now += static_cast<UnixMs>(below(3));
    }
  }
  CHECK(store.recount_bytes() == store.used_bytes());
}

TEST_CASE("SCAN: pages of several shards, merged by the smallest cursor, are all keys once") {
  // Two shards that own the lower and the upper slots, in turns of 100 slots, as after resizes.
  Store shards[2] = {Store({.seed = 3}), Store({.seed = 3})};
  const auto owner = [](Slot slot) { return slot.value / 100 % 2; };
  std::set<std::string> all;
  for (int i = 0; i < 1000; ++i) {
    const std::string key = "key:" + std::to_string(i);
    all.insert(key);
    run(shards[owner(slot_of(key))], {"SET", key, "v"});
  }
  std::multiset<std::string> seen;
  std::uint64_t cursor = 0;
  do {
    std::uint64_t next = 0;
    std::vector<std::string> page;
    for (Store& shard : shards) {
      const auto reply = decode_reply(run(shard, {"SCAN", std::to_string(cursor), "COUNT", "10"})).value();
      const std::uint64_t here = parse_uint64(reply.elements[0].text).value();
      if (here != 0 && (next == 0 || here < next)) next = here;
      for (const auto& key : reply.elements[1].elements) page.push_back(key.text);
    }
    const auto end = ScanPosition::from_cursor(next);
    for (const std::string& key : page) {
      // A key of the slot in which the cursor stands is its owner's, who gave it below the cursor.
      if (next == 0 || slot_of(key).value <= end.slot) seen.insert(key);
    }
    cursor = next;
  } while (cursor != 0);
  CHECK(seen == std::multiset<std::string>(all.begin(), all.end()));
}

// A shard's log has the command, so every replica would run out of memory, and again at each start.
TEST_CASE("SORT: patterns that lead to the same large value again and again are refused") {
  Store store({});
  const std::string large(16 * limits::kMiB, 'x');
  const std::string too_much = "-ERR the BY and GET patterns of SORT read too much data\r\n";
  run(store, {"RPUSH", "large", large});
  run(store, {"SET", "weight", large});
  std::vector<std::string> small = {"RPUSH", "small"};
  small.resize(52, "ght");
  run(store, small);

  std::vector<std::string> gets = {"SORT", "large", "BY", "nosort"};
  for (int i = 0; i < 50; ++i) gets.insert(gets.end(), {"GET", "#"});
  CHECK((run(store, gets) == too_much));
  gets.insert(gets.end(), {"STORE", "to"});
  CHECK((run(store, gets) == too_much));
  CHECK(run(store, {"SORT", "small", "BY", "wei*", "ALPHA", "STORE", "to"}) == too_much);
  CHECK(run(store, {"EXISTS", "to"}) == ":0\r\n");
  // Once is not too much.
  CHECK(run(store, {"SORT", "large", "BY", "nosort", "GET", "#", "GET", "#", "STORE", "to"}) == ":2\r\n");
}

TEST_CASE("reads: the same large value again and again is refused before it fills the memory") {
  Store store({});
  const std::string large(16 * limits::kMiB, 'x');
  run(store, {"SET", "string", large});
  run(store, {"HSET", "hash", "field", large});
  run(store, {"SADD", "set", large});
  run(store, {"ZADD", "zset", "1", large});
  std::vector<std::string> mget = {"MGET"};
  mget.resize(60, "string");
  std::vector<std::string> hmget = {"HMGET", "hash"};
  hmget.resize(60, "field");
  for (const std::vector<std::string>& command : {mget,
                                                  hmget,
                                                  {"HRANDFIELD", "hash", "-60", "WITHVALUES"},
                                                  {"SRANDMEMBER", "set", "-60"},
                                                  {"ZRANDMEMBER", "zset", "-60", "WITHSCORES"}}) {
    CAPTURE(command[0]);
    CHECK((run(store, command) == "-ERR the reply is too large; ask for less at a time\r\n"));
  }
}

// A proxy cannot pass on a larger reply, so its client would get an error, and the items would be gone.
TEST_CASE("pops: what is too much for one reply stays where it is") {
  const std::string too_large = "-ERR the reply is too large; ask for less at a time\r\n";
  // Fills `key`, and checks that none of the commands takes anything.
  const auto check = [&](std::vector<std::string> add, const std::string& size,
                         const std::vector<std::vector<std::string>>& pops) {
    Store store({});
    add.emplace_back(16 * limits::kMiB, 'x');
    for (int i = 10; i < 59; ++i) {
      add.back().replace(0, 2, std::to_string(i));
      run(store, add);
    }
    for (const std::vector<std::string>& pop : pops) {
      CAPTURE(pop[0]);
      CHECK((run(store, pop) == too_large));
      CHECK(run(store, {size, "key"}) == ":49\r\n");
    }
  };
  check({"RPUSH", "key"}, "LLEN", {{"LMPOP", "1", "key", "RIGHT", "COUNT", "49"}});
  // Few, most and all members are taken in different ways.
  check({"SADD", "key"}, "SCARD", {{"SPOP", "key", "40"}, {"SPOP", "key", "48"}, {"SPOP", "key", "49"}});
  check({"ZADD", "key", "1"}, "ZCARD", {{"ZMPOP", "1", "key", "MAX", "COUNT", "49"}});

  Store store({.value_bytes_max = limits::kGiB});
  run(store, {"SETRANGE", "key", std::to_string(limits::kRequestBytesMax), "x"});
  CHECK((run(store, {"GETDEL", "key"}) == too_large));
  CHECK(run(store, {"STRLEN", "key"}) == ":671088641\r\n");
}

// Small numbers take 2 bytes each in a list, and 150 while they are sorted, on every replica.
TEST_CASE("SORT: more elements than there may be are refused before they are read") {
  Store store({});
  std::vector<std::string> push(1'000'002, "7");
  push[0] = "RPUSH";
  push[1] = "key";
  for (int i = 0; i < 4; ++i) run(store, push);
  CHECK(run(store, {"SORT", "key", "LIMIT", "0", "1"}) == "*1\r\n$1\r\n7\r\n");
  run(store, {"RPUSH", "key", "7"});
  const std::string too_many = "-ERR SORT reads 4000000 elements at most\r\n";
  CHECK(run(store, {"SORT", "key", "LIMIT", "0", "1"}) == too_many);
  CHECK(run(store, {"SORT", "key", "BY", "nosort", "STORE", "to"}) == too_many);
  CHECK(run(store, {"SORT", "key", "BY", "nosort", "LIMIT", "0", "1"}) == "*1\r\n$1\r\n7\r\n");
}

}  // namespace
}  // namespace ringhold
