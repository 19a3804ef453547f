#include "dataserver/scripts/script_engine.h"

#include <doctest/doctest.h>

#include <string>

#include "common/base/sha1.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

TEST_CASE("script engine: loaded scripts stay, up to a bound of their own") {
  const testing::ShrunkLimit recent(limits::kScriptsMax, 3);
  const testing::ShrunkLimit loaded(limits::kLoadedScriptsMax, 2);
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

}  // namespace
}  // namespace ringhold
