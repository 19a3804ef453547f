#include "dataserver/shard/ownership.h"

#include <doctest/doctest.h>

#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

constexpr std::string_view kTwo =
    R"({"servers": [{"name": "a", "replicas": ["h:1"]}, {"name": "b", "replicas": ["h:2"]}]})";
constexpr std::string_view kOne = R"({"servers": [{"name": "a", "replicas": ["h:1"]}]})";

struct Fixture {
  FakeRng rng;
  Address self{"h", 1};
  Topology first = found_topology(parse_servers_file(kTwo).value(), rng);
  Topology edit(const Topology& before, std::string_view text) {
    return edit_topology(before, parse_servers_file(text).value(), rng, false).value();
  }
};

TEST_CASE_FIXTURE(Fixture, "Ownership: a slot that came counts for senders who know that, others as before") {
  Ownership ownership(/*named=*/true);
  ownership.update(first, self);
  CHECK(ownership.count() == first.slots_of("a"));
  const Topology second = edit(first, kOne);
  ownership.update(second, self);
  CHECK(ownership.count() == kSlotCount);
  for (std::uint16_t i = 0; i < kSlotCount; ++i) {
    const Slot slot{i};
    const bool was_here = first.owner(slot).name == "a";
    REQUIRE(ownership.owns_since(slot, first.version) == was_here);
    REQUIRE(ownership.owns_since(slot, second.version));
    REQUIRE_FALSE(ownership.owns_since(slot, TopologyVersion{}));
  }
}

TEST_CASE_FIXTURE(Fixture, "Ownership: a slot that left and came back is not the sender's from before") {
  Ownership ownership(/*named=*/true);
  const Topology alone = edit(first, kOne);
  const Topology shared = edit(alone, kTwo);
  const Topology again = edit(shared, kOne);
  ownership.update(alone, self);
  ownership.update(shared, self);
  for (std::uint16_t i = 0; i < kSlotCount; ++i) {
    const bool stays = shared.owner(Slot{i}).name == "a";
    REQUIRE(ownership.owns_since(Slot{i}, alone.version) == stays);
    REQUIRE(ownership.owns_since(Slot{i}, again.version) == stays);
  }
  ownership.update(again, self);
  for (std::uint16_t i = 0; i < kSlotCount; ++i) {
    const bool stayed = shared.owner(Slot{i}).name == "a";
    REQUIRE(ownership.owns_since(Slot{i}, shared.version) == stayed);
    REQUIRE(ownership.owns_since(Slot{i}, again.version));
  }
}

}  // namespace
}  // namespace ringhold
