#include "common/base/result.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

namespace ringhold {
namespace {

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(std::is_nothrow_move_constructible_v<Result<std::unique_ptr<int>>>);

// Too long for a string's own buffer.
constexpr const char* kFailure = "the file cannot be read: no such file or directory";

TEST_CASE("Result: owns its value exactly once through copies, moves and assignments") {
  const auto value = std::make_shared<int>(7);
  {
    Result<std::shared_ptr<int>> first = value;
    Result<std::shared_ptr<int>> copy = first;
    CHECK(value.use_count() == 3);
    const Result<std::shared_ptr<int>> moved = std::move(first);
    CHECK(value.use_count() == 3);
    CHECK(*moved == value);

    copy = Error{kFailure};
    CHECK(value.use_count() == 2);
    REQUIRE_FALSE(copy);
    CHECK(copy.error().message == kFailure);

    copy = moved;
    CHECK(value.use_count() == 3);
    REQUIRE(copy);
    CHECK(*copy == value);
  }
  CHECK(value.use_count() == 1);
}

TEST_CASE("Result: an error survives copies and moves") {
  Result<int> failed = Error{kFailure};
  const Result<int> copy = failed;
  CHECK(failed.error().message == kFailure);
  const Result<int> moved = std::move(failed);
  REQUIRE_FALSE(copy);
  REQUIRE_FALSE(moved);
  CHECK(copy.error().message == kFailure);
  CHECK(moved.error().message == kFailure);
}

TEST_CASE("Result: may be assigned from itself, or from what it holds") {
  Result<std::string> result = std::string(kFailure);
  const Result<std::string>& same = result;
  result = same;
  CHECK(*result == kFailure);
  result = Error{*result};
  REQUIRE_FALSE(result);
  CHECK(result.error().message == kFailure);
}

}  // namespace
}  // namespace ringhold
