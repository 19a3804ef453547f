// The checker of replies against the order in which one connection has sent its commands.
#include "tests/sim/check/own_keys.h"

#include <doctest/doctest.h>

namespace ringhold::sim {
namespace {

const KeyAccess kGetOwn{KeyAccess::Kind::kGet, "k"};
const KeyAccess kIncrementOwn{KeyAccess::Kind::kIncrement, "k"};

KeyAccess append_own(const std::string& text) {
  return {KeyAccess::Kind::kAppend, "k", text};
}

TEST_CASE("own keys: replies in the order sent fit") {
  OwnKeys keys;
  CHECK(keys.answered(kGetOwn, std::nullopt).empty());
  CHECK(keys.answered({KeyAccess::Kind::kExpire, "k"}, "0").empty());
  CHECK(keys.answered(append_own("ab"), "2").empty());
  CHECK(keys.answered({KeyAccess::Kind::kSwap, "k", "7"}, "ab").empty());
  CHECK(keys.answered(kIncrementOwn, "8").empty());
  CHECK(keys.answered({KeyAccess::Kind::kLength, "k"}, "1").empty());
  CHECK(keys.answered({KeyAccess::Kind::kGet, "other"}, std::nullopt).empty());
  CHECK(keys.answered({KeyAccess::Kind::kDelete, "k"}, "1").empty());
  keys.executed({KeyAccess::Kind::kSet, "k", "x"});
  CHECK(keys.answered(kGetOwn, "x").empty());
}

TEST_CASE("own keys: a write that is seen early, lost or doubled does not fit") {
  OwnKeys keys;
  REQUIRE(keys.answered(kIncrementOwn, "1").empty());
  CHECK(keys.answered(kGetOwn, "2") == "got '2' for key k; by the order sent it is '1'");
  CHECK_FALSE(keys.answered(kGetOwn, std::nullopt).empty());
  CHECK_FALSE(keys.answered(kIncrementOwn, "3").empty());
}

TEST_CASE("own keys: a write in doubt takes effect in its place or never") {
  OwnKeys keys;
  keys.in_doubt(append_own("a"));
  SUBCASE("it did") {
    CHECK(keys.answered(append_own("b"), "2").empty());
    CHECK_FALSE(keys.answered(kGetOwn, "ba").empty());
    CHECK(keys.answered(kGetOwn, "ab").empty());
  }
  SUBCASE("it did not") {
    CHECK(keys.answered(kGetOwn, std::nullopt).empty());
    CHECK_FALSE(keys.answered(kGetOwn, "a").empty());
  }
  SUBCASE("not twice") {
    CHECK_FALSE(keys.answered(kGetOwn, "aa").empty());
  }
}

TEST_CASE("own keys: after too many doubts, checks go on from the next value that is known") {
  OwnKeys keys;
  for (int i = 0; i < 20; ++i) keys.in_doubt(append_own(std::to_string(i)));
  CHECK(keys.answered(append_own("x"), "5").empty());
  SUBCASE("by a read") {
    CHECK(keys.answered(kGetOwn, "0123x").empty());
  }
  SUBCASE("by a write") {
    CHECK(keys.answered({KeyAccess::Kind::kSet, "k", "v"}, "OK").empty());
  }
  CHECK_FALSE(keys.answered(kGetOwn, "something else").empty());
}

}  // namespace
}  // namespace ringhold::sim
