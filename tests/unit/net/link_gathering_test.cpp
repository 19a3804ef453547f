#include "common/net/link_gathering.h"

#include <doctest/doctest.h>

namespace ringhold {

TEST_CASE("link gathering: commands wait only while other clients have input, and not for long") {
  const MonoTime start{};
  LinkGathering gathering;
  gathering.record_read();
  gathering.record_read();
  CHECK(!gathering.keeps_waiting(start, start));

  for (int client = 0; client < 3; ++client) gathering.record_read();
  CHECK(gathering.keeps_waiting(start, start));
  CHECK(gathering.keeps_waiting(start, start));
  SUBCASE("a poll finds nothing") {
    CHECK(!gathering.keeps_waiting(start, start));
  }
  SUBCASE("input never ends") {
    const MonoTime late = start + limits::kLinkGatherTimeMax;
    gathering.record_read();
    CHECK(gathering.keeps_waiting(start, start));
    gathering.record_read();
    CHECK(!gathering.keeps_waiting(late, late));
  }
}

}  // namespace ringhold
