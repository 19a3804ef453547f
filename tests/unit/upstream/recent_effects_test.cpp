#include "cluster/upstream/recent_effects.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("recent effects: a command without a slot concerns its whole shard") {
  RecentEffects effects;
  effects.add({5, 0, Slot{7}});
  effects.add({6, 1, std::nullopt});
  CHECK(effects.may_have_overtaken({4, 0, Slot{7}}));
  CHECK_FALSE(effects.may_have_overtaken({4, 0, Slot{8}}));
  CHECK(effects.may_have_overtaken({4, 0, std::nullopt}));
  CHECK(effects.may_have_overtaken({4, 1, Slot{9}}));
  CHECK_FALSE(effects.may_have_overtaken({4, 2, std::nullopt}));
  CHECK_FALSE(effects.may_have_overtaken({7, 0, Slot{7}}));
}

TEST_CASE("recent effects: a whole pipeline is remembered, and a forgotten command counts for all slots") {
  RecentEffects effects;
  const std::uint64_t depth = limits::in_flight_commands_max;
  for (std::uint64_t order = depth; order < 5 * depth; ++order) {
    effects.add({order, 0, Slot{7}});
    REQUIRE_FALSE(effects.may_have_overtaken({order - depth, 0, Slot{8}}));
  }
  CHECK(effects.may_have_overtaken({depth, 0, Slot{8}}));
  effects.forget_all(5 * depth);
  CHECK(effects.may_have_overtaken({5 * depth - 2, 0, Slot{8}}));
  CHECK_FALSE(effects.may_have_overtaken({5 * depth, 0, Slot{7}}));
}

TEST_CASE("recent effects: the memory of a pipeline is counted, and is given back when it ends") {
  RecentEffects effects;
  const std::uint64_t depth = limits::in_flight_commands_max;
  for (std::uint64_t order = 0; order < 5 * depth; ++order) effects.add({order, 0, Slot{7}});
  CHECK(effects.held_bytes() >= depth * sizeof(RecentEffects::Command));
  CHECK(effects.held_bytes() <= 4 * depth * sizeof(RecentEffects::Command));
  effects.forget_all(5 * depth);
  CHECK(effects.held_bytes() == 0);
}

}  // namespace
}  // namespace ringhold
