#include "dataserver/pubsub/held_messages.h"

#include <doctest/doctest.h>

#include <vector>

#include "tests/unit/topology/fake_world.h"

namespace ringhold {

TEST_CASE("cancelling a held PUBLISH releases those of its link in order, outside the call") {
  using Handles = std::vector<std::uint64_t>;
  FakeWorld fake;
  Handles released;
  HeldMessages held(fake.world(), [&](std::uint64_t handle) { released.push_back(handle); });
  const MonoTime until = fake.clock.now() + std::chrono::milliseconds(200);
  held.add({7, 10, until});
  held.add({3, 10, until});
  held.expire();
  CHECK(released.empty());
  fake.scheduler.advance(std::chrono::milliseconds(1));
  CHECK(released == Handles{7, 3});

  held.add({5, 10, until});
  fake.scheduler.advance(std::chrono::milliseconds(100));
  CHECK(released == Handles{7, 3});
  fake.scheduler.advance(std::chrono::milliseconds(100));
  CHECK(released == Handles{7, 3, 5});
}

}  // namespace ringhold
