// The expected documents follow from the sources of RedisJSON and valkey-json.
#include "tests/unit/transfer_files/files_fixture.h"
#include "transfer/files/json_exactness.h"

namespace ringhold::transfer {
namespace {

struct JsonReplayFixture : FilesFixture {
  struct Row {
    std::string_view before;
    std::string_view commands;
    std::string_view after;
  };
  static constexpr std::string_view kDoubt = "<not-exact>";

  void expect(std::string_view field, std::string_view version, std::initializer_list<Row> rows) {
    const std::string head = fmt::format("REDIS0011\xFA{:c}{}{:c}{}\xFF", static_cast<char>(field.size()),
                                         field, static_cast<char>(version.size()), version) +
                             std::string(8, '\0');
    for (const Row& row : rows) {
      const std::string commands = fmt::format("JSON.SET d $ '{}'; {}", row.before, row.commands);
      CHECK_MESSAGE(
          read(write("appendonly.aof", head + aof_of(commands))) == fmt::format("0:d={}", row.after),
          commands);
    }
  }
};

TEST_CASE_FIXTURE(JsonReplayFixture, "documents: the writes of Valkey") {
  expect("valkey-ver", "9.0.1",
         {{"1", "PEXPIREAT d 9; JSON.SET d . 2 XX", "2"},
          {"1", "PEXPIREAT d 9; JSON.MSET d $ 2", "2"},
          {"[1]", "PEXPIREAT d 9; JSON.SET d $[-1] 2", "[2]@9"},
          {"{}", "JSON.SET d $.* 2", "{}"},
          {R"([{"a":1},{"a":2}])", "JSON.SET d '$[?(@.a > 1)].b' 0", R"([{"a":1},{"a":2,"b":0}])"},
          {R"([1,"x",2,3])", "JSON.DEL d $[?(@!=2)]", R"(["x",2])"},
          {R"({"a":"x","b":true})", R"(JSON.TOGGLE d '$[?(@.a=="x")].b')", R"({"a":"x","b":false})"},
          {"[[],[1]]", "JSON.ARRINSERT d $[0] -3 5; JSON.ARRINSERT d $[1] -1 5", "[[5],[5,1]]"},
          {"[true]", "JSON.TOGGLE d $[-2]", kDoubt},
          {"[{}]", "JSON.SET d $[*].a 1", kDoubt},
          {"{}", "JSON.SET d $.a/b 1", kDoubt},
          {"[1,2]", "JSON.DEL d $[?(@>0&&@<2)]", kDoubt},
          {"[1,2]", "JSON.DEL d $[1:-9:-1]", kDoubt},
          {"9223372036854775807", "JSON.NUMINCRBY d $ 1", kDoubt},
          {"9007199254740993", "JSON.NUMMULTBY d $ 1", kDoubt},
          {R"("a\u0000b")", R"(JSON.STRAPPEND d '"c"')", kDoubt},
          {"[]", "JSON.ARRAPPEND d $ '\"\xE9\"'", kDoubt},
          {"[]", "JSON.ARRAPPEND d $ 0.12345678901234567890", "[0.12345678901234568]"}});
  CHECK_MENTIONS(seen.warnings, "key 'd' of database 0 is not exact: the number 0.12345678901234567890");
}

TEST_CASE_FIXTURE(JsonReplayFixture, "documents: the writes of Redis") {
  expect("redis-ver", "8.8.0",
         {{"1", "PEXPIREAT d 9; JSON.SET d $ 2", "2@9"},
          {R"([1,"x",2,3])", "JSON.DEL d $[?(@!=2)]", "[2]"},
          {R"([{"a":1,"b":1},{"a":2}])", "JSON.SET d $[?(@.a>0)].b 0", R"([{"a":1,"b":0},{"a":2}])"},
          {"{}", "JSON.MSET d $.a {} d $.a.b 1 d $.c 2 d $.c 3", R"({"a":{},"c":2})"},
          {"[1,2]", "JSON.SET d $[-3] 0", "[0,2]"},
          {"[127]", "JSON.NUMINCRBY d $[0] 1", kDoubt},
          {"1", "JSON.SET d $ [0.1] FPHA FP16", kDoubt},
          {"[1]", "JSON.DEL d $[?(@=~1)]", kDoubt},
          {"2", "JSON.NUMPOWBY d $ 2; RENAME d e; JSON.NUMINCRBY e $ 1; RENAME e d", kDoubt},
          {"2", "JSON.NUMPOWBY d $ 2; JSON.SET d $ 7", "7"},
          {"[2]", "PEXPIREAT d 9; JSON.DEL d $[0:1]; JSON.SET d $ 7", kDoubt}});
  expect("redis-ver", "8.0.2",
         {{"[4]", "JSON.NUMINCRBY d $[0][?(@>=4)] -4", "[0]"}, {"[1,2,3]", "JSON.DEL d $[?(@>1)]", kDoubt}});
  expect("redis-ver", "8.10.0", {{"{}", "JSON.SET d $.a.b 1", kDoubt}});
}

TEST_CASE("documents: which numbers count as changed") {
  CHECK(describe_rounding(R"([1.50, 1E+2,-0,0.10000000000000001,1e22,"123456789012345678901234"])").empty());
  for (const char* number :
       {"18446744073709551617", "9007199254740993.0", "1e-400", "1.000000000000000000001"})
    CHECK_MENTIONS(describe_rounding(number), number);
  CHECK(describe_change(R"(["\u001F",299.3,0.1])", R"(["\u001f",299.25,0.10000000149011612])", true).empty());
  CHECK(describe_change("[8192.0]", "[8190.0]", true) == "the number 8192.0 becomes 8190.0");
  CHECK(!describe_change("[299.3]", "[299.2]", true).empty());
  CHECK(!describe_change("[299.3]", "[299.25]", false).empty());
  CHECK(!describe_change("[1,2]", "[1]", false).empty());
}

}  // namespace
}  // namespace ringhold::transfer
