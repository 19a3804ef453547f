#include "dataserver/commands/random_arguments.h"

#include <doctest/doctest.h>

#include <array>
#include <set>

namespace ringhold {
namespace {

struct StepRng final : Rng {
  std::uint64_t next() override { return ++last; }
  std::uint64_t last = 0;
};

TEST_CASE("picks by index: distinct and uniform, and never for a seed from the log") {
  StepRng rng;
  std::array<int, 10> met{};
  for (int i = 0; i < 2000; ++i) {
    Seed seed(rng);
    std::set<std::size_t> picked;
    REQUIRE(
        pick_few_indexes(met.size(), {.count = 5}, seed, [&](std::size_t index) { picked.insert(index); }));
    REQUIRE(picked.size() == 5);
    for (const std::size_t index : picked) ++met.at(index);
  }
  for (const int times : met) CHECK((times > 880 && times < 1120));
  Seed logged = Seed(1).split();
  CHECK_FALSE(pick_few_indexes(met.size(), {}, logged, [](std::size_t /*index*/) {}));
}

}  // namespace
}  // namespace ringhold
