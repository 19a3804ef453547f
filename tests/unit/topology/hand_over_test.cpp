// Slots that move with their keys: what edits and hand-overs make of a topology.
#include <doctest/doctest.h>

#include "cluster/topology/topology.h"
#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

ServersFile listed(std::string_view text) {
  return parse_servers_file(text).value();
}

constexpr std::string_view kTwoShards =
    R"({"servers": [{"name": "a", "replicas": ["h:1"]}, {"name": "b", "replicas": ["h:2"]}]})";
constexpr std::string_view kThreeShards = R"({"servers": [{"name": "a", "replicas": ["h:1"]},
    {"name": "b", "replicas": ["h:2"]}, {"name": "c", "replicas": ["h:3"]}]})";
constexpr std::string_view kShardB = R"({"servers": [{"name": "b", "replicas": ["h:2"]}]})";

// Two shards that keep a log.
struct TwoLogs {
  FakeRng rng;
  Topology first = [this] {
    Topology topology = found_topology(listed(kTwoShards), rng);
    for (Shard& shard : topology.shards) shard.founder.bytes[0] = static_cast<std::uint8_t>(shard.name[0]);
    return topology;
  }();

  Topology edit(const Topology& before, std::string_view text) {
    const Result<Topology> next = edit_topology(before, listed(text), rng, false, {{}, true, {}});
    REQUIRE(next.ok());
    REQUIRE(check_topology(*next).ok());
    return *next;
  }
  // All that is to move from one shard to another.
  static HandOver all(const Topology& topology, std::string_view from, std::string_view to) {
    HandOver hand_over{
        topology.find_shard(from)->id, topology.find_shard(from)->settled, topology.find_shard(to)->id, {}};
    for (std::uint16_t i = 0; i < kSlotCount; ++i) {
      hand_over.slots[i] = topology.owner(Slot{i}).name == from && topology.wanted_owner(Slot{i}).name == to;
    }
    return hand_over;
  }
  static Topology settle(const Topology& before, const std::vector<HandOver>& hand_overs) {
    const auto next = settle_hand_overs(before, hand_overs);
    REQUIRE(next.has_value());
    REQUIRE(check_topology(*next).ok());
    CHECK(decode_topology(encode_topology(*next)).value() == *next);
    return *next;
  }
};

TEST_CASE_FIXTURE(TwoLogs, "hand-over: an edit leaves slots where their keys are, until those have moved") {
  const Topology edited = edit(first, kThreeShards);
  CHECK(edited.slots_of("a") == 8192);
  CHECK(edited.slots_of("c") == 0);
  CHECK(edited.slots_to_move() == 5461);
  const Topology half = settle(edited, {all(edited, "a", "c")});
  CHECK(half.slots_of("a") == 5462);
  CHECK(half.version.epoch.value == edited.version.epoch.value + 1);
  CHECK(half.edited_at() == edited.version);
  const Topology done = settle(half, {all(half, "b", "c")});
  CHECK(done.slots_to_move() == 0);
  CHECK(done.wanted.empty());
  CHECK(done.slots_of("c") == 5461);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: several make one version, and each counts once") {
  const Topology edited = edit(first, kThreeShards);
  const std::vector<HandOver> both = {all(edited, "a", "c"), all(edited, "b", "c")};
  const Topology done = settle(edited, both);
  CHECK(done.slots_of("c") == 5461);
  CHECK_FALSE(settle_hand_overs(done, both).has_value());
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: an empty shard that asks to stay outlasts others' changes") {
  const Topology edited = edit(first, kShardB);
  HandOver last = all(edited, "a", "b");
  last.stays = true;
  const Topology emptied = settle(edited, {last});
  REQUIRE(emptied.find_shard("a") != nullptr);
  CHECK(emptied.slots_of("a") == 0);
  CHECK(emptied.authority == "b");
  const Topology grown = edit(
      emptied, R"({"servers": [{"name": "b", "replicas": ["h:2"]}, {"name": "c", "replicas": ["h:3"]}]})");
  const Topology moved = settle(grown, {all(grown, "b", "c")});
  const Shard* waiting = moved.find_shard("a");
  REQUIRE(waiting != nullptr);
  CHECK(settle(moved, {{waiting->id, waiting->settled, {}, {}}}).find_shard("a") == nullptr);
  const ShardNews forgets{.keys_can_move = true, .forgotten = "a"};
  CHECK(edit_topology(emptied, listed(kShardB), rng, false, forgets).value().find_shard("a") == nullptr);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: one that was taken back never comes true") {
  const Topology edited = edit(first, kThreeShards);
  HandOver nothing = all(edited, "a", "c");
  nothing.to = {};
  const Topology back = settle(edited, {nothing});
  CHECK(back.slots_of("a") == 8192);
  CHECK_FALSE(settle_hand_overs(back, {all(edited, "a", "c")}).has_value());
  CHECK(settle(back, {all(back, "a", "c")}).slots_of("a") == 5462);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: slots that are wanted there no more stay, and the number is used up") {
  const Topology edited = edit(first, kThreeShards);
  const HandOver late = all(edited, "a", "c");
  const Topology undone = edit(edited, kTwoShards);
  CHECK(undone.slots_to_move() == 0);
  const Topology settled = settle(undone, {late});
  CHECK(settled.slots_of("a") == 8192);
  CHECK(settled.find_shard("a")->settled == settled.version);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: a shard that is taken out goes when it serves nothing any more") {
  const Topology edited = edit(first, kShardB);
  REQUIRE(edited.find_shard("a") != nullptr);
  CHECK(edited.find_shard("a")->leaves);
  CHECK(edited.specs() == listed(kShardB).servers);
  CHECK(edited.slots_of("a") == 8192);
  const Topology done = settle(edited, {all(edited, "a", "b")});
  CHECK(done.find_shard("a") == nullptr);
  CHECK(done.slots_of("b") == kSlotCount);
  // Its server may come back with its old log, in which old hand-overs may stand.
  CHECK(edit(done, kTwoShards).find_shard("a")->settled > done.version);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: the shard that decides is followed by one that is there") {
  // Nothing is known of b: it may never have begun. Whoever has got slots has.
  const Topology alone = edit(first, kShardB);
  CHECK(alone.authority == "a");
  CHECK(settle(alone, {all(alone, "a", "b")}).authority == "b");
  HandOver nothing = all(alone, "a", "b");
  nothing.to = {};
  CHECK(settle(alone, {nothing}).authority == "a");
  const Shard& b = *first.find_shard("b");
  const ShardNews heard{{{"b", b.id, b.founder}}, true, {}};
  CHECK(edit_topology(first, listed(kShardB), rng, false, heard)->authority == "b");
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: a cache gives up its slots with their keys while it is there") {
  for (Shard& shard : first.shards) shard.founder = {};
  const auto edited = [this](std::vector<std::string> caches) {
    return edit_topology(first, listed(kShardB), rng, false, {{}, true, std::move(caches)}).value();
  };
  CHECK(edited({"a", "b"}).slots_of("a") == 8192);
  CHECK(edited({"b"}).find_shard("a") == nullptr);
  // It has gone in the middle.
  const Topology half = edited({"a", "b"});
  CHECK(edit_topology(half, listed(kShardB), rng, false, {{}, true, {"a", "b"}})->version == half.version);
  CHECK(edit_topology(half, listed(kShardB), rng, false, {{}, true, {"b"}})->find_shard("a") == nullptr);
}

TEST_CASE_FIXTURE(TwoLogs, "hand-over: until slots move, earlier releases can read the topology") {
  CHECK(first.is_at_rest());
  CHECK(encode_topology(first)[4] == 2);
  const Topology edited = edit(first, kThreeShards);
  CHECK(encode_topology(edited)[4] == 3);
  // And from then on they cannot: the numbers of hand-overs must not be forgotten.
  CHECK_FALSE(edit(settle(edited, {all(edited, "a", "c"), all(edited, "b", "c")}), kTwoShards).is_at_rest());
}

}  // namespace
}  // namespace ringhold
