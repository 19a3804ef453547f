// Slots that have come from different shards have different seeds.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/slot.h"
#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"
#include "dataserver/store/types/member_collection.h"
#include "dataserver/store/types/member_table.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/zset/sorted_set.h"
#include "dataserver/store/types/zset/zsets.h"

namespace ringhold {
namespace {

void make_large_value(Store& store, std::string_view key, ValueType type) {
  for (int number = 0; number < 3000; ++number) {
    const std::string name = "member" + std::to_string(number);
    if (type == ValueType::kHash) {
      hashes::HashEditor hash(store, key, 1);
      hash.put(name, std::to_string(number));
      if (number % 2 == 1) hash.set_deadline(name, 1000 + number);
    } else if (type == ValueType::kZset) {
      zsets::Zset(store, key, 1).add(name, number);
    } else {
      const std::string_view members[] = {name};
      sets::add(store, key, members, 1);
    }
  }
}

// The members with their values and deadlines, in the order of a scan.
std::vector<std::string> members_in_hash_order(const Store& store, std::string_view key) {
  const Entry& entry = *store.peek(store.hash(key));
  const MemberTable& table = entry.type() == ValueType::kZset
                                 ? static_cast<SortedSet*>(entry.collection())->members()
                                 : static_cast<MemberCollection*>(entry.collection())->members();
  std::vector<std::string> members;
  for (MemberTable::Place place = table.first(); place; place = table.next(place)) {
    const std::string_view name = place.element->name();
    const UnixMs deadline = entry.has_field_deadlines() ? FieldDeadlines(entry).of(name) : kNoDeadline;
    members.push_back(std::string(name).append(place.element->value()).append(std::to_string(deadline)));
  }
  return members;
}

TEST_CASE("slot seeds: a value that is renamed or copied gets the order of its new slot") {
  for (const ValueType type : {ValueType::kHash, ValueType::kSet, ValueType::kZset}) {
    Store store({.seed = 1});
    store.set_seed(slot_of("{b}"), 2);
    make_large_value(store, "{a}source", type);
    make_large_value(store, "{b}native", type);
    const std::vector<std::string> expected = members_in_hash_order(store, "{b}native");
    REQUIRE(members_in_hash_order(store, "{a}source") != expected);
    const HashedKey source = store.hash("{a}source");
    Place place = store.find(source, 1, Use::kWrite);
    store.set_deadline(source, place, 9000);

    store.copy(source, store.hash("{b}copied"), 1);
    store.rename(source, store.hash("{b}renamed"), 1);
    for (const std::string_view key : {"{b}copied", "{b}renamed"}) {
      CHECK(members_in_hash_order(store, key) == expected);
      CHECK(store.peek(store.hash(key))->deadline() == 9000);
    }
    CHECK(store.size() == 3);
    CHECK(store.slot_bytes(source.slot) == 0);
    CHECK(store.slot_bytes(slot_of("{b}")) == store.live_bytes());
    CHECK(store.used_bytes() == store.recount_bytes());
  }
}

}  // namespace
}  // namespace ringhold
