// Streams: items by their IDs against a std::map, and what groups remember.
#include <doctest/doctest.h>

#include <limits>
#include <map>
#include <string>
#include <vector>

#include "dataserver/store/types/stream/streams.h"
#include "tests/unit/store/random.h"

namespace ringhold {
namespace {

constexpr UnixMs kStreamTime = 1700000000000;

std::vector<std::pair<StreamId, std::string>> contents(const ItemsById& items) {
  std::vector<std::pair<StreamId, std::string>> all;
  items.walk(0, ListEnd::kBack, [&all](const ItemById& item) {
    all.emplace_back(item.id, item.rest);
    return true;
  });
  return all;
}

void free_all(Store& store) {
  store.flush();
  while (store.free_slice(std::numeric_limits<std::size_t>::max())) {
  }
}

TEST_CASE("a group whose consumers have used up their numbers takes free ones") {
  CountedHeap heap;
  StreamGroup group(heap);
  CHECK(group.add_consumer(heap, "first", kStreamTime).number == 1);
  REQUIRE(group.add_consumer(heap, "last", kStreamTime, UINT32_MAX) != nullptr);
  CHECK(group.add_consumer(heap, "next", kStreamTime).number == 2);
  CHECK(group.add_consumer(heap, "twice", kStreamTime, 2) == nullptr);
  std::size_t steps = SIZE_MAX;
  group.free_some(heap, steps);
}

TEST_CASE("items by ID: as a map has them, however long") {
  TestRandom random(1);
  CountedHeap heap;
  ItemsById items(heap);
  std::map<StreamId, std::string> expected;
  for (int step = 0; step < 20000; ++step) {
    const StreamId id{random.below(3000), random.below(2)};
    if (random.below(10) < 7) {
      const std::string text = random.text(random.one_in(50) ? random.below(6000) : random.below(30));
      items.put(heap, {id, text});
      expected[id] = text;
    } else if (random.one_in(200)) {
      const std::size_t count = random.below(expected.size() + 1);
      if (ChunkedList* part = items.cut(heap, count)) ItemsById(part).destroy(heap);
      expected.erase(expected.begin(), std::next(expected.begin(), static_cast<std::ptrdiff_t>(count)));
    } else {
      CHECK(items.remove(heap, id) == (expected.erase(id) > 0));
    }
    REQUIRE(items.size() == expected.size());
    const auto at = expected.lower_bound(id);
    REQUIRE(items.count_before(id) == static_cast<std::size_t>(std::distance(expected.begin(), at)));
    REQUIRE(items.find(id).has_value() == expected.contains(id));
    if (step % 1000 == 0)
      CHECK(contents(items) ==
            std::vector<std::pair<StreamId, std::string>>(expected.begin(), expected.end()));
  }
  CHECK(heap.used_bytes() == items.recount_bytes());
  items.destroy(heap);
  CHECK(heap.used_bytes() == 0);
}

TEST_CASE("stream: every byte is counted, also of copies and of what is still being freed") {
  Store store({});
  streams::Stream stream(store, "a", kStreamTime, Use::kWrite);
  stream.create();
  const std::string_view fields[] = {"temperature", "21.5"};
  for (std::uint64_t i = 1; i <= 5000; ++i) stream.add({i, 0}, fields);
  stream.edit([](CountedHeap& heap, StreamValue& value) {
    for (const char* name : {"first", "second"}) {
      StreamGroup& group = *value.add_group(heap, name);
      const std::uint32_t consumer = group.add_consumer(heap, "worker", kStreamTime).number;
      for (std::uint64_t i = 1; i <= 1000; ++i)
        group.put_pending(heap, {.id = {i, 0}, .consumer = consumer, .delivered_at = kStreamTime});
    }
  });
  CHECK(store.used_bytes() == store.recount_bytes());
  store.copy(store.hash("a"), store.hash("b"), kStreamTime);
  CHECK(store.used_bytes() == store.recount_bytes());
  stream.cut(4990);
  stream.edit([](CountedHeap& heap, StreamValue& value) {
    value.group("first")->remove_consumer(heap, "worker");
    value.remove_group(heap, "second");
  });
  CHECK(store.used_bytes() == store.recount_bytes());
  const streams::Stream copy(store, "b", kStreamTime, Use::kRead);
  CHECK(copy.value().size() == 5000);
  CHECK(copy.value().group("second")->pending().size() == 1000);
  free_all(store);
  CHECK(store.used_bytes() == 0);
}

TEST_CASE("stream group: an entry is with one consumer at a time") {
  CountedHeap heap;
  StreamGroup group(heap);
  const std::uint32_t alice = group.add_consumer(heap, "alice", kStreamTime).number;
  const std::uint32_t bob = group.add_consumer(heap, "bob", kStreamTime).number;
  group.put_pending(heap, {.id = {1, 0}, .consumer = alice, .delivered_at = kStreamTime});
  group.put_pending(heap, {.id = {1, 0}, .consumer = bob, .delivered_at = kStreamTime + 5, .deliveries = 2});
  CHECK(group.pending().size() == 1);
  CHECK(group.consumer("alice")->pending.empty());
  CHECK(group.consumer("bob")->pending.size() == 1);
  const auto found = group.find_pending({1, 0});
  REQUIRE(found.has_value());
  CHECK(group.name_of(found->consumer) == "bob");
  CHECK(found->deliveries == 2);
  CHECK(group.remove_pending(heap, {1, 0}));
  CHECK_FALSE(group.remove_pending(heap, {1, 0}));
  CHECK(group.consumer("bob")->pending.empty());
  std::size_t steps = std::numeric_limits<std::size_t>::max();
  CHECK(group.free_some(heap, steps));
  CHECK(heap.used_bytes() == 0);
}

TEST_CASE("stream: an entry with four short fields takes at most 30 bytes") {
  constexpr std::uint64_t kEntries = 10000;
  Store store({});
  streams::Stream stream(store, "a", kStreamTime, Use::kWrite);
  stream.create();
  std::uint64_t ms = kStreamTime;
  const auto add_others = [&](int each) {
    for (int i = 0; i < 200 * each; ++i) {
      const std::string name = std::to_string(i / each);
      const std::string_view fields[] = {name, "x"};
      stream.add({++ms, 0}, fields);
    }
  };
  SUBCASE("from the start") {}
  SUBCASE("after names that occur once") {
    add_others(1);
  }
  SUBCASE("after more schemas than a stream holds have been trimmed") {
    add_others(3);
    stream.cut(500);
  }
  for (std::uint64_t i = 0; i < kEntries; ++i) {
    const std::string number = std::to_string(1000000 + i);
    const std::string_view fields[] = {"sensor",   number, "temperature", "21.5",
                                       "humidity", "40",   "status",      "ok"};
    stream.add({++ms, 0}, fields);
  }
  CAPTURE(store.used_bytes());
  CHECK(store.used_bytes() <= 30 * kEntries);
  CHECK(expanded_bytes(*store.peek(store.hash("a"))) >= 55 * kEntries);
}

TEST_CASE("stream: fields come back byte for byte while schemas come and go") {
  const std::vector<std::string> values = {"",
                                           "0",
                                           "-0",
                                           "007",
                                           "+1",
                                           "-1",
                                           "31",
                                           "32",
                                           "-33",
                                           "4611686018427387903",
                                           "4611686018427387904",
                                           "-4611686018427387904",
                                           "-4611686018427387905",
                                           "-9223372036854775808",
                                           std::string(64, 'x'),
                                           std::string(128, 'x'),
                                           std::string(4080, 'x')};
  TestRandom random(2);
  Store store({});
  streams::Stream stream(store, "a", kStreamTime, Use::kWrite);
  stream.create();
  std::map<StreamId, std::string> expected;
  for (std::uint64_t step = 1; step <= 5000; ++step) {
    const std::string name = random.one_in(20) ? random.text(random.below(300)) : std::to_string(step / 12);
    std::vector<std::string_view> fields;
    for (std::uint64_t left = 1 + random.below(3); left > 0; --left) {
      fields.push_back(left == 2 ? std::string_view() : name);
      fields.emplace_back(values[random.below(values.size())]);
    }
    ByteBuffer bytes;
    StreamFields::encode(bytes, fields);
    stream.add({step, 0}, fields);
    expected[{step, 0}] = bytes.view();
    if (!random.one_in(100)) continue;
    store.copy(store.hash("a"), store.hash("b"), kStreamTime);
    const streams::Stream copy(store, "b", kStreamTime, Use::kRead);
    for (const auto& [id, stored] : contents(copy.value().entries())) {
      const bool is_same = copy.value().schemas().plain(stored, bytes) == expected.at(id);
      REQUIRE(is_same);
    }
    REQUIRE(copy.value().bytes() == copy.value().recount_bytes());
    REQUIRE(stream.value().bytes() == stream.value().recount_bytes());
    stream.cut(random.below(stream.value().size() + 1));
  }
  free_all(store);
  CHECK(store.used_bytes() == 0);
}

}  // namespace
}  // namespace ringhold
