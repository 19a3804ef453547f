#include "common/tracking/tracking_table.h"

#include <doctest/doctest.h>

#include "common/tracking/invalidations.h"
#include "common/tracking/limits.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

TEST_CASE("tracking table: a reader is there once, with its last read, and databases are apart") {
  TrackingTable table([](const auto&) { FAIL("evicted"); });
  table.add({}, "k", {7, 1});
  table.add({}, "k", {3, 2});
  table.add({}, "k", {7, 5});
  CHECK(table.find(Database{1}, "k") == nullptr);
  const TrackingTable::Entry* entry = table.find({}, "k");
  REQUIRE(entry != nullptr);
  REQUIRE(entry->readers.size() == 2);
  CHECK(entry->readers[1].mark == 5);
  table.remove(*entry);
  CHECK(table.items() == 0);
  CHECK(table.empty());
}

TEST_CASE("tracking table: when it is full, the oldest keys leave, and each is reported") {
  const testing::ShrunkLimit limit(limits::tracking_table_bytes_max, 4096);
  std::size_t evicted = 0;
  TrackingTable table([&evicted](const auto& entry) { CHECK(entry.key == std::to_string(evicted++)); });
  for (int i = 0; i < 1000; ++i) table.add({}, std::to_string(i), {1, 0});
  CHECK(table.keys() < 100);
  CHECK(table.keys() + evicted == 1000);
}

TEST_CASE("invalidations: a message that is cut says that every key is invalid") {
  ByteBuffer bytes;
  append_invalidation(bytes, {Database{3}, "key", 300});
  const std::vector<Invalidation> decoded = decode_invalidations(bytes.view());
  REQUIRE(decoded.size() == 1);
  CHECK(decoded[0].key == "key");
  CHECK(decoded[0].writer == 300);
  append_invalidation(bytes, {Database{}, "other"});
  CHECK(decode_invalidations(bytes.view().substr(0, bytes.size() - 1)).empty());
}

}  // namespace
}  // namespace ringhold
