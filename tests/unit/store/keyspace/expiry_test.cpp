#include <doctest/doctest.h>

#include <string>

#include "dataserver/store/store.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/unit/store/random.h"

namespace ringhold {
namespace {

constexpr UnixMs kStart = 1700000000000;

void set(Store& store, const std::string& key, UnixMs deadline) {
  CHECK(strings::set(store, key, "v", {.deadline = deadline}, kStart) == strings::Status::kOk);
}

bool exists(Store& store, const std::string& key, UnixMs now) {
  return static_cast<bool>(store.find(store.hash(key), now, Use::kLook));
}

TEST_CASE("expiry: a key is absent after its deadline") {
  Store store({});
  set(store, "key", kStart + 100);
  CHECK(exists(store, "key", kStart + 100));
  CHECK_FALSE(exists(store, "key", kStart + 101));
  // It was removed when it was met: it does not come back with an earlier time.
  CHECK_FALSE(exists(store, "key", kStart + 99));
  CHECK(store.size() == 0);
  CHECK(store.deadlines() == 0);
  CHECK(store.stats().expired == 1);
}

TEST_CASE("expiry: what a replica's log still holds is absent for a read, and stays") {
  Store store({});
  store.keep_due_after(kStart);
  set(store, "key", kStart + 100);
  CHECK_FALSE(exists(store, "key", kStart + 200));
  CHECK(store.random_entry(1, kStart + 200) == nullptr);
  CHECK(exists(store, "key", kStart + 99));  // for an entry of the log, whose time is behind
  store.keep_due_after(kStart + 100);
  CHECK_FALSE(exists(store, "key", kStart + 200));
  CHECK(store.size() == 1);
  store.keep_due_after(kStart + 101);
  CHECK_FALSE(exists(store, "key", kStart + 200));
  CHECK(store.size() == 0);
}

TEST_CASE("expiry: slices find all due keys and no other, within their budget") {
  constexpr int kKeys = 3000;
  Store store({});
  for (int i = 0; i < kKeys; ++i) {
    const std::string number = std::to_string(i);
    set(store, "due:" + number, kStart + i % 50);
    set(store, "later:" + number, kStart + 1000);
    set(store, "never:" + number, kNoDeadline);
  }
  // Before the first deadline there is nothing to look at.
  CHECK(store.expire_slice(kStart, 1000).examined == 0);

  std::size_t expired = 0;
  std::size_t slices = 0;
  for (bool more = true; more; ++slices) {
    const ExpirySlice slice = store.expire_slice(kStart + 50, 100);
    CHECK(slice.examined <= 100);
    expired += slice.expired;
    more = slice.more;
    REQUIRE(slices < 1000);
  }
  CHECK(expired == kKeys);
  CHECK(store.size() == 2 * kKeys);
  CHECK(store.stats().expired == kKeys);
  // Every bound is exact now, so a second round costs nothing until the next deadline.
  CHECK(store.expire_slice(kStart + 1000, 100000).examined == 0);
  CHECK(store.expire_slice(kStart + 1001, 100000).expired == kKeys);
}

TEST_CASE("expiry: a budget of nothing does nothing, and says that there is more") {
  Store store({});
  set(store, "key", kStart);
  const ExpirySlice slice = store.expire_slice(kStart + 1, 0);
  CHECK(slice.examined == 0);
  CHECK(slice.more);
  CHECK(store.size() == 1);
}

TEST_CASE("expiry: keys and deadlines that change in the middle of a sweep") {
  // All in one slot, swept one key at a time.
  Store store({});
  for (int i = 0; i < 200; ++i) set(store, "{t}" + std::to_string(i), kStart + i);
  for (int i = 0; i < 50; ++i) store.expire_slice(kStart + 151, 1);
  for (int i = 200; i < 260; ++i) set(store, "{t}" + std::to_string(i), kStart + 10);
  for (int i = 160; i < 180; ++i) {
    const std::string text = "{t}" + std::to_string(i);
    const HashedKey key = store.hash(text);
    Place place = store.find(key, kStart, Use::kWrite);
    REQUIRE(place);
    store.set_deadline(key, place, kStart + 20);
  }
  while (store.expire_slice(kStart + 151, 1).more) {
  }
  CHECK(store.size() == 29);  // 151..159 and 180..199
  SUBCASE("the slot is dropped") {
    store.drop_slot(store.hash("{t}").slot);
    CHECK(store.deadlines() == 0);
    CHECK_FALSE(store.expire_slice(kStart + 5000, 10).more);
  }
  SUBCASE("the rest becomes due") {
    CHECK(store.expire_slice(kStart + 200, 1000).expired == 29);
    CHECK(store.size() == 0);
  }
}

// By the clock a read would find it gone, and a later write, which goes by the log's time, would still find
// it.
TEST_CASE("expiry: while a slot is being swept, none of its keys that is due is overlooked") {
  for (const char* second : {"{t}a", "{t}b"}) {  // one of them stands behind the other
    const std::string first = second == std::string("{t}a") ? "{t}b" : "{t}a";
    Store store({});
    set(store, first, kStart + 1000);
    set(store, second, kStart + 2000);
    const Slot slot = store.hash(second).slot;
    CHECK(store.may_have_due(kStart + 2500));
    for (int i = 0; i < 3; ++i) {
      CHECK(store.is_due_since(second, slot, kStart + 1500, kStart + 2500));
      CHECK_FALSE(store.is_due_since(second, slot, kStart + 1500, kStart + 1600));
      store.expire_slice(kStart + 1500, 1);
      CHECK(store.may_have_due(kStart + 2500));
    }
    CHECK_FALSE(store.may_have_due(kStart + 1600));
  }
}

TEST_CASE("expiry: no slot is starved by one that always has due keys") {
  Store store({});
  constexpr int kVictims = 50;  // in slots below and above the busy one
  for (int i = 0; i < kVictims; ++i) set(store, "victim:" + std::to_string(i), kStart);
  for (int i = 0; i < 1000; ++i) {
    set(store, "{busy}" + std::to_string(i), kStart);
    store.expire_slice(kStart + 1, 1);
  }
  int left = 0;
  store.scan({}, 1000, [&left](const Entry& entry) { left += entry.key().starts_with("victim") ? 1 : 0; });
  CHECK(left == 0);
}

TEST_CASE("expiry: the average of what is left") {
  Store store({});
  CHECK(store.average_ttl_ms(kStart) == 0);
  set(store, "a", kStart + 100);
  set(store, "b", kStart + 300);
  set(store, "c", kNoDeadline);
  CHECK(store.average_ttl_ms(kStart) == 200);
  CHECK(store.average_ttl_ms(kStart + 1000) == 0);
  set(store, "far", std::numeric_limits<UnixMs>::max());
  CHECK(store.average_ttl_ms(kStart) > 0);
  set(store, "far", kNoDeadline);
  CHECK(store.average_ttl_ms(kStart) == 200);
}

TEST_CASE("expiry: a due key of a large slot costs a look at few others") {
  Store store({});
  for (int i = 0; i < 4000; ++i) set(store, "{t}" + std::to_string(i), i < 100 ? kStart + i : kNoDeadline);
  store.expire_slice(kStart + 1, SIZE_MAX);
  for (int i = 1; i < 200; ++i) {
    if (i >= 100) set(store, "{t}" + std::to_string(i), kStart + i);
    const ExpirySlice slice = store.expire_slice(kStart + i + 1, SIZE_MAX);
    REQUIRE(slice.expired == 1);
    REQUIRE(slice.examined <= 40);
  }
}

TEST_CASE("expiry: no deadline is overlooked while a large slot changes in the middle of sweeps") {
  TestRandom random(1);
  Store store({});
  Store other(store.options());
  const Slot slot = slot_of("t");
  for (UnixMs now = kStart; now < kStart + 20000; ++now) {
    const std::string key = "{t}" + std::to_string(random.below(1000));
    set(random.one_in(5) ? other : store, key, now + 1 + static_cast<UnixMs>(random.below(1500)));
    if (random.one_in(1500)) store.take_slot(slot, other);
    if (random.one_in(3000)) store.drop_slot(slot);
    if (random.one_in(100)) store.stop_time(LockName::whole(slot), now);
    store.resume_time(LockName::whole(slot));
    const bool is_done = !store.expire_slice(now, random.below(20)).more;
    if (!random.one_in(10)) continue;
    bool has_due = false;
    store.scan({}, SIZE_MAX, [&](const Entry& entry) {
      has_due = has_due || store.is_due(entry, {}, now);
      if (entry.is_due(now + 20)) REQUIRE(store.is_due_since(entry.key(), slot, 0, entry.deadline() + 1));
    });
    REQUIRE_FALSE((is_done && has_due));
  }
}

}  // namespace
}  // namespace ringhold
