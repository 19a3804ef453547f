// Which key is evicted does not depend on its slot, its database or its hash tag.
#include <doctest/doctest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "dataserver/store/memory/evictor.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/unit/store/cache_model.h"

namespace ringhold {
namespace {

// Where the keys of a trace are stored. Those with numbers below `split` are kept apart from the others.
struct KeyLayout {
  const char* name;
  NamedKey (*first)(std::size_t number);
  NamedKey (*other)(std::size_t number);

  NamedKey key(std::size_t number, std::size_t split) const {
    return (number < split ? first : other)(number);
  }
};

template <std::uint8_t kDatabase>
NamedKey in_database(std::size_t number) {
  return {{kDatabase}, "key:" + std::to_string(number)};
}

template <std::uint8_t kDatabase, std::size_t kTags>
NamedKey with_tags(std::size_t number) {
  return {{kDatabase}, "{tag" + std::to_string(number % kTags) + "}" + std::to_string(number)};
}

NamedKey in_many_databases(std::size_t number) {
  return {{static_cast<std::uint8_t>(1 + number % 15)}, "key:" + std::to_string(number)};
}

constexpr std::array<KeyLayout, 5> kKeyLayouts = {{
    {"two databases", in_database<1>, in_database<2>},
    {"one tag", with_tags<0, 1>, in_database<0>},
    {"the other keys have one tag", in_database<0>, with_tags<0, 1>},
    {"ten tags", with_tags<3, 10>, in_database<3>},
    {"many small databases", in_many_databases, in_database<0>},
}};

// A read-through cache that holds `capacity` keys, beside an exact LRU list that holds as many.
class TracedCache {
 public:
  TracedCache(std::size_t capacity, Evictable which) : capacity_(capacity), which_(which), exact_(capacity) {
    store.count_all_uses(is_lfu(which.policy));
  }

  // Each use renews the time to live, so the TTL policy has the same order as LRU.
  void use(std::size_t number, const NamedKey& key, bool is_counted) {
    now_ += 2;
    store.select(key.database);
    const bool is_hit = bool{store.find(key.name, now_, Use::kRead)};
    const bool is_exact_hit = exact_.use(number);
    strings::set(store, key.name, "value", {.deadline = now_ + Entry::kDayMs}, now_);
    while (store.evictor().evictable(which_) > capacity_)
      REQUIRE(store.evictor().evict_slice(now_, 0, 1, which_) == 1);
    if (!is_counted) return;
    ++reads_;
    misses_ += is_hit ? 0 : 1;
    exact_misses_ += is_exact_hit ? 0 : 1;
  }

  void check_misses() const {
    const double ours = 100 * misses_ / reads_;
    const double exact = 100 * exact_misses_ / reads_;
    CHECK(ours <= exact + 1);
  }

  Store store{{.seed = 7}};

 private:
  std::size_t capacity_;
  Evictable which_;
  ExactLru exact_;
  UnixMs now_ = 1'000'000;
  double reads_ = 0;
  double misses_ = 0;
  double exact_misses_ = 0;
};

constexpr std::size_t kTracedKeys = 8000;

// Reads a working set again and again, with a key that is used only once after every `reads` of them.
void check_working_set(TracedCache& cache, const KeyLayout& layout, std::size_t working_set,
                       std::size_t reads) {
  constexpr std::size_t kWarmUp = kTracedKeys;
  constexpr std::size_t kWrites = kWarmUp + kTracedKeys / 2;
  for (std::size_t write = 0; write < kWrites; ++write) {
    for (std::size_t read = 0; read < reads; ++read) {
      const std::size_t number = (write * reads + read) % working_set;
      cache.use(number, layout.first(number), /*is_counted=*/write >= kWarmUp);
    }
    cache.use(working_set + write, layout.other(working_set + write), /*is_counted=*/false);
  }
  cache.check_misses();
}

void put_key(Store& store, const NamedKey& key, UnixMs deadline, UnixMs now) {
  store.select(key.database);
  strings::set(store, key.name, "value", {.deadline = deadline}, now);
}

// How many of the keys with numbers from `first` up to `end` are gone.
std::size_t count_gone(const Store& store, NamedKey (*key_with)(std::size_t), std::size_t first,
                       std::size_t end) {
  std::size_t gone = 0;
  for (std::size_t number = first; number < end; ++number) {
    const NamedKey key = key_with(number);
    if (store.peek(store.hash(key.name, key.database)) == nullptr) ++gone;
  }
  return gone;
}

}  // namespace

TEST_CASE("eviction: a Zipf trace misses as with exact LRU, wherever its hot keys are") {
  for (const KeyLayout& layout : kKeyLayouts) {
    INFO(std::string(layout.name));
    TracedCache cache(kTracedKeys, {});
    Zipf zipf(10 * kTracedKeys, 1);
    for (std::size_t i = 0; i < 8 * kTracedKeys; ++i) {
      const std::size_t number = zipf.next();
      cache.use(number, layout.key(number, kTracedKeys / 2), /*is_counted=*/i >= 4 * kTracedKeys);
    }
    cache.check_misses();
  }
}

TEST_CASE("eviction: a working set stays beside write-once keys in another database or slot") {
  for (const EvictionPolicy policy : {EvictionPolicy::kAllKeysLru, EvictionPolicy::kAllKeysLfu,
                                      EvictionPolicy::kVolatileLru, EvictionPolicy::kVolatileTtl}) {
    for (const KeyLayout& layout : kKeyLayouts) {
      INFO(name_of(policy), ", ", std::string(layout.name));
      TracedCache cache(kTracedKeys, {policy});
      check_working_set(cache, layout, kTracedKeys / 2, 2);
    }
  }
}

TEST_CASE("eviction: a working set of four fifths of the keys stays") {
  TracedCache cache(kTracedKeys, {});
  check_working_set(cache, kKeyLayouts[0], kTracedKeys * 4 / 5, 8);
}

TEST_CASE("eviction: a working set stays among ten times as many keys that may not be evicted") {
  for (const KeyLayout& layout : {kKeyLayouts[0], kKeyLayouts[1]}) {
    INFO(std::string(layout.name));
    TracedCache cache(kTracedKeys, {EvictionPolicy::kVolatileLru});
    for (std::size_t i = 0; i < 10 * kTracedKeys; ++i)
      put_key(cache.store, layout.first(1'000'000 + i), kNoDeadline, 1);
    check_working_set(cache, layout, kTracedKeys / 2, 2);
    CHECK(cache.store.lasting_keys() == 10 * kTracedKeys);
  }
}

TEST_CASE("eviction: a working set with one tag stays within a tenant's quota, and beside a spared tenant") {
  const KeyLayout tenant{"tenant", with_tags<20, 1>, in_database<20>};
  const KeyLayout around{"around", in_database<2>, in_database<30>};
  for (const bool is_quota : {true, false}) {
    CAPTURE(is_quota);
    TracedCache cache(kTracedKeys, is_quota ? Evictable{.database = Database{20}} : Evictable{});
    cache.store.evictor().spare(DatabaseSet(std::uint64_t{1} << 18U));
    for (std::size_t i = 0; i < kTracedKeys; ++i) put_key(cache.store, in_database<18>(i), kNoDeadline, 1);
    check_working_set(cache, is_quota ? tenant : around, kTracedKeys / 2, 2);
    CHECK(cache.store.figures({18}).keys == kTracedKeys);
  }
}

TEST_CASE("eviction: keys that the policy does not tell apart go evenly from all databases and tags") {
  for (const EvictionPolicy policy : {EvictionPolicy::kAllKeysRandom, EvictionPolicy::kAllKeysLru}) {
    for (const bool is_exact : {false, true}) {
      for (const KeyLayout& layout : {kKeyLayouts[0], kKeyLayouts[1]}) {
        INFO(name_of(policy), ", ", std::string(layout.name), ", exact: ", is_exact);
        Store store({});
        for (std::size_t i = 0; i < 20'000; ++i) put_key(store, layout.key(i, 10'000), kNoDeadline, 1000);
        const std::uint64_t bytes_max = store.live_bytes() - store.live_bytes() / 40;
        if (is_exact) store.evictor().evict_exactly(2000, bytes_max, policy);
        store.evictor().evict_slice(2000, bytes_max, 2000, {policy});
        const std::size_t percent = 100 * count_gone(store, layout.first, 0, 10'000) / store.stats().evicted;
        CHECK(percent >= 35);
        CHECK(percent <= 65);
      }
    }
  }
}

TEST_CASE("eviction: a batch of victims for the log has each key once, and the oldest of all databases") {
  Store store({});
  for (std::size_t i = 0; i < 4000; ++i)
    put_key(store, kKeyLayouts[0].key(i, 2000), kNoDeadline, 1000 + 2 * static_cast<UnixMs>(4000 - i));
  const std::vector<NamedKey> victims = store.evictor().pick_victims(10'000, UINT64_MAX, 1500);
  CHECK(std::set<NamedKey>(victims.begin(), victims.end()).size() == 1500);
  for (const NamedKey& key : victims) REQUIRE(key.database == Database{2});
}

TEST_CASE("eviction: the oldest keys go first after slots have arrived and gone, and after mass deletion") {
  for (const EvictionPolicy policy : {EvictionPolicy::kAllKeysLru, EvictionPolicy::kVolatileLru}) {
    CAPTURE(name_of(policy));
    constexpr UnixMs kDeadline = 1'000'000;
    Store store({});
    Store arriving(store.options());
    for (std::size_t i = 0; i < 1000; ++i) put_key(store, in_database<5>(i), kDeadline, 1000);
    REQUIRE(store.evictor().evict_slice(6000, 0, 1, {policy}) == 1);
    for (std::size_t i = 0; i < 20'000; ++i) put_key(store, in_database<0>(i), kDeadline, 5000);
    store.flush({5});
    for (std::size_t i = 1000; i < 20'000; ++i) {
      const NamedKey name = in_database<0>(i);
      const HashedKey key = store.hash(name.name, name.database);
      store.erase(key, store.find(key, 6000, Use::kLook));
    }
    for (std::size_t i = 0; i < 500; ++i) put_key(arriving, with_tags<7, 1>(i), kDeadline, 2000);
    store.take_slot(slot_of("{tag0}", Database{7}), arriving);

    CHECK(store.evictor().evict_slice(6000, 0, 400, {policy}) == 400);
    CHECK(count_gone(store, in_database<0>, 0, 1000) <= 2);
    CHECK(store.evictor().evict_slice(6000, 0, 2000, {policy}) == 1100);
    CHECK(store.size() == 0);
  }
}

TEST_CASE("eviction: the search for a few keys with a deadline in a large slot goes on over several slices") {
  const Evictable which{EvictionPolicy::kVolatileLru};
  Store store({});
  for (std::size_t i = 0; i < 30'000; ++i)
    put_key(store, with_tags<0, 1>(i), i < 5 ? 1'000'000 : kNoDeadline, 1000 + 2 * static_cast<UnixMs>(i));
  for (std::size_t oldest = 0; oldest < 5; ++oldest) {
    int slices = 1;
    while (store.evictor().evict_slice(100'000, 0, 1, which) == 0) REQUIRE(++slices < 10);
    // The first search has found out where no key has a deadline.
    CHECK((slices > 1) == (oldest == 0));
    CHECK(count_gone(store, with_tags<0, 1>, 0, oldest + 1) == oldest + 1);
  }
}

TEST_CASE("eviction: keys without a deadline are not examined again, until they get one") {
  constexpr std::size_t kLasting = 100'000;
  constexpr std::size_t kExpiring = 100;
  const Evictable which{EvictionPolicy::kVolatileLru};
  Store store({});
  for (std::size_t i = 0; i < kLasting; ++i) put_key(store, with_tags<0, 1>(i), kNoDeadline, 1000);
  for (std::size_t round = 0; round < 4; ++round) {
    for (std::size_t i = round * kExpiring; i < (round + 1) * kExpiring; ++i)
      put_key(store, with_tags<0, 1>(i % 2 == 0 ? i : kLasting + i), 1'000'000, 1000);
    std::size_t slices = 0;
    for (; store.deadlines() > 0; ++slices) {
      REQUIRE(slices < 100 * kExpiring);
      store.evictor().evict_slice(2000, 0, 1, which);
    }
    if (round > 0) CHECK(slices == kExpiring);
    CHECK(store.size() == kLasting - (round + 1) * kExpiring / 2);
  }
}

}  // namespace ringhold
