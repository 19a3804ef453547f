#include "cluster/upstream/send_window.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("send window: it follows the pace of the server") {
  SendWindow window;
  const auto has_size = [&window](std::uint64_t size) {
    return window.admits(window.head() + size - 1) && !window.admits(window.head() + size);
  };
  REQUIRE(has_size(limits::kSendWindowInitial));
  window.record({.end = 401, .head_when_sent = 1, .latency = 4 * limits::kLinkQueueTime});
  window.advance_to(401);
  REQUIRE(has_size(100));

  SUBCASE("a round of quick replies doubles it") {
    window.record({.end = 501, .head_when_sent = 401, .latency = {}});
    CHECK(has_size(200));
  }
  SUBCASE("quick replies to lone commands do not widen it") {
    window.record({.end = 402, .head_when_sent = 401, .latency = {}});
    CHECK(has_size(100));
  }
  SUBCASE("it never closes") {
    window.record({.end = 402, .head_when_sent = 401, .latency = std::chrono::hours(1)});
    CHECK(has_size(limits::kSendWindowMin));
  }
  SUBCASE("a command that has waited for a lock does not count") {
    window.record({.end = 8, .head_when_sent = 1, .latency = std::chrono::seconds(2)});
    window.advance_to(8);
    CHECK(window.head() == 401);
    CHECK(has_size(100));
  }
}

}  // namespace
}  // namespace ringhold
