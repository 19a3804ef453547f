#include "dataserver/store/keyspace/keys_ahead.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "dataserver/store/types/set/sets.h"

namespace ringhold {
namespace {

constexpr UnixMs kNow = 1700000000000;

std::vector<std::string> numbered(std::size_t count) {
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < count; ++i) keys.push_back("key:" + std::to_string(i));
  return keys;
}

TEST_CASE("KeysAhead: reads the next keys when those before them are used up") {
  Store store({});
  const std::vector<std::string> keys = numbered(2 * kKeysAhead + 3);
  std::size_t given = 0;
  KeysAhead ahead(store, [&](ComingKey& coming) {
    if (given == keys.size()) return false;
    coming.key = keys[given++];
    return true;
  });
  for (std::size_t i = 0; i < keys.size(); ++i) {
    CAPTURE(i);
    ahead.step();
    CHECK(given == std::min(keys.size(), (i / kKeysAhead + 1) * kKeysAhead));
  }
}

TEST_CASE("KeysAhead: the keys among the arguments of MSET") {
  const std::vector<std::string_view> args = {"a", "1", "b", "2", "c", "3"};
  ArgumentKeys keys(args, 2);
  std::string all;
  for (ComingKey coming; keys(coming);) all += coming.key;
  CHECK(all == "abc");
}

// Keys that are there, are not, are due, share a slot, or are empty: nothing changes by reading them.
TEST_CASE("reading ahead changes nothing") {
  Store store({.seed = 5});
  for (const std::string& text : numbered(1000)) {
    const HashedKey key = store.hash(text);
    Place place = store.find(key, kNow, Use::kWrite);
    store.set_string(key, place, StringValue::raw(std::string(text.size() * 8, 'v')), kNow + 1, kNow);
  }
  const std::uint64_t bytes = store.used_bytes();
  const std::uint64_t changes = store.changes();
  std::vector<std::string> names = numbered(1100);
  names[3].clear();
  names[4] = names[5] = "{key:7}";
  std::vector<ComingKey> keys;
  keys.reserve(names.size());
  for (const std::string& name : names) keys.push_back({.key = name});
  keys[6].database = {3};  // which has no tables yet
  for (std::size_t i = 0; i + kKeysAhead <= keys.size(); ++i) {
    store.read_ahead(std::span(keys).subspan(i, kKeysAhead));
  }
  store.read_ahead(std::span(keys).first(1));
  store.read_ahead({});
  CHECK(store.size() == 1000);
  CHECK(store.used_bytes() == bytes);
  CHECK(store.changes() == changes);
  CHECK(store.stats().hits + store.stats().misses + store.stats().expired == 0);
}

bool is_same(const HashedKey& a, const HashedKey& b) {
  return a.bytes == b.bytes && a.slot == b.slot && a.order == b.order;
}

TEST_CASE("the hash of a key that was read ahead is that of any other copy") {
  Store store({.seed = 5});
  store.select({3});
  std::string input = "first second";
  const std::string_view first = std::string_view(input).substr(0, 5);
  const std::string_view second = std::string_view(input).substr(6);
  const ComingKey keys[] = {{.key = first}, {.key = second}};
  const auto is_right = [&store](std::string_view key, Database database) {
    const HashedKey got = store.hash(key, database);
    const Slot slot = slot_of(key, database);
    return is_same(got, {key, slot, HashOrder::of(key, store.seed(slot))});
  };
  store.read_ahead(keys);
  SUBCASE("in order") {
    CHECK((is_right(first, {}) && is_right(first, {}) && is_right(second, {})));
  }
  SUBCASE("out of order") {
    CHECK((is_right(second, {}) && is_right(first, {})));
  }
  SUBCASE("of its beginning") {
    CHECK(is_right(first.substr(0, 2), {}));
  }
  SUBCASE("in another database") {
    CHECK(is_right(first, {3}));
  }
  SUBCASE("after its slot has got another seed") {
    store.set_seed(slot_of(first), 77);
    CHECK(is_right(first, {}));
  }
  SUBCASE("after the store has got another seed") {
    store.reseed(77);
    CHECK(is_right(first, {}));
  }
  SUBCASE("after the end of a loop, when the bytes are others") {
    {
      const std::string_view args[] = {first, second};
      store.select({});
      KeysAhead ahead(store, ArgumentKeys(args));
      ahead.step();
    }
    input[0] = 'F';
    CHECK(is_right(first, {}));
  }
}

TEST_CASE("members are read ahead while their set grows into a table, and goes") {
  Store store({});
  const std::vector<std::string> names = numbered(1000);
  const std::vector<std::string_view> members(names.begin(), names.end());
  CHECK(sets::add(store, "set", members, kNow) == members.size());
  const ComingKey keys[] = {{.key = "set", .rest = {"key:1"}}, {.key = "set", .rest = {"absent"}}};
  store.read_ahead(keys);
  store.read_ahead({});
  std::vector<std::string_view> twice = members;
  twice.insert(twice.end(), members.begin(), members.end());
  CHECK(sets::remove(store, "set", twice, kNow) == members.size());
  CHECK(store.size() == 0);
}

}  // namespace
}  // namespace ringhold
