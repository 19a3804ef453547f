// Keys of some slots on their way from one store to another, while they go on changing.
#include "dataserver/migration/slot_copy.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "tests/unit/dataserver/hand_over_fixture.h"

namespace ringhold {
namespace {

using namespace hand_over;

TEST_CASE("slot copy: what arrives is what there is, however it changes meanwhile") {
  for (unsigned seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    Hand hand;
    hand.random.seed(seed);
    for (int i = 0; i < 1000; ++i) hand.change_something();
    // A large value, which travels in parts.
    std::vector<std::string> members;
    members.reserve(members.size() + 60'000);
    for (int i = 0; i < 60'000; ++i) members.push_back(fmt::format("member {:06}", i));
    REQUIRE(add_items(hand.source, {ValueType::kSet}, "large", members, kNow).ok());
    hand.slots.set(hand.source.hash("large").slot.value,
                   hand.topology->owner(hand.source.hash("large").slot).id == hand.from().id);
    REQUIRE(hand.open());
    SlotCopy copy(hand.source, hand.slots);
    for (int piece = 0; piece < 30 && !copy.is_done(); ++piece) {
      REQUIRE(hand.copy_some(copy));
      for (unsigned i = 0; i < hand.random() % 60; ++i) hand.change_something();
    }
    // The end comes with the last piece, or by itself.
    bool is_ended = false;
    while (!copy.is_done()) {
      const SlotCopy::Piece piece = copy.next(kNow);
      is_ended = copy.is_done() && seed % 2 == 0;
      REQUIRE(hand.send(piece, is_ended));
    }
    CHECK(copy.is_nearly_done());
    if (!is_ended) REQUIRE(hand.end());
    const Contents sent = contents_of(hand.source, hand.slots);
    CHECK(hand.target.size() == 0);
    hand.moves.apply_topology(hand.commit(), hand.to().id, true);
    CHECK(contents_of(hand.target, hand.slots) == sent);
    CHECK(hand.target.size() == sent.size());
    CHECK(hand.target.recount_bytes() == hand.target.used_bytes());
    // Scans go on where they were.
    for (const auto& item : sent)
      CHECK(hand.target.hash(item.first).order == hand.source.hash(item.first).order);
  }
}

TEST_CASE("slot copy: it knows how many pieces it takes to catch up with the writes, or that it does not") {
  Hand hand;
  SlotCopy copy(hand.source, SlotSet().set());
  while (!copy.has_scanned_all()) copy.next(kNow);
  int written = 0;
  const auto write = [&](int keys) {
    const std::vector<std::string> value = {std::string(100, 'v')};
    for (int i = 0; i < keys; ++i)
      REQUIRE(
          add_items(hand.source, {ValueType::kString}, fmt::format("{:08}", ++written), value, kNow).ok());
  };
  write(10'000);
  copy.next(kNow);
  write(1000);  // more than a piece holds
  copy.next(kNow);
  CHECK(!copy.pieces_to_catch_up());

  copy.next(kNow);
  const std::size_t expected = copy.pieces_to_catch_up().value_or(0);
  CHECK(expected > 20);
  std::size_t pieces = 0;
  for (; !copy.is_nearly_done(); ++pieces) copy.next(kNow);
  CHECK(pieces == expected);
  CHECK(copy.pieces_to_catch_up() == 0);
}

TEST_CASE("slot copy: without writes, nothing is left when every key has been sent once") {
  Store source({.seed = 1});
  const auto add = [&source](ValueType type, const std::string& key, const std::vector<std::string>& items) {
    REQUIRE(add_items(source, {type}, key, items, kNow).ok());
  };
  SUBCASE("a slot of many pieces") {
    for (int i = 0; i < 200; ++i)
      add(ValueType::kString, fmt::format("{{tag}}{}", i), {std::string(10'000, 'x')});
  }
  SUBCASE("a last key of many pieces") {
    add(ValueType::kList, "{tag}", std::vector(2000, std::string(1000, 'x')));
  }
  SlotSet slots;
  slots.set(source.hash("{tag}").slot.value);
  SlotCopy copy(source, slots);
  std::size_t bytes = 0;
  for (int pieces = 0; pieces < 200 && !copy.has_scanned_all(); ++pieces) {
    const SlotCopy::Piece piece = copy.next(kNow);
    bytes += piece.keys.entries.size() + piece.keys.part.size();
  }
  CHECK(bytes > 2'000'000);
  CHECK(copy.is_done());
}

TEST_CASE("slot copy: keys that did not fit into a piece arrive as they are when their turn comes") {
  Hand hand;
  const auto set = [&hand](const std::string& key, char letter) {
    const HashedKey hashed = hand.source.hash(key);
    Place place = hand.source.find(hashed, kNow, Use::kWrite);
    if (letter != 0)
      return hand.source.set_string(hashed, place, StringValue::raw(std::string(10'000, letter)), kNoDeadline,
                                    kNow);
    if (place) hand.source.erase(hashed, place);
  };
  int tag = 0;
  while (!hand.slots[slot_of(std::to_string(tag)).value]) ++tag;
  const auto name = [tag](unsigned number) { return fmt::format("{{{}}}{}", tag, number); };
  for (unsigned i = 0; i < 100; ++i) set(name(i), 'a');
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  for (int piece = 0; piece < 200 && !copy.is_done(); ++piece) {
    REQUIRE(hand.copy_some(copy));
    for (int i = 0; i < 4 && piece < 20; ++i)
      set(name(static_cast<unsigned>(hand.random() % 100)), i == 0 ? '\0' : static_cast<char>('b' + piece));
  }
  REQUIRE(copy.is_done());
  REQUIRE(hand.end());
  hand.moves.apply_topology(hand.commit(), hand.to().id, true);
  CHECK(contents_of(hand.target, hand.slots) == contents_of(hand.source, hand.slots));
}

TEST_CASE("slot moves: a snapshot in the middle has the keys that have come, and where it goes on") {
  Hand hand;
  for (int i = 0; i < 1000; ++i) hand.change_something();
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  REQUIRE(hand.copy_some(copy));
  ByteBuffer state;
  WireWriter writer(state);
  hand.moves.write(writer, kNow);
  Store other({.seed = 2});
  SlotMoves restored(other);
  restored.reset(hand.topology, hand.to().id);
  WireReader in(state.view());
  REQUIRE(restored.read(in, kNow));
  CHECK(in.done());
  CHECK(restored.hidden_bytes() == hand.moves.hidden_bytes());
  ByteBuffer again;
  WireWriter rewriter(again);
  restored.write(rewriter, kNow);
  CHECK(again.view() == state.view());
}

TEST_CASE(
    "slot moves: steps of an earlier attempt, out of their order or for another topology do not count") {
  Hand hand;
  for (int i = 0; i < 100; ++i) hand.change_something();
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  SUBCASE("a step is missing") {
    ++hand.place;
    CHECK_FALSE(hand.end());
  }
  SUBCASE("an earlier attempt") {
    hand.attempt = {3, 2};
    REQUIRE(hand.open());
    hand.attempt = {3, 1};
    CHECK_FALSE(hand.copy_some(copy));
    CHECK_FALSE(hand.open());
  }
  SUBCASE("a number that was settled") {
    const TopologyPtr before = hand.topology;
    const HandOver nothing{hand.from().id, hand.from().settled, {}, {}};
    hand.moves.apply_topology(
        std::make_shared<const Topology>(settle_hand_overs(*hand.topology, {nothing}).value()), hand.to().id,
        true);
    CHECK(hand.moves.hidden_bytes() == 0);
    hand.attempt = {4, 1};
    CHECK_FALSE(hand.open());
  }
}

TEST_CASE("slot moves: keys that have wholly arrived outlast an edit that is taken back before the commit") {
  Hand hand;
  for (int i = 0; i < 100; ++i) hand.change_something();
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  while (!copy.is_done()) REQUIRE(hand.copy_some(copy));
  REQUIRE(hand.end());
  Topology detour = *hand.topology;
  std::ranges::fill(detour.wanted, std::uint16_t{0});
  hand.moves.apply_topology(std::make_shared<const Topology>(detour), hand.to().id, true);
  hand.moves.apply_topology(hand.topology, hand.to().id, true);
  hand.moves.apply_topology(hand.commit(), hand.to().id, true);
  REQUIRE_FALSE(contents_of(hand.source, hand.slots).empty());
  CHECK(contents_of(hand.target, hand.slots) == contents_of(hand.source, hand.slots));
}

TEST_CASE("slot moves: no time to live is cut where two shards' clocks differ") {
  const auto deadline_after = [](UnixMs there, UnixMs here) {
    Hand hand;
    const HashedKey key = hand.source.hash("key");
    hand.slots.reset().set(key.slot.value);
    if (hand.topology->owner(key.slot).id != hand.from().id) return UnixMs{0};
    Place place;
    hand.source.set_string(key, place, StringValue::raw("v"), there + 5000, there);
    REQUIRE(hand.open(there, here));
    SlotCopy copy(hand.source, hand.slots);
    while (!copy.is_done()) REQUIRE(hand.copy_some(copy));
    REQUIRE(hand.end());
    hand.moves.apply_topology(hand.commit(), hand.to().id, true);
    return hand.target.peek(hand.target.hash("key"))->deadline() - here;
  };
  REQUIRE(deadline_after(kNow, kNow) == 5000);
  CHECK(deadline_after(kNow, kNow + 400) == 5000);
  CHECK(deadline_after(kNow, kNow - 400) == 5000);
  // As long as a message may take: then the date stays as it was set.
  CHECK(deadline_after(kNow, kNow + 20) == 4980);
}

TEST_CASE("slot moves: fenced slots are not served until a topology settles the hand-over") {
  Hand hand;
  SlotMoves giver(hand.source);
  giver.apply_topology(hand.topology, hand.from().id, true);
  const std::size_t before = giver.served().count();
  for (int i = 0; i < 300; ++i) hand.change_something();
  giver.apply_fence({{1, 1}, {9, Epoch{9}}, hand.slots});
  CHECK(giver.served().count() == before);  // another number
  giver.apply_fence({{1, 1}, hand.from().settled, hand.slots});
  CHECK(giver.served().count() == before - hand.slots.count());
  SUBCASE("they have moved") {
    giver.apply_topology(hand.commit(), hand.from().id, true);
    CHECK(giver.served().count() == before - hand.slots.count());
    CHECK(contents_of(hand.source, hand.slots).empty());
  }
  SUBCASE("they have not") {
    const Contents kept = contents_of(hand.source, hand.slots);
    const HandOver nothing{hand.from().id, hand.from().settled, {}, {}};
    giver.apply_topology(
        std::make_shared<const Topology>(settle_hand_overs(*hand.topology, {nothing}).value()),
        hand.from().id, true);
    CHECK(giver.served().count() == before);
    CHECK(contents_of(hand.source, hand.slots) == kept);
  }
}

}  // namespace
}  // namespace ringhold
