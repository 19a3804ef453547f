#include <doctest/doctest.h>

#include "common/base/limits.h"
#include "common/net/fan_out_gathering.h"
#include "common/reactor/clock.h"

namespace ringhold {

TEST_CASE("fan-out gathering: many subscribers wait for commands in flight, and not for long") {
  const MonoTime start;
  FanOutGathering gathering;
  const auto publish = [&](int subscribers) {
    for (int i = 0; i < subscribers; ++i) gathering.record_subscriber();
    gathering.record_link_read();
  };
  publish(10);
  CHECK(!gathering.keeps_waiting(/*has_commands=*/true, start));
  publish(100);
  CHECK(!gathering.keeps_waiting(/*has_commands=*/false, start));

  publish(100'000);
  CHECK(gathering.keeps_waiting(/*has_commands=*/true, start));
  CHECK(gathering.keeps_waiting(/*has_commands=*/false, start));
  SUBCASE("a link is read") {
    gathering.record_link_read();
    CHECK(!gathering.keeps_waiting(/*has_commands=*/true, start));
  }
  SUBCASE("no answer comes") {
    CHECK(!gathering.keeps_waiting(/*has_commands=*/true, start + limits::kLinkGatherTimeMax));
  }
  CHECK(!gathering.has_subscribers());
}

}  // namespace ringhold
