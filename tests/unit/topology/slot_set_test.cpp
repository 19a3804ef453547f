#include "cluster/topology/slot_set.h"

#include <doctest/doctest.h>

#include <vector>

namespace ringhold {
namespace {

bool is_chosen(std::uint32_t unit) {
  return unit % 7 == 0 || unit % 64 == 63 || unit == kUnitCount - 1;
}

TEST_CASE("slot set: is made and walked as one bit at a time would") {
  for (const std::uint32_t end : {0U, 1U, 63U, 64U, 65U, std::uint32_t{kSlotCount}, kUnitCount}) {
    CAPTURE(end);
    SlotSet expected;
    std::vector<std::uint32_t> units;
    for (std::uint32_t unit = 0; unit < end; ++unit) {
      expected[unit] = is_chosen(unit);
      if (is_chosen(unit)) units.push_back(unit);
    }
    CHECK((units_where(end, is_chosen) == expected));
    std::vector<std::uint32_t> visited;
    for_each_unit(expected, [&](std::uint32_t unit) { visited.push_back(unit); });
    CHECK(visited == units);
  }
}

TEST_CASE("slot set: the complement has no unit beyond the last") {
  std::uint32_t count = 0;
  for_each_unit(~SlotSet(), [&](std::uint32_t unit) { CHECK(unit == count++); });
  CHECK(count == kUnitCount);
}

}  // namespace
}  // namespace ringhold
