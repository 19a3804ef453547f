// Eviction: the bound holds, the recently used stay, and the hit ratio is that of exact LRU.
#include <doctest/doctest.h>

#include <cmath>
#include <string>
#include <vector>

#include "dataserver/store/memory/evictor.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/unit/store/cache_model.h"

namespace ringhold {
namespace {

std::string key_of(std::size_t number) {
  std::string digits = std::to_string(number);
  return "key:" + std::string(10 - digits.size(), '0') + digits;
}

struct Ratios {
  double ours;
  double exact;
};

// A read-through cache: what is missing is read from elsewhere and set. A step is 1/4 ms, so several commands
// share one.
Ratios replay(const std::vector<std::size_t>& trace, std::size_t capacity) {
  Store store({.seed = 5});
  const std::string value(64, 'v');
  for (std::size_t i = 0; i < capacity; ++i) strings::set(store, key_of(i + 5000000), value, {}, 1);
  const std::uint64_t bytes_max = store.live_bytes();
  store.flush();
  while (store.free_slice(100000)) {
  }
  ExactLru exact(capacity);
  std::size_t hits = 0;
  std::size_t exact_hits = 0;
  UnixMs now = 1000000;
  for (std::size_t i = 0; i < trace.size(); ++i) {
    if (i % 4 == 0) ++now;
    const std::string key = key_of(trace[i]);
    IntText scratch;
    const bool warm = i > trace.size() / 4;
    if (strings::get(store, key, now, scratch).status == strings::Status::kOk) {
      hits += warm ? 1 : 0;
    } else {
      strings::set(store, key, value, {}, now);
      store.evictor().evict_slice(now, bytes_max, 64);
      REQUIRE(store.live_bytes() <= bytes_max);
    }
    if (exact.use(trace[i]) && warm) ++exact_hits;
  }
  const double all = static_cast<double>(trace.size()) * 3 / 4;
  return {static_cast<double>(hits) / all, static_cast<double>(exact_hits) / all};
}

std::vector<std::size_t> zipf_trace(std::size_t keys, std::size_t length) {
  Zipf zipf(keys, 1);
  std::vector<std::size_t> trace(length);
  for (std::size_t& key : trace) key = zipf.next();
  return trace;
}

void fill_database(Store& store, Database database, std::size_t keys) {
  store.select(database);
  for (std::size_t i = 0; i < keys; ++i)
    strings::set(store, key_of(i), "value",
                 {.deadline = i % 2 == 0 ? 900000 - static_cast<UnixMs>(i) : kNoDeadline}, 1000);
}

std::size_t keys_left(const Store& store, std::size_t first, std::size_t end, std::size_t step = 1) {
  std::size_t left = 0;
  for (std::size_t i = first; i < end; i += step)
    left += store.peek(store.hash(key_of(i))) != nullptr ? 1U : 0U;
  return left;
}

}  // namespace

TEST_CASE("eviction: hit ratio within 1% of exact LRU, Zipf 0.99") {
  const auto trace = zipf_trace(100000, 800000);
  for (const std::size_t capacity : {2000U, 10000U, 40000U}) {
    const Ratios ratios = replay(trace, capacity);
    MESSAGE(capacity, " of 100,000 keys: ", ratios.ours, ", exact LRU ", ratios.exact);
    CHECK(ratios.ours > ratios.exact * 0.99);
  }
}

TEST_CASE("eviction: hit ratio within 1% of exact LRU, Zipf polluted by scans") {
  auto trace = zipf_trace(50000, 600000);
  // Every so often somebody reads 20,000 keys once, in a row, among the others' reads.
  std::size_t scanned = 1000000;
  for (std::size_t i = 0; i < trace.size(); ++i) {
    if (i % 150000 < 40000 && i % 2 == 0) trace[i] = scanned++;
  }
  for (const std::size_t capacity : {5000U, 20000U}) {
    const Ratios ratios = replay(trace, capacity);
    MESSAGE(capacity, " of 50,000 keys: ", ratios.ours, ", exact LRU ", ratios.exact);
    CHECK(ratios.ours > ratios.exact * 0.99);
  }
}

TEST_CASE("eviction: the least recently used go, in whatever slot they are") {
  Store store({});
  for (int i = 0; i < 10000; ++i) strings::set(store, "{one}" + std::to_string(i), "value", {}, 1000 + i);
  const std::uint64_t bytes_max = store.live_bytes() / 2;
  while (store.live_bytes() > bytes_max) REQUIRE(store.evictor().evict_slice(20000, bytes_max, 100) > 0);
  CHECK(store.stats().evicted + store.size() == 10000);
  int young = 0;
  for (int i = 7000; i < 10000; ++i) {
    if (store.find(store.hash("{one}" + std::to_string(i)), 20000, Use::kLook)) ++young;
  }
  CHECK(young > 2990);
  CHECK(store.used_bytes() == store.recount_bytes());
}

TEST_CASE("eviction: of a queue and a cache, only keys with a deadline go") {
  Store store({});
  constexpr UnixMs kDeadline = 1000000;
  for (int i = 0; i < 10000; ++i) {
    strings::set(store, "job:" + std::to_string(i), "value", {}, 1000 + i);
    // Some slots have no such key, some have one among many.
    if (i % 20 != 0) continue;
    const std::string text = "job:" + std::to_string(i);
    const HashedKey key = store.hash(text);
    Place place = store.find(key, 1000 + i, Use::kWrite);
    store.set_deadline(key, place, kDeadline);
  }
  const auto has = [&](int i) {
    return bool{store.find(store.hash("job:" + std::to_string(i)), 20000, Use::kLook)};
  };
  const std::uint64_t bytes_max = store.live_bytes() - store.live_bytes() / 100;
  while (store.live_bytes() > bytes_max)
    REQUIRE(store.evictor().evict_slice(20000, bytes_max, 10, {EvictionPolicy::kVolatileLru}) > 0);
  int old = 0;
  for (int i = 0; i < 5000; i += 20) old += has(i) ? 0 : 1;
  CHECK(old > 0);
  CHECK(old > static_cast<int>(store.stats().evicted) * 9 / 10);  // the least recently used
  while (store.evictor().evict_slice(20000, 0, 100, {EvictionPolicy::kVolatileLru}) > 0) {
  }
  CHECK(store.deadlines() == 0);
  CHECK(store.size() == 9500);
  for (int i = 1; i < 10000; i += 20) REQUIRE(has(i));
}

TEST_CASE("eviction: a key that has lost its deadline since it was met stays") {
  Store store({});
  for (const char* name : {"a", "b", "c"}) {
    strings::set(store, name, "value", {}, 1);
    const HashedKey key = store.hash(name);
    Place place = store.find(key, 1, Use::kWrite);
    store.set_deadline(key, place, 1000);
  }
  // All three are met, one goes.
  CHECK(store.evictor().evict_slice(2, 0, 1, {EvictionPolicy::kVolatileLru}) == 1);
  for (const char* name : {"a", "b", "c"}) {
    const HashedKey key = store.hash(name);
    if (Place place = store.find(key, 2, Use::kLook)) store.set_deadline(key, place, kNoDeadline);
  }
  CHECK(store.evictor().evict_slice(2, 0, 10, {EvictionPolicy::kVolatileLru}) == 0);
  CHECK(store.size() == 2);
}

TEST_CASE("eviction: an empty store has nothing to give") {
  Store store({});
  CHECK(store.evictor().evict_slice(1, 0, 100) == 0);
  strings::set(store, "key", "value", {}, 1);
  CHECK(store.evictor().evict_slice(1, 0, 100) == 1);
  CHECK(store.size() == 0);
  CHECK(store.evictor().evict_slice(1, 0, 100) == 0);
}

TEST_CASE("eviction: each policy takes the keys that it names, and no others") {
  for (const std::string_view name : kEvictionPolicyNames) {
    CAPTURE(name);
    const EvictionPolicy policy = parse_eviction_policy(name).value();
    Store store({});
    store.count_all_uses(is_lfu(policy));
    fill_database(store, {}, 4000);
    // The first thousand are used often, the second lately. The last thousand expire soonest.
    for (std::size_t i = 0; i < 100000; ++i) store.find(key_of(i % 1000), 2000, Use::kRead);
    for (std::size_t i = 3999; i >= 1000; --i)
      store.find(key_of(i), 60000 - 10 * static_cast<UnixMs>(i), Use::kRead);
    const std::size_t evicted = store.evictor().evict_slice(60000, 0, 300, {policy});
    CHECK(evicted == (policy == EvictionPolicy::kNone ? 0 : 300));
    CHECK((keys_left(store, 1, 4000, 2) < 2000) == name.starts_with("allkeys"));
    const std::size_t of_first = 1000 - keys_left(store, 0, 1000);
    if (name.ends_with("lru")) CHECK(of_first > 290);
    if (name.ends_with("lfu")) CHECK(of_first == 0);
    if (name.ends_with("ttl")) CHECK(keys_left(store, 3000, 4000) < 710);
    if (name.ends_with("random")) CHECK((of_first > 40 && of_first < 110));
  }
}

TEST_CASE("eviction: a frequency starts at 5, grows slowly and fades") {
  Store store({});
  store.select({2});
  strings::set(store, "key", "value", {}, 1255);
  const Entry& entry = *store.find("key", 1255, Use::kRead).entry;
  store.count_uses_in(DatabaseSet(1U << 2U));
  CHECK(entry.frequency(1300) == 5);
  for (int i = 0; i < 1000; ++i) store.find("key", 1300, Use::kRead);
  const int frequency = entry.frequency(1300);
  CHECK((frequency > 12 && frequency < 28));
  CHECK(entry.frequency(1300 + 200000) == frequency - 3);
  CHECK(entry.frequency(1300 + 9000000) == 0);
  store.select({});
  CHECK_FALSE(store.counts_uses());
}

TEST_CASE("eviction: idle times and frequencies stay right for ten years") {
  constexpr UnixMs kStart = 1'700'000'000'000;
  for (const UnixMs step : {Entry::kDayMs, UnixMs{1} << 32U}) {
    for (const EvictionPolicy policy : {EvictionPolicy::kAllKeysLru, EvictionPolicy::kAllKeysLfu}) {
      Store store({});
      store.count_all_uses(is_lfu(policy));
      store.age_keys(kStart);
      for (int i = 0; i < 100; ++i) strings::set(store, "old", "value", {}, kStart);
      const Entry& old = *store.peek(store.hash("old"));
      UnixMs now = kStart;
      while (now < kStart + 3653 * Entry::kDayMs) {
        now += step;
        store.age_slice(now, 1);
        strings::set(store, "new", "value", {}, now - 100'000);
        REQUIRE(std::abs(old.idle_ms(now) - (now - kStart)) < 66'000);
        REQUIRE(old.frequency(now) == 0);
      }
      CHECK(store.evictor().pick_victims(now, 1, 1, {policy}).at(0).name == "old");
    }
  }
}

TEST_CASE("eviction: within one database, and for the shard without the spared ones") {
  Store store({});
  for (const Database database : {Database{0}, Database{1}, Database{2}}) fill_database(store, database, 200);
  store.evictor().pick_victims(2000, UINT64_MAX, 50);  // the pool has keys of all databases
  store.evictor().spare(DatabaseSet(1U << 1U));
  const Evictable first{EvictionPolicy::kAllKeysLru, Database{1}};
  const std::vector<NamedKey> victims = store.evictor().pick_victims(2000, UINT64_MAX, 10, first);
  CHECK(victims.size() == 10);
  for (const NamedKey& key : victims) CHECK(key.database == Database{1});

  const std::uint64_t half = store.live_bytes(first) / 2;
  store.evictor().evict_slice(2000, half, 1000, first);
  const DatabaseFigures left = store.figures({1});
  CHECK((left.bytes <= half && left.bytes > half / 2));
  CHECK(store.size() == 400 + left.keys);

  while (store.evictor().evict_slice(2000, 0, 1000) > 0) {
  }
  CHECK(store.figures({1}) == left);
  CHECK(store.size() == left.keys);
  CHECK(store.evictor().evictable({}) == 0);
  CHECK(store.evictor().pick_victims(2000, UINT64_MAX, 10).empty());
}

TEST_CASE("eviction: the figures of a database are the sums of its slots") {
  Store store({});
  Store other(store.options());
  const Database database{3};
  const auto check = [&](const Store& one) {
    DatabaseFigures sum{database};
    for (std::uint32_t slot = first_slot(database); slot < end_slot(database); ++slot)
      sum.bytes += one.slot_bytes(Slot{static_cast<std::uint16_t>(slot)});
    const auto count = [&sum](const Entry& entry) {
      ++sum.keys;
      if (entry.has_deadline()) ++sum.expires;
    };
    one.scan({first_slot(database), 0}, SIZE_MAX, count, end_slot(database));
    CHECK(one.figures(database) == sum);
  };
  fill_database(store, {4}, 100);
  fill_database(store, database, 3000);
  fill_database(other, database, 1000);
  strings::append(store, key_of(1), std::string(limits::free_later_bytes_min, 'x'), 1000);
  store.rename(store.hash(key_of(1)), store.hash("renamed"), 1000);
  store.rename(store.hash(key_of(2)), store.hash("renamed"), 1000);
  store.expire_slice(898000, SIZE_MAX);
  check(store);
  for (std::size_t i = 0; i < 100; ++i) store.take_slot(slot_of(key_of(i), database), other);
  check(store);
  check(other);
  store.flush(database);
  check(store);
}

}  // namespace ringhold
