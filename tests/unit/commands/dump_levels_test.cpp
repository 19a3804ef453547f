// A log of an earlier level is applied as the releases of that level did it.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/effects.h"
#include "dataserver/commands/function_libraries.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"
#include "tests/unit/formats/rdb_samples.h"

namespace ringhold::testing {
namespace {

std::string payload_of(const std::string& body, unsigned version) {
  rdb::Writer out;
  out.raw(body);
  out.little(version, 2);
  out.little(rdb::crc64(out.bytes()), 8);
  return out.take();
}

struct ShardAtLevel {
  explicit ShardAtLevel(ReleaseLevel level) { store.set_level(level); }

  std::string reply_to(const std::vector<std::string_view>& args) {
    ByteBuffer out;
    ReplyWriter reply(out, RespVersion::k2);
    CommandContext context{args, reply, store, now, 1};
    context.functions = &functions;
    context.is_imported = is_imported;
    context.bounds.memory_ceiling = memory_ceiling;
    store_handler(find_command(args).row->id)(context);
    return std::string(out.view().substr(0, out.size() - 2));
  }
  std::string restore(const std::string& body, unsigned version) {
    return reply_to({"RESTORE", "k", "0", payload_of(body, version), "REPLACE"});
  }

  Store store{StoreOptions()};
  FunctionLibraries functions;
  UnixMs now = 1700000000000;
  std::uint64_t memory_ceiling = 0;
  bool is_imported = false;
};

TEST_CASE("XSETID goes below a deleted entry only in an older log, or in an import") {
  for (const ReleaseLevel level : {kLevelOfRedis88, kLevelOfRedis74Results}) {
    ShardAtLevel shard(level);
    shard.reply_to({"XADD", "s", "9", "f", "v"});
    shard.reply_to({"XDEL", "s", "9"});
    CHECK((shard.reply_to({"XSETID", "s", "8"}) == "+OK") == (level == kLevelOfRedis88));
    shard.is_imported = true;
    CHECK(shard.reply_to({"XSETID", "s", "8"}) == "+OK");
  }
}

TEST_CASE("XREADGROUP counts the entries that were trimmed unread, except in an older log") {
  for (const ReleaseLevel level : {kLevelOfRedis88, kLevelOfRedis74Results}) {
    ShardAtLevel shard(level);
    for (const char* id : {"1", "2", "3", "4"}) shard.reply_to({"XADD", "s", id, "f", "v"});
    shard.reply_to({"XGROUP", "CREATE", "s", "g", "1", "ENTRIESREAD", "1"});
    shard.reply_to({"XTRIM", "s", "MAXLEN", "1"});
    shard.reply_to({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"});
    CHECK(shard.reply_to({"XINFO", "GROUPS", "s"})
              .ends_with(level == kLevelOfRedis88 ? ":2\r\n$3\r\nlag\r\n:2" : ":4\r\n$3\r\nlag\r\n:0"));
  }
}

TEST_CASE("the results of Redis 7.4 wait for their level") {
  for (const bool is_new : {false, true}) {
    CAPTURE(is_new);
    ShardAtLevel shard(is_new ? kLevelOfSameResults : kOldestPeerLevel);
    shard.reply_to({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"});
    shard.reply_to({"XREADGROUP", "GROUP", "g", "reader", "STREAMS", "s", ">"});
    shard.reply_to({"XCLAIM", "s", "g", "claimer", "0", "1"});
    shard.reply_to({"XAUTOCLAIM", "s", "g", "sweeper", "0", "0"});
    CHECK(shard.reply_to({"XINFO", "CONSUMERS", "s", "g"}).starts_with(is_new ? "*3" : "*0"));

    const std::string large(3000, 'v');
    for (const char* id : {"1", "2", "3"}) shard.reply_to({"XADD", "s", id, "f", large});
    CHECK(shard.reply_to({"XTRIM", "s", "MAXLEN", "~", "1"}) == (is_new ? ":2" : ":0"));
    CHECK(shard.reply_to({"XREADGROUP", "GROUP", "g", "reader", "STREAMS", "s", "s", ">", "0"})
              .ends_with("*0") == !is_new);
    const std::string payload = shard.reply_to({"DUMP", "s"});
    CHECK((payload[payload.find('\n') + 1] == static_cast<char>(rdb::Form::kStream3)) == is_new);
    CHECK((shard.store.values_level() == kLevelOfSameResults) == is_new);

    shard.reply_to({"ZADD", "z", "-0", large, "0.1", "b"});
    CHECK(shard.reply_to({"ZSCORE", "z", large}) == (is_new ? "$2\r\n-0" : "$1\r\n0"));
    CHECK(shard.reply_to({"ZPOPMAX", "z"}).ends_with(is_new ? "\n0.1" : "\n0.10000000000000001"));
    shard.reply_to({"RPUSH", "l", "a"});
    CHECK(shard.reply_to({"LREM", "l", "-9223372036854775808", "a"}).starts_with(is_new ? "-ERR" : ":1"));

    shard.reply_to({"SET", "counter", "5", "PX", "10"});
    shard.now += 10;
    CHECK(shard.reply_to({"INCR", "counter"}) == (is_new ? ":6" : ":1"));
  }
}

TEST_CASE("what has just expired stays gone when the level rises in the same millisecond") {
  ShardAtLevel shard(kOldestPeerLevel);
  shard.reply_to({"SET", "gone", "v", "PX", "10"});
  shard.reply_to({"SET", "stays", "v", "PX", "11"});
  shard.reply_to({"HSET", "h", "gone", "v", "stays", "v"});
  shard.reply_to({"HPEXPIRE", "h", "10", "FIELDS", "1", "gone"});
  shard.now += 10;
  shard.store.remove_all_due(shard.now);
  shard.store.set_level(kLevelOfSameResults);
  CHECK(shard.reply_to({"MGET", "gone", "stays"}) == "*2\r\n$-1\r\n$1\r\nv");
  CHECK(shard.reply_to({"HKEYS", "h"}) == "*1\r\n$5\r\nstays");
}

TEST_CASE("XREADGROUP that finds nothing is no change once its consumer exists") {
  ShardAtLevel shard(kOwnLevel);
  shard.reply_to({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"});
  const auto polls_without_change = [&] {
    const std::uint64_t changes = shard.store.changes();
    CHECK(shard.reply_to({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"}) == "*-1");
    return shard.store.changes() == changes;
  };
  CHECK_FALSE(polls_without_change());
  CHECK(polls_without_change());
}

TEST_CASE("RESTORE: newer versions, further forms and streams wait for their level") {
  struct Case {
    std::string body;
    unsigned version;
    std::string_view earlier_reply;
  };
  const std::vector<Case> cases = {
      {hex("00 0176"), 10, "+OK"},
      {hex("00 0176"), 11, "-ERR DUMP payload version or checksum are wrong"},
      {hex("16 01 0161 0162 ffffffffffffffff"), 80, "-ERR DUMP payload version or checksum are wrong"},
      {hex("09") + rdb_string(hex("01 0161 01 00 62 ff")), 3, "-ERR Bad data format"},
      {hex("14") + rdb_listpack({"a"}), 10, "-ERR Bad data format"},
      {hex("f3 01 11223344 00  00 0176"), 10, "-ERR Bad data format"},
      {hex("0f") + stream_value(15), 9, "-ERR streams cannot be restored"},
      {hex("13") + stream_value(19), 10, "-ERR streams cannot be restored"},
      {hex("15") + stream_value(21), 10, "-ERR Bad data format"},
  };
  for (const Case& one : cases) {
    CHECK(ShardAtLevel(kLevelOfAllDumps - 1).restore(one.body, one.version) == one.earlier_reply);
    CHECK(ShardAtLevel(kLevelOfAllDumps).restore(one.body, one.version) == "+OK");
  }
}

TEST_CASE("RESTORE: deadlines of fields wait for their level") {
  const std::string body = hex("16 01 0161 0162 00409452a3030000");
  CHECK(ShardAtLevel(kLevelOfFieldDeadlines - 1).restore(body, 80) ==
        "-ERR the value cannot be restored: fields of the hash have deadlines");
  ShardAtLevel shard(kLevelOfFieldDeadlines);
  CHECK(shard.restore(body, 80) == "+OK");
  CHECK(shard.reply_to({"HPEXPIRETIME", "k", "FIELDS", "1", "a"}) == "*1\r\n:4000000000000");
}

TEST_CASE("DUMP of a stream and FUNCTION RESTORE of a newer version wait for their level") {
  const std::string libraries = payload_of(hex("f5") + rdb_string("#!lua name=a\n"), 14);
  ShardAtLevel shard(kLevelOfAllDumps - 1);
  shard.reply_to({"XADD", "s", "1-1", "f", "v"});
  CHECK(shard.reply_to({"DUMP", "s"}) == "-ERR streams cannot be dumped");
  CHECK(shard.reply_to({"FUNCTION", "RESTORE", libraries}) ==
        "-ERR DUMP payload version or checksum are wrong");
  shard.store.set_level(kLevelOfAllDumps);
  CHECK(shard.reply_to({"DUMP", "s"}).starts_with("$"));
  CHECK(shard.reply_to({"FUNCTION", "RESTORE", libraries}) == "+OK");
}

TEST_CASE("newer options need their level, and fail in an older log as they did at first") {
  const std::vector<std::vector<std::string_view>> commands = {
      {"SET", "k", "v", "IFNE", "x"},
      {"SET", "k", "v", "EX", "9", "ifdne", "0123456789abcdef"},
      {"SET", "k", "v", "GET", "IFDEQ", "0123456789abcdef"},
      {"BITOP", "DIFF", "k", "a", "b"},
      {"BITOP", "diff1", "k", "a", "b"},
      {"BITOP", "ANDOR", "k", "a", "b"},
      {"BITOP", "ONE", "k", "a"},
      {"XADD", "s", "KEEPREF", "*", "f", "v"},
      {"XADD", "s", "NOMKSTREAM", "MAXLEN", "~", "0", "LIMIT", "5", "ACKED", "*", "f", "v"},
      {"XTRIM", "s", "MINID", "9", "DELREF"},
      {"XREAD", "COUNT", "1", "STREAMS", "t", "s", "0", "+"},
  };
  for (const auto& args : commands) {
    CHECK(effects_of(*find_command_row(args), args).level == kLevelOfRedis74);
    ShardAtLevel shard(kLevelOfRedis74 - 1);
    shard.reply_to({"SET", "k", "old"});
    shard.reply_to({"XADD", "s", "1", "f", "v"});
    const auto changes = shard.store.changes();
    CHECK(shard.reply_to(args).starts_with("-ERR"));
    CHECK(shard.store.changes() == changes);
    shard.store.set_level(kLevelOfRedis74);
    CHECK_FALSE(shard.reply_to(args).starts_with('-'));
  }
}

TEST_CASE("keys and values that look like newer options need no newer level") {
  const std::vector<std::vector<std::string_view>> commands = {
      {"SET", "ifne", "ifne", "IFEQ", "ifne", "GET"},
      {"BITOP", "OR", "one", "diff"},
      {"XADD", "acked", "MAXLEN", "5", "*", "acked", "delref"},
      {"XREAD", "STREAMS", "+", "0"},
  };
  for (const auto& args : commands) {
    CHECK(effects_of(*find_command_row(args), args).level < kLevelOfRedis74);
    CHECK_FALSE(ShardAtLevel(kLevelOfRedis74 - 1).reply_to(args).starts_with('-'));
  }
}

TEST_CASE("RESTORE: a stream that is cut off anywhere leaves the old value") {
  ShardAtLevel shard(kOwnLevel);
  shard.reply_to({"SET", "k", "old"});
  const std::string body = hex("1b") + stream_value(27);
  for (std::size_t size = 0; size < body.size(); ++size)
    REQUIRE(shard.restore(body.substr(0, size), 14) == "-ERR Bad data format");
  CHECK(shard.reply_to({"GET", "k"}) == "$3\r\nold");
}

TEST_CASE("RESTORE: a small stream whose entries share a long name is refused for what it would take") {
  const auto body_with = [](std::uint64_t entries) {
    rdb::Writer node;
    node.raw(hex("f1"));
    node.little(entries, 2);
    node.raw(hex("03  0001  0101  f0 00001000") + std::string(limits::kMiB, 'n') + hex("408085  0001"));
    for (std::uint64_t i = 0; i < entries; ++i) {
      node.raw(hex("0201  f1"));
      node.little(i, 2);
      node.raw(hex("03  0001  817602  0401"));
    }
    rdb::Writer out;
    out.raw(hex("0f 01") + rdb_string(raw_id(1, 0)));
    out.length(node.bytes().size() + 7);
    out.little(node.bytes().size() + 7, 4);
    out.raw(hex("ffff") + node.take() + hex("ff"));
    for (const std::uint64_t number : {entries, entries, std::uint64_t{0}, std::uint64_t{0}})
      out.length(number);
    return out.take();
  };
  ShardAtLevel shard(kOwnLevel);
  CHECK(shard.restore(body_with(600), 10) == "-ERR the value cannot be restored: the stream is too large");
  shard.memory_ceiling = 10 * limits::kMiB;
  CHECK(shard.restore(body_with(20), 10).starts_with("-OOM"));
  CHECK(shard.restore(body_with(2), 10) == "+OK");
}

TEST_CASE("a newer option raises a command's level and fails below it; a name like it does neither") {
  const auto check = [](std::string_view line, bool is_newer) {
    CAPTURE(std::string(line));
    const std::vector<std::string_view> args = split_at(line, ' ');
    CHECK(needs_level_above(kLevelOfRedis88 - 1, *find_command(args).row, args) == is_newer);
    CHECK(ShardAtLevel(kLevelOfRedis88 - 1).reply_to(args).starts_with('-') == is_newer);
    CHECK_FALSE(ShardAtLevel(kLevelOfRedis88).reply_to(args).starts_with('-'));
  };
  check("ZUNIONSTORE d 1 a WEIGHTS 2 AGGREGATE COUNT AGGREGATE SUM", true);
  check("ZINTER 1 a WITHSCORES AGGREGATE COUNT", true);
  check("ZUNION 2 aggregate count", false);
  check("GEOSEARCHSTORE d g ASC BYPOLYGON 3 0 0 0 1 1 1", true);
  check("GEOSEARCH bypolygon FROMMEMBER bypolygon BYRADIUS 1 m", false);
  check("HSETEX h EX 5 FIELDS 1 f v XX", true);
  check("HSETEX h NX FIELDS 1 f v", true);
  check("HSETEX nx FIELDS 1 nx xx", false);
}

TEST_CASE("a shard can hold a value from the level of its newest part on") {
  const auto begins_at = [](ReleaseLevel level, ValueNeeds value) {
    return can_hold(level, value) && !can_hold(static_cast<ReleaseLevel>(level - 1), value);
  };
  CHECK(begins_at(kFirstLevel, {{ValueType::kHash}}));
  CHECK(begins_at(kLevelOfJson, {{ValueType::kJson}}));
  CHECK(begins_at(kLevelOfFieldDeadlines, kTimedHashNeeds));
  CHECK(begins_at(kLevelOfRedis88, {{ValueType::kStream}, kLevelOfRedis88}));
}

}  // namespace
}  // namespace ringhold::testing
