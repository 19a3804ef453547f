#include "dataserver/scripts/script_engine.h"

#include <doctest/doctest.h>

#include <string>

#include "common/base/sha1.h"
#include "dataserver/replica/shard_state.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

TEST_CASE("script engine: loaded scripts stay, up to a bound of their own") {
  const testing::ShrunkLimit recent(limits::scripts_max, 3);
  const testing::ShrunkLimit loaded(limits::loaded_scripts_max, 2);
  ScriptEngine engine({.is_full = [] { return false; }, .on_slice_end = [] {}});
  engine.learn("return 'loaded'");
  REQUIRE(engine.load("return 'loaded'").ok());
  CHECK_FALSE(engine.load("return (").ok());
  engine.learn("return 'passed on'", /*is_loaded=*/true);
  for (int i = 0; i < 10; ++i) engine.learn("return " + std::to_string(i));
  CHECK(engine.has(sha1_hex("return 'loaded'")));
  CHECK(engine.has(sha1_hex("return 'passed on'")));
  CHECK_FALSE(engine.has(sha1_hex("return 0")));
  CHECK(engine.scripts() == 5);

  const Result<std::string> refused = engine.load("return 'third'");
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message.starts_with("ERR loaded scripts are limited to 2 and 64 MB"));
  CHECK(engine.load("return 'loaded'").ok());
  engine.forget_all();
  CHECK(engine.script_bytes() == 0);
  CHECK(engine.load("return 'third'").ok());
}

TEST_CASE("script engine: a script keeps its database if it pauses while it is compiled") {
  Store store({});
  ShardState state(store, kOwnLevel);
  int pauses = 0;
  const auto serve_another_client = [&] {
    ++pauses;
    store.select(Database{5});
  };
  ScriptEngine engine({.is_full = [] { return false; },
                       .on_slice_end = serve_another_client,
                       .now = [] { return UnixMs{1}; },
                       .is_slice_over = [] { return true; }});
  std::string text = "local function unused() local a\n";
  for (int i = 0; i < 50'000; ++i) text += "a = 'text " + std::to_string(i) + "'\n";
  text += "end return redis.call('SET', KEYS[1], 1)";
  const std::string_view args[] = {"EVAL", text, "1", "key"};
  ByteBuffer out;
  ReplyWriter reply(out, RespVersion::k2);
  CommandContext context = state.begin_command(args, Database{3}, /*is_write=*/true, 1, 1, reply);
  engine.run(context);
  CHECK(out.view() == "+OK\r\n");
  CHECK(pauses > 0);
  CHECK(store.find(store.hash("key", Database{3}), 1, Use::kWrite));
}

}  // namespace
}  // namespace ringhold
