// Compaction gives slabs back, and changes no contents.
#include <doctest/doctest.h>

#include <array>
#include <string>
#include <string_view>

#include "dataserver/store/memory/memory_reclaimer.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"
#include "dataserver/store/types/list/list_reader.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/member_reader.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/stream/streams.h"
#include "dataserver/store/types/zset/zsets.h"
#include "tests/unit/store/values.h"

namespace ringhold {
namespace {

void add_consumed_entry(Store& store, const std::string& key, std::uint64_t number, const std::string& text) {
  streams::Stream stream(store, key, kNow, Use::kWrite);
  if (!stream.exists()) stream.create();
  const StreamId id{number + 1, 0};
  stream.add(id, std::array<std::string_view, 2>{"field", text});
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    value.add_group(heap, std::to_string(number % 3));
    StreamGroup& group = *value.group(std::to_string(number % 3));
    const std::string name = std::to_string(number % 4);
    if (group.consumer(name) == nullptr) group.add_consumer(heap, name, kNow);
    group.put_pending(heap, {id, group.consumer(name)->number, kNow});
    value.add_produced(heap, {name, text, id});
  });
}

constexpr std::array<const char*, 6> kCompactedKinds{"string", "list", "hash", "set", "zset", "stream"};

// Precondition: the numbers for one owner ascend.
void add_to_every_type(Store& store, std::uint64_t owner, std::uint64_t number) {
  const std::string name = std::to_string(owner);
  const std::string text = std::to_string(number) + std::string(40 + number % 4 * 30, 'x');
  const std::array<std::string_view, 1> items{text};
  strings::append(store, name + "string", text, kNow);
  lists::List(store, name + "list", kNow, Use::kWrite).push(ListEnd::kBack, items);
  const std::string hash = name + "hash";
  hashes::HashEditor(store, hash, kNow).put(text, name);
  hashes::HashEditor(store, hash, kNow).set_deadline(text, kNow + 1 + static_cast<UnixMs>(number));
  sets::add(store, name + "set", items, kNow);
  zsets::Zset(store, name + "zset", kNow).add(text, static_cast<double>(number % 7));
  add_consumed_entry(store, name + "stream", number, text);
}

void erase_every_type(Store& store, std::uint64_t owner) {
  for (const char* kind : kCompactedKinds) {
    const std::string name = std::to_string(owner) + kind;
    const HashedKey key = store.hash(name);
    if (const Place place = store.find(key, kNow, Use::kWrite)) store.erase(key, place);
  }
  while (store.free_slice(1000)) {
  }
}

void spell_list(std::string& out, const ChunkedList& list) {
  list.walk(0, ListEnd::kBack, [&out](const StringValue& item) {
    out += text_of(item);
    return true;
  });
}

void spell_members(std::string& out, const MemberTable& table) {
  for (auto place = table.first(); place; place = table.next(place))
    out.append(place.element->name()).append(place.element->value());
}

void spell_collection(std::string& out, const Collection& value, ValueType type) {
  if (type == ValueType::kList) {
    spell_list(out, static_cast<const ChunkedList&>(value));
  } else if (type == ValueType::kZset) {
    const auto& zset = static_cast<const SortedSet&>(value);
    spell_members(out, zset.members());
    zset.order().walk(0, zset.size(), Direction::kForward, [&out](const Element& one) { out += one.name(); });
  } else if (type == ValueType::kStream) {
    const auto& stream = static_cast<const StreamValue&>(value);
    ByteBuffer scratch;
    stream.entries().walk(0, ListEnd::kBack, [&](const ItemById& entry) {
      out.append(entry.id.text()).append(stream.schemas().plain(entry.rest, scratch));
      return true;
    });
    stream.producers()->for_each(
        [&out](const ProducedEntry& one) { out.append(one.producer).append(one.name); });
    for (const auto& [name, group] : stream.groups()) {
      spell_list(out.append(name), group->pending().list());
      for (const auto& consumer : group->consumers())
        spell_list(out.append(group->name_of(consumer.second.number)), consumer.second.pending.list());
    }
  } else {
    const auto& table = static_cast<const MemberCollection&>(value);
    spell_members(out, table.members());
    if (table.deadlines() != nullptr) spell_collection(out, *table.deadlines(), ValueType::kZset);
  }
}

// Checks the counts of bytes on the way.
std::uint64_t hash_of_contents(Store& store) {
  std::string out;
  store.for_each_place([&out](Slot /*slot*/, Place place) {
    const Entry& entry = *place.entry;
    out += entry.key();
    if (entry.payload() != Payload::kTable) {
      out += entry.packed();
      return;
    }
    spell_collection(out, *entry.collection(), entry.type());
    CHECK(entry.collection()->bytes() == entry.collection()->recount_bytes());
  });
  std::uint64_t slot_bytes = 0;
  for (std::uint32_t slot = 0; slot < kSlotCount; ++slot)
    slot_bytes += store.slot_bytes(Slot{static_cast<std::uint16_t>(slot)});
  CHECK(slot_bytes == store.live_bytes());
  CHECK(store.used_bytes() == store.recount_bytes());
  return member_hash(out, 0);
}

// Returns how many passes began in two seconds' worth of ticks.
int reclaim_for_a_while(MemoryReclaimer& reclaimer) {
  int passes = 0;
  for (int tick = 0; tick < 20; ++tick) {
    reclaimer.tick();
    if (reclaimer.is_compacting()) ++passes;
    while (reclaimer.is_compacting()) reclaimer.compact([] { return false; });
  }
  return passes;
}

TEST_CASE("compaction: slices between writes and deletions change no contents") {
  Store store({});
  Store untouched({});
  Compactor compactor(store, {.moves_all = true});
  int passes = 0;
  for (std::uint64_t i = 0; i < 4000; ++i) {
    const std::uint64_t draw = member_hash("draw", i);
    const std::uint64_t owner = draw % 4 != 0 ? 0 : (draw >> 8U) % 20;
    for (Store* one : {&store, &untouched}) {
      if (owner != 0 && (draw >> 16U) % 8 == 0) erase_every_type(*one, owner);
      add_to_every_type(*one, owner, i);
    }
    if (!compactor.slice(1 + (draw >> 24U) % 100)) ++passes;
  }
  CHECK(passes > 5);
  CHECK(store.changes() == untouched.changes());
  CHECK(hash_of_contents(store) == hash_of_contents(untouched));
}

TEST_CASE("compaction: the smallest slices are short, and reach every member of large values") {
  Store store({});
  constexpr std::uint64_t kItems = 5000;
  for (std::uint64_t i = 0; i < kItems; ++i) add_to_every_type(store, 0, i);
  const std::uint64_t contents = hash_of_contents(store);
  Compactor compactor(store, {.moves_all = true});
  std::uint64_t moved = 0;
  for (bool more = true; more; moved = store.stats().relocated) {
    more = compactor.slice(1);
    REQUIRE(store.stats().relocated - moved < 100);
    REQUIRE(moved < 100 * kItems);
  }
  CHECK(moved > 5 * kItems);
  CHECK(hash_of_contents(store) == contents);
}

TEST_CASE("compaction: one pass empties the thin slabs of every type") {
  Store store({.encoding = {.list_bytes = 128}});
  for (std::uint64_t owner = 0; owner < 3000; ++owner) {
    for (std::uint64_t i = 0; i < 3; ++i) add_to_every_type(store, owner, i);
  }
  MemoryReclaimer reclaimer(store);
  CHECK(reclaim_for_a_while(reclaimer) == 0);
  for (std::uint64_t owner = 0; owner < 3000; ++owner) {
    if (owner % 10 != 0) erase_every_type(store, owner);
  }
  const std::uint64_t contents = hash_of_contents(store);
  // Sanitized builds have no slabs.
  CHECK(reclaim_for_a_while(reclaimer) == (CountedHeap::is_small_block(8) ? 1 : 0));
  CHECK(store.options().small_blocks->unused_bytes() < 20 * SmallBlocks::bytes_per_slab());
  CHECK(hash_of_contents(store) == contents);
}

TEST_CASE("compaction: a half-empty list is trimmed, once its reader has ended") {
  Store store({});
  const std::string kept(900, 'k');
  const std::string removed(1100, 'r');
  const auto list = [&store] { return lists::List(store, "list", kNow, Use::kWrite); };
  for (int i = 0; i < 8000; ++i) list().push(ListEnd::kBack, std::array<std::string_view, 2>{kept, removed});
  list().remove(removed, ListEnd::kFront, lists::List::kAll);
  const std::uint64_t bytes = store.used_bytes();
  const std::uint64_t contents = hash_of_contents(store);
  MemoryReclaimer reclaimer(store);
  {
    std::size_t held = 0;
    ListReader reader(*list().chunks(), 0, 8000, held);
    CHECK(reclaim_for_a_while(reclaimer) > 0);
    REQUIRE(store.used_bytes() == bytes);
    reader.read(bytes, [&kept](const StringValue& item) { REQUIRE(text_of(item) == kept); });
  }
  CHECK(reclaim_for_a_while(reclaimer) == 1);
  CHECK(store.used_bytes() < 8000 * kept.size() * 5 / 4);
  CHECK(hash_of_contents(store) == contents);
}

TEST_CASE("compaction: members move while they are being read") {
  Store store({});
  constexpr std::uint64_t kItems = 1000;
  for (std::uint64_t i = 0; i < kItems; ++i) hashes::HashEditor(store, "h", kNow).put(std::to_string(i), "v");
  MemberTable& table = static_cast<MemberCollection*>(store.peek(store.hash("h"))->collection())->members();
  std::string expected;
  spell_members(expected, table);
  Compactor compactor(store, {.moves_all = true});
  std::size_t held = 0;
  MemberReader reader(table, held);
  std::string read;
  while (reader.read(100, [&read](auto name, auto value) { read.append(name).append(value); }))
    compactor.slice(kItems);
  CHECK(store.stats().relocated > kItems);
  CHECK(read == expected);
}

TEST_CASE("compaction: appended strings give up their spare room") {
  Store store({});
  constexpr std::size_t kKeys = 2000;
  const std::string start(20 * limits::kKiB, 's');
  for (std::size_t i = 0; i < kKeys; ++i) {
    strings::append(store, std::to_string(i), start, kNow);
    strings::append(store, std::to_string(i), "more", kNow);
  }
  const std::uint64_t contents = hash_of_contents(store);
  MemoryReclaimer reclaimer(store);
  CHECK(reclaim_for_a_while(reclaimer) > 0);
  CHECK(store.used_bytes() < kKeys * start.size() * 5 / 4);
  CHECK(hash_of_contents(store) == contents);
}

TEST_CASE("compaction: a queue causes no pass, but many shortened lists do") {
  Store store({});
  const std::string item(1000, 'i');
  const auto push_and_pop = [&](const std::string& key, int pushes, int pops) {
    lists::List list(store, key, kNow, Use::kWrite);
    for (int i = 0; i < pushes; ++i) list.push(ListEnd::kBack, std::array<std::string_view, 1>{item});
    for (int i = 0; i < pops; ++i) list.drop(ListEnd::kFront, 1);
  };
  push_and_pop("queue", 30, 0);
  for (int i = 0; i < 1000; ++i) push_and_pop("queue", 10, 10);
  CHECK(Compactor(store).heap().vacated_bytes() < 16 * limits::kKiB);
  for (int i = 0; i < 2000; ++i) push_and_pop(std::to_string(i), 9, 5);
  MemoryReclaimer reclaimer(store);
  CHECK(reclaim_for_a_while(reclaimer) > 0);
  CHECK(store.used_bytes() < item.size() * 2000 * 5);
}

}  // namespace
}  // namespace ringhold
