#include "transfer/load/selection.h"

#include <doctest/doctest.h>

namespace ringhold::transfer {
namespace {

Selection databases(std::string_view text) {
  Selection selection;
  REQUIRE(selection.add_databases(text).ok());
  return selection;
}

TEST_CASE("selection: a number chooses, and a renaming does not") {
  CHECK(describe(databases("3,one-redis").sources()) == "databases 3 and one-redis");
  CHECK(describe(databases("20=4").sources()) == "all databases");
  CHECK(describe(databases("3,3=9").targets(true)) == "database 9");
  CHECK(databases("3").is_partial());
  CHECK_FALSE(databases("0=one-redis").is_partial());
}

TEST_CASE("selection: two databases never share a target") {
  const Selection selection = databases("20=4");
  CHECK(selection.target_of(20) == Database{4});
  CHECK_FALSE(selection.target_of(4).has_value());
  CHECK_FALSE(selection.target_of(16).has_value());
  CHECK(databases("1=2,2=1").target_of(2) == Database{1});
  for (const char* text : {"1=3,2=3", "1=2,1=3", "1=16", "x", "1=", "-1"})
    CHECK_MESSAGE(!Selection().add_databases(text).ok(), text);
}

TEST_CASE("selection: a pattern applies in each chosen database") {
  Selection selection = databases("3");
  REQUIRE(selection.set_match("cart:*").ok());
  CHECK(selection.takes(3, "cart:1"));
  CHECK_FALSE(selection.takes(3, "user:1"));
  CHECK_FALSE(selection.takes(0, "cart:1"));
  CHECK(selection.text() != databases("3").text());
}

}  // namespace
}  // namespace ringhold::transfer
