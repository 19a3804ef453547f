#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "dataserver/backup/field_items.h"
#include "dataserver/backup/restore.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/stream/streams.h"
#include "tests/unit/backup/memory_disk.h"

namespace ringhold {
namespace {

std::string bytes_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// The items of each value, in brackets.
std::map<std::string, std::string> contents(const Store& store) {
  std::map<std::string, std::string> values;
  store.scan({}, store.size() + 1, [&values](const Entry& entry) {
    std::string text;
    visit_items(entry, [&text](std::string_view item) { text.append("[").append(item).append("]"); });
    values.emplace(entry.key(), text);
  });
  return values;
}

}  // namespace

// Backups that earlier versions wrote, byte for byte: every later version must read them.
TEST_CASE("golden backups: each format version") {
  std::string file;
  SUBCASE("1") {
    file = GOLDEN_BACKUPS "/version-1.rh";
  }
  SUBCASE("2") {
    file = GOLDEN_BACKUPS "/version-2.rh";
  }
  SUBCASE("3") {
    file = GOLDEN_BACKUPS "/version-3.rh";
  }
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(file);
  REQUIRE(!disk.files["dump.rh"].empty());
  Store store({});
  const auto summary = restore_backup(disk, "dump.rh", store, 1800000000000, {});
  REQUIRE_MESSAGE(summary.ok(), (summary ? "" : summary.error().message));
  CHECK(summary->header.software == "Ringhold 0.1.0");
  CHECK(summary->keys == 11);
  CHECK(store.size() == 11);
  auto values = contents(store);
  CHECK(values["text"] == std::string("[binary \0\xff\r\n]", 13));
  CHECK(values["number"] == "[-42]");
  CHECK(values["list"] == "[a][][17][last item]");
  CHECK(values["hash"] == "[field][value][n][7][][empty]");
  CHECK(values["integers"] == "[1][2][3][70000]");
  CHECK(values["set"].size() == std::string("[a][b][]").size());
  CHECK(values["zset"].starts_with("[b]"));  // packed: in its order
  CHECK(values["long"] == "[" + std::string(300000, 'x') + "]");
  CHECK(values["long list"].ends_with("[item 1499]"));
  const std::string expiring = "expiring";
  CHECK(store.find(store.hash(expiring), 1800000000000, Use::kLook).entry->deadline() == 4102444800000);
  CHECK(std::ranges::count(values["large hash"], '[') == 1200);
}

TEST_CASE("golden backups: version 4 has keys in several databases") {
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(GOLDEN_BACKUPS "/version-4.rh");
  Store store({});
  const auto summary = restore_backup(disk, "dump.rh", store, 1800000000000, {});
  REQUIRE_MESSAGE(summary.ok(), (summary ? "" : summary.error().message));
  CHECK(summary->keys == 13);
  CHECK(store.figures({}).keys == 11);
  CHECK(store.figures({3}).keys == 2);
  const auto text_in = [&store](Database database) {
    const Entry* entry = store.peek(store.hash("text", database));
    IntText scratch;
    return entry == nullptr ? std::string() : std::string(entry->text(scratch));
  };
  CHECK(text_in({}) == std::string("binary \0\xff\r\n", 11));
  CHECK(text_in({3}) == "of database 3");
}

TEST_CASE("golden backups: version 5 has streams with their groups") {
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(GOLDEN_BACKUPS "/version-5.rh");
  Store store({});
  const auto summary = restore_backup(disk, "dump.rh", store, 1800000000000, {});
  REQUIRE_MESSAGE(summary.ok(), (summary ? "" : summary.error().message));
  CHECK(summary->keys == 3);
  const streams::Stream stream(store, "stream", 1800000000000, Use::kRead);
  REQUIRE(stream.exists());
  const StreamValue& value = stream.value();
  CHECK(value.size() == 3);
  CHECK(value.marks.last == StreamId{3, 2});
  CHECK(value.marks.max_deleted == StreamId{2, 1});
  CHECK(value.marks.added == 4);
  CHECK(value.groups().size() == 2);
  const StreamGroup& readers = *value.group("readers");
  CHECK(readers.pending().size() == 2);
  CHECK(readers.name_of(readers.find_pending({3, 2})->consumer) == "bob");
  const streams::Stream empty(store, "empty", 1800000000000, Use::kRead);
  CHECK(empty.value().group("group")->last == StreamId{5, 0});
}

TEST_CASE("golden backups: version 6 has deadlines of fields") {
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(GOLDEN_BACKUPS "/version-6.rh");
  Store store({});
  REQUIRE(restore_backup(disk, "dump.rh", store, 1800000000000, {}).ok());
  CHECK(store.timed_hashes() == 2);
  for (const char* key : {"small", "large"}) {
    const FieldDeadlines fields(*store.peek(store.hash(key)));
    CHECK(fields.of("0") == kNoDeadline);
    CHECK(fields.of("1") == 4102444800000);
  }
  for (const std::string& field :
       {std::string("short"), encode_field_item({"f", 0}), encode_field_item({"f", INT64_MAX})})
    CHECK_FALSE(add_items(store, {ValueType::kHash, true}, "bad", {field, "value"}, 0).ok());
}

TEST_CASE("golden backups: version 7 has documents, producers and released entries") {
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(GOLDEN_BACKUPS "/version-7.rh");
  Store store({});
  REQUIRE(restore_backup(disk, "dump.rh", store, 1800000000000, {}).ok());
  CHECK(contents(store)["document"] == R"([{"a":[1,2.5,18446744073709551615],"b":"\n"}])");
  const streams::Stream stream(store, "stream", 1800000000000, Use::kRead);
  REQUIRE(stream.exists());
  CHECK(stream.value().producers()->marks.entries_per_producer_max == 7);
  CHECK(stream.value().producers()->find("producer", "first") == StreamId{1, 0});
  CHECK(stream.value().group("g")->find_pending({1, 0})->is_released());
  CHECK_FALSE(add_items(store, {ValueType::kJson}, "bad", {"[1,"}, 0).ok());
}

TEST_CASE("golden backups: version 8 has the times at which consumers were active") {
  MemoryDisk disk;
  disk.files["dump.rh"] = bytes_of(GOLDEN_BACKUPS "/version-8.rh");
  Store store({});
  REQUIRE(restore_backup(disk, "dump.rh", store, 1800000000000, {}).ok());
  const streams::Stream stream(store, "stream", 1800000000000, Use::kRead);
  REQUIRE(stream.exists());
  const StreamGroup& group = *stream.value().group("g");
  CHECK(group.consumer("idle")->last_active() == StreamConsumer::kNeverActive);
  CHECK(group.consumer("worker")->last_active() == group.find_pending({1, 0})->delivered_at);
  CHECK(group.consumer("worker")->last_active() < group.consumer("worker")->seen_at);
  CHECK(store.values_level() == kLevelOfSameResults);
}

TEST_CASE("restore: streams whose items do not fit together are refused") {
  const auto restored = [](const std::vector<std::string>& items) {
    Store store({});
    return add_items(store, {ValueType::kStream}, "stream", items, 1).ok();
  };
  const std::string head = std::string("h\x05\x00\x00\x00\x01", 6);
  const std::string entry = std::string(
      "e\x01\x00\x02\x01"
      "a\x01"
      "b",
      8);
  const std::string group = std::string(
      "g\x01\x00\x00"
      "g",
      5);
  const std::string consumer = std::string(
      "c\x01\x00"
      "c",
      4);
  const std::string pending = std::string("p\x01\x00\x01\x00\x01", 6);
  CHECK(restored({head, entry, group, consumer, pending}));
  CHECK_FALSE(restored({head, entry, entry}));
  CHECK_FALSE(restored({head, group, entry}));
  CHECK_FALSE(restored({head, entry, group, pending}));
  CHECK_FALSE(restored({head, entry, consumer}));
  CHECK_FALSE(restored({head, entry, group, consumer, consumer}));
  CHECK_FALSE(restored({head, entry, group, group}));
  CHECK_FALSE(restored({head, entry.substr(0, 5)}));
  CHECK_FALSE(restored({head, head, ""}));
  CHECK_FALSE(restored({std::string("x")}));
}

TEST_CASE("restore: errors name the file and say what to do") {
  MemoryDisk disk;
  std::string bytes = bytes_of(GOLDEN_BACKUPS "/version-1.rh");
  bytes[1000] = static_cast<char>(bytes[1000] ^ 4);
  disk.files["dump.rh"] = bytes;
  Store store({});
  const auto summary = restore_backup(disk, "dump.rh", store, 1, {});
  REQUIRE_FALSE(summary.ok());
  const std::string& text = summary.error().message;
  for (const char* part :
       {"dump.rh cannot be used", "at byte ", "there is no previous backup", "move it away"}) {
    CHECK_MESSAGE(text.find(part) != std::string::npos, text);
  }
  CHECK_FALSE(check_backup(disk, "dump.rh", {}).ok());
  CHECK_FALSE(check_backup(disk, "missing.rh", {}).ok());

  // The one before is named only if it helps.
  const auto advice = [&disk] { return check_backup(disk, "dump.rh", {}).error().message; };
  disk.files["dump.rh.previous"] = bytes;
  CHECK(advice().find("dump.rh.previous is damaged too: to go on, replace it by an intact copy") !=
        std::string::npos);
  disk.files["dump.rh.previous"] = bytes_of(GOLDEN_BACKUPS "/version-1.rh");
  CHECK(advice().find("replace it by the previous backup, dump.rh.previous, which is intact") !=
        std::string::npos);
}

}  // namespace ringhold
