// Whole databases: keys of one name in each, and what concerns all keys of one.
#include <doctest/doctest.h>

#include <set>
#include <string>

#include "dataserver/store/store.h"
#include "dataserver/store/types/string/strings.h"

namespace ringhold {
namespace {

constexpr UnixMs kTime = 1000;

std::string value_in(Store& store, Database database, std::string_view key) {
  store.select(database);
  IntText scratch;
  return std::string(strings::get(store, key, kTime, scratch).value);
}

std::set<std::string> keys_of(const Store& store, Database database) {
  std::set<std::string> keys;
  store.scan(
      {first_slot(database), 0}, 1000, [&](const Entry& entry) { keys.emplace(entry.key()); },
      end_slot(database));
  return keys;
}

}  // namespace

TEST_CASE("databases: a key exists in each of them by itself") {
  Store store({});
  for (std::uint8_t number = 0; number <= kWholeDatabases; ++number) {
    store.select({number});
    strings::set(store, "key", std::to_string(number), {}, kTime);
  }
  for (std::uint8_t number = 0; number <= kWholeDatabases; ++number) {
    CHECK(value_in(store, {number}, "key") == std::to_string(number));
    CHECK(store.figures({number}).keys == 1);
    CHECK(keys_of(store, {number}) == std::set<std::string>{"key"});
  }
  CHECK(store.size() == 1 + kWholeDatabases);
  CHECK(store.recount_bytes() == store.used_bytes());
}

TEST_CASE("databases: a key is absent from one that was never selected") {
  Store store({});
  const HashedKey key = store.hash("queue", {15});
  CHECK(store.peek(key) == nullptr);
  CHECK(!store.find(key, 0, Use::kLook));
  CHECK(store.slots_in_use() == kSlotCount);
}

TEST_CASE("databases: a flush of one leaves the others") {
  Store store({});
  for (const Database database : {Database{0}, Database{1}, Database{2}}) {
    store.select(database);
    for (int i = 0; i < 100; ++i) strings::set(store, "key:" + std::to_string(i), "v", {}, kTime);
  }
  store.flush(Database{1});
  CHECK(store.figures({0}).keys == 100);
  CHECK(store.figures({1}).keys == 0);
  CHECK(store.figures({2}).keys == 100);
  store.flush(Database{});
  CHECK(store.size() == 100);
  CHECK(value_in(store, {2}, "key:7") == "v");
}

TEST_CASE("databases: a random key is one of the selected database") {
  Store store({});
  strings::set(store, "other", "v", {}, kTime);
  store.select({5});
  CHECK(store.random_entry(1, kTime) == nullptr);
  for (int i = 0; i < 20; ++i) strings::set(store, "mine:" + std::to_string(i), "v", {}, kTime);
  for (std::uint64_t seed = 0; seed < 50; ++seed)
    CHECK(store.random_entry(seed, kTime)->key().starts_with("mine:"));
}

TEST_CASE("databases: slots of each lie behind those of the one before, and belong to one unit") {
  std::uint32_t next = 0;
  for (std::uint8_t number = 0; number <= kWholeDatabases; ++number) {
    const Database database{number};
    CHECK(first_slot(database) == next);
    next = end_slot(database);
    for (const char* key : {"", "a", "{tag}b", "key:123456"}) {
      const Slot slot = slot_of(key, database);
      CHECK(slot.value >= first_slot(database));
      CHECK(slot.value < end_slot(database));
      CHECK(database_of(slot) == database);
      CHECK(unit_of(slot) == (number == 0 ? slot.value : kSlotCount + number - 1));
    }
  }
  CHECK(next == kAllSlots);
  for (std::uint32_t unit = 0; unit < kUnitCount; ++unit) CHECK(unit_of(first_slot_of(unit)) == unit);
}

}  // namespace ringhold
