// Checking a backup in steps, without keeping its keys.
#include "dataserver/backup/read_back.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "dataserver/backup/seen_keys.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/stream/streams.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

// Two chunks of strings with these names.
std::string file_with_strings(const std::vector<std::string>& first, const std::vector<std::string>& second) {
  std::string file;
  ChunkWriter writer(file);
  writer.append(file, ChunkKind::kHeader, encode_backup_header({.shard = "alpha"}));
  for (const auto* keys : {&first, &second}) {
    EntriesEncoder encoder;
    for (const std::string& key : *keys) {
      encoder.begin_record({}, key);
      encoder.item("value");
      encoder.end_record();
    }
    writer.append(file, ChunkKind::kEntries, encoder.take_entries());
  }
  writer.append(file, ChunkKind::kFooter,
                encode_backup_footer({first.size() + second.size(), writer.chunks(), writer.bytes()}));
  return file;
}

// The error, or "intact". `written`: the size that the file should have.
std::string read_back_of(std::string_view file, std::size_t written, std::size_t piece,
                         const ReadBack::CheckHeader& check_header = {}) {
  ReadBack check(written, 1, check_header);
  for (int steps = 0; steps < 100'000 && !check.is_finished(); ++steps) {
    if (check.wants_bytes()) {
      check.give(file.substr(check.offset(), piece));
    } else if (const Result<void> good = check.step(); !good) {
      return good.error().message;
    }
  }
  return check.is_finished() ? "intact" : "it does not end";
}

TEST_CASE("read back: an intact file passes in pieces of any size; no cut and no flipped bit does") {
  const std::string file = file_with_strings({"a", "b"}, {"c"});
  for (const std::size_t piece : {1U, 7U, 13U, 1000U})
    CHECK(read_back_of(file, file.size(), piece) == "intact");
  for (std::size_t at = 0; at < file.size(); at += 5) {
    CAPTURE(at);
    CHECK(read_back_of(file.substr(0, at), file.size(), 50).find("incomplete") != std::string::npos);
    std::string damaged = file;
    damaged[at] = static_cast<char>(damaged[at] ^ 4);
    const std::string error = read_back_of(damaged, file.size(), 50);
    CHECK((error != "intact" && error != "it does not end"));
  }
}

TEST_CASE("read back: a key that comes twice is found among many, and the header is checked") {
  std::vector<std::string> keys;
  keys.reserve(20'000);
  for (int i = 0; i < 20'000; ++i) keys.push_back(std::to_string(i));
  const std::string twice = file_with_strings(keys, {"17"});
  CHECK(read_back_of(twice, twice.size(), 4096).ends_with("it contains a key twice"));
  const std::string once = file_with_strings(keys, {"other"});
  CHECK(read_back_of(once, once.size(), 4096) == "intact");
  const auto refuse = [](const BackupHeader& header) -> Result<void> { return Error{"not " + header.shard}; };
  CHECK(read_back_of(once, once.size(), 4096, refuse) == "not alpha");
}

TEST_CASE("read back: short keys in several databases are not taken for each other") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SeenKeys seen(seed * 0x9e3779b97f4a7c15U);
    int mistaken = 0;
    DatabaseSet::all().for_each([&](Database database) {
      for (int i = 0; i < 2000; ++i) mistaken += seen.add(std::to_string(i), database) ? 0 : 1;
    });
    CHECK(mistaken == 0);
    CHECK_FALSE(seen.add("100", Database{5}));
  }
}

TEST_CASE("read back: a huge value is checked a piece at a time") {
  const testing::ShrunkLimit bound(limits::checked_value_bytes_max, 1);
  Restorer check;
  SUBCASE("a hash") {
    const BackupKey hash{.type = ValueType::kHash};
    CHECK(check.take({hash, "h", {"a", "1"}}, true, false).ok());
    CHECK(check.take({hash, "h", {"b", "1"}}, false, false).ok());
    CHECK(check.take({hash, "h", {}}, false, true).ok());
    CHECK(!check.take({hash, "h", {"c", "1"}}, true, true).ok());
  }
  SUBCASE("a stream, whose entries must ascend from piece to piece") {
    Store store({});
    streams::Stream stream(store, "x", 0, Use::kWrite);
    stream.create();
    for (std::uint64_t ms = 1; ms <= 5; ++ms) stream.add({ms, 0}, std::vector<std::string_view>{"f", "v"});
    std::vector<std::string> items;
    visit_items(*store.peek(store.hash("x")), [&items](std::string_view item) { items.emplace_back(item); });
    const BackupKey about{.type = ValueType::kStream};
    for (const std::string& item : items)
      CHECK(check.take({about, "x", {item}}, &item == items.data(), false).ok());
    CHECK(!check.take({about, "x", {items.back()}}, false, true).ok());
  }
}

}  // namespace
}  // namespace ringhold
