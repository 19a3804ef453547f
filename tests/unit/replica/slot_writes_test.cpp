#include "dataserver/replica/slot_writes.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

const TouchedSlots kFive = TouchedSlots::one(Slot{5});

TEST_CASE("slot writes: a read comes behind its own sender's writes to its slot") {
  SlotWrites writes;
  CHECK_FALSE(writes.concern(1, Slot{5}));
  writes.begin(1, kFive);
  CHECK(writes.concern(1, Slot{5}));
  CHECK_FALSE(writes.concern(2, Slot{5}));
  CHECK_FALSE(writes.concern(1, Slot{6}));
  writes.end(1, kFive);
  CHECK_FALSE(writes.concern(1, Slot{5}));
}

TEST_CASE("slot writes: of several senders, all are careful until all is done, and nobody else is") {
  SlotWrites writes;
  writes.begin(1, kFive);
  writes.begin(2, kFive);
  CHECK(writes.concern(1, Slot{5}));
  CHECK(writes.concern(2, Slot{5}));
  CHECK_FALSE(writes.concern(3, Slot{5}));
  writes.end(1, kFive);
  CHECK(writes.concern(2, Slot{5}));
  CHECK_FALSE(writes.concern(1, Slot{5}));
  writes.end(2, kFive);
  CHECK_FALSE(writes.concern(2, Slot{5}));
}

TEST_CASE("slot writes: a read of several slots comes behind all writes of its own sender, and no others") {
  SlotWrites writes;
  writes.begin(1, kFive);
  CHECK(writes.concern(1, std::nullopt));
  CHECK_FALSE(writes.concern(2, std::nullopt));
  writes.end(1, kFive);
  CHECK_FALSE(writes.concern(1, std::nullopt));
}

TEST_CASE("slot writes: a read in the log holds up later reads only while a write may change its reply") {
  SlotWrites writes;
  CHECK_FALSE(writes.begin_read(1, kFive));
  CHECK_FALSE(writes.concern(1, std::nullopt));
  writes.begin(2, kFive);
  REQUIRE(writes.begin_read(1, kFive));
  writes.end(2, kFive);
  CHECK(writes.concern(1, Slot{5}));
  CHECK_FALSE(writes.has(Slot{5}));
  CHECK_FALSE(writes.begin_read(1, kFive));
  writes.end_read(1, kFive);
  CHECK_FALSE(writes.concern(1, std::nullopt));
}

TEST_CASE("slot writes: a reader does not wait for a writer that shares its counter") {
  SlotWrites writes;
  writes.begin(1, kFive);
  CHECK_FALSE(writes.concern(4097, std::nullopt));
}

TEST_CASE("slot writes: one to several slots concerns those, however often it names them") {
  SlotWrites writes;
  const TouchedSlots several = TouchedSlots::several({Slot{5}, Slot{9}, Slot{5}});
  writes.begin(1, several);
  for (const Slot slot : {Slot{5}, Slot{9}}) {
    CHECK(writes.has(slot));
    CHECK(writes.concern(1, slot));
    CHECK_FALSE(writes.concern(2, slot));
  }
  CHECK_FALSE(writes.has(Slot{6}));
  CHECK_FALSE(writes.concern(1, Slot{6}));
  writes.end(1, several);
  CHECK_FALSE(writes.has(Slot{5}));
  CHECK_FALSE(writes.concern(1, Slot{9}));
}

TEST_CASE("slot writes: one to all slots concerns every read of its sender") {
  SlotWrites writes;
  writes.begin(1, TouchedSlots::all());
  CHECK(writes.has(Slot{9}));
  CHECK(writes.concern(1, Slot{9}));
  CHECK_FALSE(writes.concern(2, Slot{9}));
  writes.end(1, TouchedSlots::all());
  CHECK_FALSE(writes.has(Slot{9}));
  CHECK_FALSE(writes.concern(1, Slot{9}));
}

}  // namespace
}  // namespace ringhold
