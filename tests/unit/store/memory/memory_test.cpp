// What keys cost, and how memory is given back.
#include <doctest/doctest.h>
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/unit/store/random.h"
#include "tests/unit/store/values.h"

namespace ringhold {
namespace {

std::string key_of_16_bytes(int i) {
  std::string key = "key:000000000000";
  const std::string number = std::to_string(i);
  return key.replace(key.size() - number.size(), number.size(), number);
}

double bytes_per_key(int keys, const std::string& value, UnixMs deadline = kNoDeadline) {
  Store store({});
  for (int i = 0; i < keys; ++i) strings::set(store, key_of_16_bytes(i), value, {.deadline = deadline}, kNow);
  return static_cast<double>(store.used_bytes()) / keys;
}

// The figures to beat are Valkey's: 113 bytes, 156 with a deadline, and 65 for integers.
TEST_CASE("memory: bytes per key of 16 bytes, tables included") {
  for (const int keys : {100000, 200000, 300000, 500000}) {
    CAPTURE(keys);
    // Key, value and a header of 8 bytes; the rest is the table's.
    CHECK(bytes_per_key(keys, std::string(64, 'v')) < 88 + 13);
    CHECK(bytes_per_key(keys, std::string(64, 'v'), kNow + 1000000) < 96 + 13);
    CHECK(bytes_per_key(keys, "12345678") < 32 + 13);
    CHECK(bytes_per_key(keys, "12345678", kNow + 1000000) < 40 + 13);
  }
}

// Valkey: 287 and 319.
TEST_CASE("memory: bytes per small hash and list") {
  constexpr std::string_view kItem = "13 characters";
  std::vector<std::string_view> pairs;
  for (const char* field :
       {"field:1", "field:2", "field:3", "field:4", "field:5", "field:6", "field:7", "field:8"}) {
    pairs.insert(pairs.end(), {field, kItem});
  }
  const std::vector<std::string_view> items(16, kItem);
  Store of_hashes({});
  Store of_lists({});
  constexpr int kKeys = 100000;
  for (int i = 0; i < kKeys; ++i) {
    hashes::set(of_hashes, key_of_16_bytes(i), pairs, kNow);
    lists::List(of_lists, key_of_16_bytes(i), kNow, Use::kWrite).push(ListEnd::kBack, items);
  }
  CHECK(of_hashes.used_bytes() / kKeys < 240);
  CHECK(of_lists.used_bytes() / kKeys < 290);
}

// One allocation or two: by what takes fewer bytes, which changes back and forth while a list grows and
// shrinks. Its contents are held against a model in lists_test.
TEST_CASE("memory: packed bytes stand apart from their key where that takes less") {
  Store store({});
  const std::string_view item = "13 characters";
  const auto entry_bytes = [&store](bool& is_apart) {
    const Place place = store.find(store.hash("key"), kNow, Use::kLook);
    REQUIRE(place);
    REQUIRE(place.entry->is_packed());
    is_apart = place.entry->payload() == Payload::kHeap;
    return place.entry->bytes();
  };
  std::size_t apart = 0;
  constexpr std::size_t kItems = 400;
  for (std::size_t step = 1; step < 2 * kItems; ++step) {
    lists::List list(store, "key", kNow, Use::kWrite);
    step <= kItems ? list.push(ListEnd::kFront, {&item, 1}) : list.drop(ListEnd::kBack, 1);
    bool is_apart = false;
    const std::size_t bytes = entry_bytes(is_apart);
    const std::size_t payload = Packed::kHeaderBytes + (step <= kItems ? step : 2 * kItems - step) * 15;
    CHECK(bytes == std::min(size_class(8 + 3 + payload), size_class(8 + 3 + 16) + size_class(payload)));
    CHECK(store.used_bytes() == store.recount_bytes());
    apart += is_apart ? 1 : 0;
  }
  CHECK(apart > 0);
  CHECK(apart < kItems);
}

TEST_CASE("memory: size classes hold what they say and waste at most a fifth") {
  CHECK(size_class(1) == 8);
  CHECK(size_class(17) == 24);
  CHECK(size_class(512) == 512);
  CHECK(size_class(513) == 640);
  CHECK(size_class(1025) == 1280);
  CHECK(size_class(std::size_t{1} << 30U) == std::size_t{1} << 30U);
  for (std::size_t bytes = 129; bytes < 100000; ++bytes) {
    CHECK_MESSAGE((size_class(bytes) >= bytes && size_class(bytes) * 4 <= bytes * 5), bytes);
    CHECK_MESSAGE(size_class(size_class(bytes)) == size_class(bytes), bytes);
    CHECK_MESSAGE(size_class(bytes) % 8 == 0, bytes);
  }
}

TEST_CASE("memory: the allocator gives at least what is counted") {
  CountedHeap heap;
  for (const std::size_t bytes : {513U, 1000U, 5000U, 100000U}) {
    const std::size_t size = size_class(bytes);
    void* memory = heap.allocate(size);
    CHECK(malloc_usable_size(memory) >= size);
    heap.release(memory, size);
  }
  CHECK(heap.used_bytes() == 0);
}

TEST_CASE("memory: appending byte by byte moves a string seldom") {
  Store store({});
  constexpr std::size_t kBytes = 300000;
  std::uint64_t last = store.used_bytes();
  int moves = 0;
  for (std::size_t i = 0; i < kBytes; ++i) {
    strings::append(store, "key", "x", kNow);
    if (store.used_bytes() != last) ++moves;
    last = store.used_bytes();
  }
  CHECK(moves < 75);  // up to 256 bytes, each eighth byte
  CHECK(last < kBytes * 2);
}

// A backup is read piece by piece, and what fitted into memory has to fit again.
TEST_CASE("memory: zeros that are appended to a large string take none") {
  const auto resident_bytes = [] {
    std::ifstream file("/proc/self/statm");
    std::size_t all = 0;
    std::size_t resident = 0;
    file >> all >> resident;
    return resident * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  };
  Store store({});
  const std::string zeros(limits::kMiB, '\0');
  strings::set(store, "key", std::string(limits::kLargeBytesMin, 'x'), {}, kNow);
  const std::size_t before = resident_bytes();
  for (int i = 0; i < 256; ++i) strings::append(store, "key", zeros, kNow);
  CHECK(resident_bytes() < before + 16 * limits::kMiB);
  CHECK(strings::length(store, "key", kNow).length == limits::kLargeBytesMin + 256 * limits::kMiB);
}

TEST_CASE("memory: overwriting with a value of the same size class allocates nothing") {
  Store store({});
  strings::set(store, "key", std::string(60, 'a'), {}, kNow);  // with header and key 71 bytes, of 72
  const std::string text = "key";
  const HashedKey key = store.hash(text);
  const Entry* before = store.find(key, kNow, Use::kRead).entry;
  strings::set(store, "key", std::string(54, 'b'), {}, kNow);
  CHECK(store.find(key, kNow, Use::kRead).entry == before);
  strings::set(store, "key", std::string(200, 'c'), {}, kNow);
  CHECK(store.find(key, kNow, Use::kRead).entry != before);
}

TEST_CASE("memory: a flush is done at once, and its memory comes back in slices") {
  Store store({});
  for (int i = 0; i < 20000; ++i) strings::set(store, "key:" + std::to_string(i), "value", {}, kNow);
  const std::uint64_t used = store.used_bytes();
  store.flush();
  CHECK(store.size() == 0);
  CHECK_FALSE(store.find(store.hash("key:1"), kNow, Use::kRead));
  CHECK(store.used_bytes() == used);
  CHECK(store.freeing_bytes() == used);

  // New keys do not mix with the old ones.
  strings::set(store, "key:1", "new", {}, kNow);
  std::uint64_t left = store.freeing_bytes();
  std::size_t slices = 0;
  while (store.free_slice(100)) {
    CHECK(store.freeing_bytes() <= left);
    CHECK(left - store.freeing_bytes() <= 100 * 48 + 16384 * 16);
    left = store.freeing_bytes();
    ++slices;
  }
  CHECK(slices > 100);
  CHECK(store.size() == 1);
  CHECK(store.freeing_bytes() == 0);
  CHECK(store.recount_bytes() == store.used_bytes());
}

TEST_CASE("memory: a long value is freed later, not by the command that deletes it") {
  Store store({});
  strings::set(store, "long", std::string(limits::free_later_bytes_min, 'x'), {}, kNow);
  strings::set(store, "short", "x", {}, kNow);
  for (const char* text : {"long", "short"}) {
    const HashedKey key = store.hash(text);
    store.erase(key, store.find(key, kNow, Use::kWrite));
  }
  CHECK(store.size() == 0);
  CHECK(store.freeing_bytes() >= limits::free_later_bytes_min);
  CHECK_FALSE(store.free_slice(1));
  CHECK(store.used_bytes() == 0);
}

// Slots that move to another shard are filled in a store of their own first.
TEST_CASE("memory: keys that were taken from another store make room for new ones when they go") {
  Store store({});
  auto from = std::make_unique<Store>(store.options());
  for (int i = 0; i < 10000; ++i) strings::set(*from, "{x}" + std::to_string(i), "value", {}, kNow);
  const Slot slot = store.hash("{x}").slot;
  store.take_slot(slot, *from);
  from.reset();
  const std::size_t before = store.options().small_blocks->slab_bytes();
  for (int i = 0; i < 10000; ++i) {
    const std::string text = "{x}" + std::to_string(i);
    const HashedKey key = store.hash(text);
    store.erase(key, store.find(key, kNow, Use::kWrite));
    strings::set(store, "{x}" + std::to_string(10000 + i), "value", {}, kNow);
  }
  CHECK(store.options().small_blocks->slab_bytes() <= before + 2 * SmallBlocks::bytes_per_slab());
  CHECK(store.used_bytes() == store.recount_bytes());
}

TEST_CASE("memory: an empty store holds no tables, and one that was emptied neither") {
  Store store({});
  CHECK(store.used_bytes() == 0);
  for (int i = 0; i < 1000; ++i) strings::set(store, "key:" + std::to_string(i), "value", {}, kNow);
  for (int i = 0; i < 1000; ++i) {
    const std::string text = "key:" + std::to_string(i);
    const HashedKey key = store.hash(text);
    store.erase(key, store.find(key, kNow, Use::kWrite));
  }
  CHECK(store.used_bytes() == 0);
}

}  // namespace
}  // namespace ringhold
