#include "dataserver/store/types/stream/items_among.h"

#include <doctest/doctest.h>

#include <vector>

#include "tests/unit/store/random.h"

namespace ringhold {
namespace {

// Runs of IDs, and gaps between them, of lengths up to these.
std::vector<StreamId> ids_in_runs(TestRandom& random, std::size_t run_max, std::size_t gap_max) {
  std::vector<StreamId> ids;
  for (std::uint64_t at = random.below(gap_max); at < 4000; at += random.below(gap_max)) {
    for (std::size_t left = 1 + random.below(run_max); left > 0; --left, ++at)
      ids.push_back({at / 3, at % 3});
  }
  return ids;
}

TEST_CASE("items among: finds what single searches find, however dense either side is") {
  TestRandom random(1);
  constexpr std::size_t kLengths[] = {1, 3, 64, 130, 1000, 9000};
  std::size_t total = 0;
  for (int round = 0; round < 200; ++round) {
    const auto length = [&] { return kLengths[random.below(std::size(kLengths))]; };
    CountedHeap heap;
    ItemsById items(heap);
    for (const StreamId& id : ids_in_runs(random, length(), length())) items.put(heap, {id, "rest"});
    const std::vector<StreamId> ids = ids_in_runs(random, length(), length());
    std::vector<std::size_t> expected;
    for (std::size_t index = 0; index < ids.size(); ++index) {
      if (items.find(ids[index])) expected.push_back(index);
    }
    std::vector<std::size_t> found;
    visit_items_among(items, ids, [&](std::size_t index, const ItemById& item) {
      if (item.id == ids[index] && item.rest == "rest") found.push_back(index);
    });
    REQUIRE(found == expected);
    total += found.size();
    items.destroy(heap);
  }
  CHECK(total > 10000);
}

}  // namespace
}  // namespace ringhold
