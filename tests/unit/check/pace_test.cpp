// Time in commits, and activities that must end.
#include <doctest/doctest.h>

#include <vector>

#include "tests/sim/check/commit_clock.h"
#include "tests/sim/check/endings.h"

namespace ringhold::sim {
namespace {

MonoTime pace_time(int ms) {
  return MonoTime(std::chrono::milliseconds(ms));
}

TEST_CASE("the commit clock ticks once for all that was in the logs, and at most once in a round trip") {
  using Logs = std::vector<CommitClock::Log>;
  CommitClock clock(pace_time(0), std::chrono::milliseconds(10));
  clock.observe(pace_time(9), Logs{});
  CHECK(clock.ticks_since(pace_time(0)) == 0);
  clock.observe(pace_time(10), Logs{{"a", 5, 0}, {"b", 7, 6}});
  CHECK(clock.ticks_since(pace_time(0)) == 1);
  clock.observe(pace_time(500), Logs{{"a", 9, 4}, {"b", 7, 7}});
  CHECK(clock.ticks_since(pace_time(10)) == 0);
  SUBCASE("later entries do not hold it") {
    clock.observe(pace_time(501), Logs{{"a", 9, 5}, {"b", 8, 7}});
  }
  SUBCASE("nor do entries that a new leader lacks") {
    clock.observe(pace_time(501), Logs{{"a", 4, 4}, {"b", 7, 7}});
  }
  CHECK(clock.ticks_since(pace_time(10)) == 1);
}

TEST_CASE("an activity is overdue if it is under way for too long without a gap") {
  using Activities = std::vector<Endings::Activity>;
  const Endings::Activity fence{"the fence", std::chrono::milliseconds(100)};
  const Endings::Activity snapshot{"the snapshot", std::chrono::milliseconds(500)};
  Endings endings;
  CHECK(endings.observe(pace_time(0), Activities{fence, snapshot}).empty());
  CHECK(endings.observe(pace_time(100), Activities{fence, snapshot}).empty());
  SUBCASE("it goes on") {
    CHECK(endings.observe(pace_time(101), Activities{snapshot, fence}) ==
          "the fence has not ended within 100 ms");
  }
  SUBCASE("it ends and begins again") {
    CHECK(endings.observe(pace_time(150), Activities{snapshot}).empty());
    CHECK(endings.observe(pace_time(500), Activities{fence, snapshot}).empty());
    CHECK_FALSE(endings.observe(pace_time(501), Activities{fence, snapshot}).empty());
  }
}

}  // namespace
}  // namespace ringhold::sim
