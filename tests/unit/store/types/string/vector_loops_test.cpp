#include "dataserver/store/types/string/vector_loops.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <bit>
#include <string>
#include <vector>

#include "tests/unit/store/random.h"

namespace ringhold {
namespace {

TEST_CASE("vector loops: all versions count the ones of any length") {
  for (const std::string& text : {TestRandom(1).text(2100), std::string(2100, '\xFF')}) {
    std::uint64_t ones = 0;
    for (std::size_t size = 0; size < text.size(); ++size) {
      REQUIRE(portable_loops().count_ones({text.data(), size}) == ones);
      REQUIRE(fastest_loops().count_ones({text.data(), size}) == ones);
      ones += static_cast<unsigned>(std::popcount(static_cast<unsigned char>(text[size])));
    }
  }
}

TEST_CASE("vector loops: all versions merge and count registers") {
  TestRandom random(2);
  for (const unsigned bound : {1U, 5U, 64U}) {
    std::vector<char> packed(hyperloglog::kRegisters * 6 / 8);
    hyperloglog::Registers before{};
    hyperloglog::Registers expected{};
    VectorLoops::Histogram histogram{};
    for (std::size_t i = 0; i < before.size(); ++i) {
      const auto value = static_cast<std::uint8_t>(random.below(bound));
      for (std::size_t bit = 6 * i; bit < 6 * i + 6; ++bit)
        packed[bit / 8] = static_cast<char>(packed[bit / 8] | (value >> bit % 6 & 1) << bit % 8);
      before[i] = static_cast<std::uint8_t>(random.below(bound));
      expected[i] = std::max(before[i], value);
      ++histogram[expected[i]];
    }
    for (const VectorLoops& loops : {portable_loops(), fastest_loops()}) {
      hyperloglog::Registers registers = before;
      loops.merge_registers(packed.data(), registers);
      CHECK((registers == expected));
      CHECK((loops.histogram(expected) == histogram));
    }
  }
}

}  // namespace
}  // namespace ringhold
