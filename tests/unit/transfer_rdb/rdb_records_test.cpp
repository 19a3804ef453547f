#include "transfer/files/rdb_records.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/formats/dump_payload.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/stream/stream_value.h"
#include "tests/unit/formats/rdb_samples.h"
#include "tests/unit/shrunk_limit.h"
#include "transfer/base/limits.h"
#include "transfer/files/rdb_export.h"

namespace ringhold::transfer {
namespace {

using namespace testing;
using Items = std::vector<std::string>;

struct WholeValue {
  SourceDatabase database = 0;
  ValueType type = ValueType::kString;
  UnixMs deadline = kNoDeadline;
  std::uint32_t idle_s = 0;
  Items items = {};
  bool operator==(const WholeValue&) const = default;
};

// Joins the parts of each key, and checks that a store takes them.
struct Collected final : RecordSink {
  Result<void> take(const Record& record) override {
    if (++parts == failing_part) return Error{"the sink is full"};
    REQUIRE(record.is_first == std::exchange(is_complete, record.is_last));
    Items items(record.items.begin(), record.items.end());
    REQUIRE(!items.empty());
    REQUIRE(add_items(store, record.form(), record.key, items, 0, Repeats::kRefuse).ok());
    // A field without a deadline is the same in both forms of a hash.
    for (std::size_t i = 0; record.has_field_deadlines && i < items.size(); i += 2) {
      const FieldItem field = decode_field_item(record.items[i]).value();
      if (field.deadline == kNoDeadline) items[i] = field.name;
    }
    WholeValue& value = values[std::string(record.key)];
    if (record.is_first) value = {record.database, record.type, record.deadline, record.idle_s};
    if (record.type == ValueType::kString && !record.is_first) {
      value.items.front() += items.front();
    } else {
      value.items.insert(value.items.end(), items.begin(), items.end());
    }
    return {};
  }
  Result<void> take_library(std::string_view code) override {
    libraries.emplace_back(code);
    return {};
  }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view key,
                                 const Incompatibility& cause) override {
    incompatible_keys[std::string(key)] = cause.reason;
    if (key == "array") CHECK(cause.foreign_type == "arrays");
    return {};
  }
  void warn(std::string_view text) override { warnings.emplace_back(text); }

  Store store{StoreOptions()};
  std::map<std::string, WholeValue> values;
  std::map<std::string, IncompatibilityKind> incompatible_keys;
  Items libraries;
  Items warnings;
  bool is_complete = true;
  int parts = 0;
  int failing_part = 0;
};

Result<RdbSummary> read_at_once(std::string file, RecordSink& sink) {
  return read_rdb([&file]() -> Result<std::string> { return std::exchange(file, {}); }, sink);
}

struct ExportedFile {
  std::optional<rdb::Dialect> dialect = rdb::Dialect::kRedis;
  std::vector<std::string> misfits = {};
  std::string bytes = {};
  int writes = 0;
  std::unique_ptr<RdbExport> sink = RdbExport::make(
      [this](const std::string& piece) -> Result<void> {
        CHECK(piece.size() < 3 * limits::kMiB);
        bytes += piece;
        ++writes;
        return {};
      },
      1700000000000,
      {.dialect = dialect, .on_misfit = [this](const Record& record, const Misfit& /*misfit*/) {
         misfits.emplace_back(record.key);
       }});

  Result<void> take(std::string_view key, const WholeValue& value, bool is_first = true,
                    bool is_last = true) {
    const std::vector<std::string_view> items(value.items.begin(), value.items.end());
    return sink->take(
        {value.database, key, value.type, value.deadline, value.idle_s, items, is_first, is_last});
  }
};

TEST_CASE("rdb records: keys, incompatible keys, libraries and warnings of a file") {
  const std::string file = file_with_all_forms();
  Collected all;
  const auto summary = read_at_once(file + "behind", all);
  REQUIRE(summary.ok());
  CHECK(summary->bytes == file.size());
  CHECK(summary->checksum == rdb::little_endian(file.substr(file.size() - 8)));
  CHECK(summary->rest == "behind");
  CHECK(summary->stream_database == 3);
  CHECK(all.values["string"] == WholeValue{0, ValueType::kString, 1000, 5, {"text"}});
  CHECK(all.values["zset-zl"] ==
        WholeValue{20, ValueType::kZset, kNoDeadline, 0, {"a", std::string(score_item(7).view())}});
  CHECK(all.values["h23"].items == Items{encode_field_item({"a", 9}), "b"});
  CHECK(all.values["h25"].items == Items{"a", "b"});
  CHECK(all.values["s27"].items.size() == 10);
  CHECK(all.incompatible_keys ==
        std::map<std::string, IncompatibilityKind>{{"array", IncompatibilityKind::kModule},

                                                   {"module", IncompatibilityKind::kModule}});
  for (const char* absent : {"empty", "module"}) CHECK(!all.values.contains(absent));
  CHECK(all.libraries.size() == 2);
  CHECK(all.warnings.size() == 2);  // both of modules, each of them once
}

TEST_CASE("rdb records: a deadline before 1970 is over, not absent") {
  Collected all;
  REQUIRE(read_at_once(rdb_file(hex("fc f0ffffffffffffff") + rdb_key(0, "k", rdb_string(""))), all).ok());
  CHECK(all.values["k"] == WholeValue{.deadline = 1, .items = {""}});
}

TEST_CASE("rdb records: nothing is asked for behind the end, where a master may send nothing") {
  const std::string file = file_with_all_forms();
  std::size_t asked = 0;
  Collected all;
  CHECK(read_rdb([&]() -> Result<std::string> { return file.substr(asked++, 1); }, all).ok());
  CHECK(asked == file.size());
}

TEST_CASE(
    "rdb records: small parts add up to the same values, and an error of the sink comes back unchanged") {
  Collected whole;
  REQUIRE(read_at_once(file_with_all_forms(), whole).ok());
  const ShrunkLimit tiny(limits::record_bytes, 1);
  Collected split;
  REQUIRE(read_at_once(file_with_all_forms(), split).ok());
  CHECK(split.values == whole.values);
  CHECK(split.parts > 2 * whole.parts);
  for (int part = 1; part <= split.parts; ++part) {
    Collected failing;
    failing.failing_part = part;
    CHECK(read_at_once(file_with_all_forms(), failing).error().message == "the sink is full");
    CHECK(failing.parts == part);
  }
}

TEST_CASE("rdb records: a DUMP payload") {
  dumps::Writer writer;
  writer.raw(hex("14") + rdb_listpack({"a", "b"}));
  std::string payload = std::move(writer).finish();
  const Record key{.database = 2, .key = "k", .deadline = 77, .idle_s = 3, .items = {}};
  Collected all;
  REQUIRE(read_dump(payload, key, all).ok());
  CHECK(all.values["k"] == WholeValue{2, ValueType::kSet, 77, 3, {"a", "b"}});
  payload[3] = 'x';
  CHECK(read_dump(payload, key, all).error().message == "the DUMP payload has a wrong checksum");
}

TEST_CASE("rdb export: it reads back as the same values, whole or in parts") {
  Collected original;
  REQUIRE(read_at_once(file_with_all_forms(), original).ok());
  original.values["document"] = {.type = ValueType::kJson, .items = {"[1]"}};
  for (const bool is_split : {false, true}) {
    ExportedFile file;
    for (const auto& [key, value] : original.values) {
      const std::size_t step = is_split ? 2 : value.items.size();
      for (std::size_t at = 0; at < value.items.size(); at += step) {
        WholeValue part = value;
        part.items.resize(std::min(at + step, value.items.size()));
        part.items.erase(part.items.begin(), part.items.begin() + static_cast<std::ptrdiff_t>(at));
        REQUIRE(file.take(key, part, at == 0, at + step >= value.items.size()).ok());
      }
    }
    REQUIRE(file.sink->take_library("code").ok());
    REQUIRE(file.sink->finish().ok());
    CHECK(file.bytes.starts_with("REDIS0010"));
    Collected copy;
    REQUIRE(read_at_once(file.bytes, copy).ok());
    CHECK(copy.values == original.values);
    CHECK(copy.libraries == Items{"code"});
  }
}

TEST_CASE("rdb export: for Valkey, a stream loses its producers, and a released entry stays pending") {
  Collected original;
  REQUIRE(read_at_once(file_with_all_forms(), original).ok());
  ExportedFile file{rdb::Dialect::kValkey};
  REQUIRE(file.take("s", original.values["s27"], true, true).ok());
  REQUIRE(file.sink->finish().ok());
  CHECK(file.sink->warning().find("lose their idempotent IDs") != std::string::npos);
  Collected copy;
  REQUIRE(read_at_once(file.bytes, copy).ok());
  std::string kinds;
  for (const std::string& item : copy.values["s"].items) kinds += item.front();
  CHECK(kinds == "heegcacapp");
}

TEST_CASE("rdb export: the parts of large values may be interleaved") {
  const std::string large(2 * limits::kMiB, 'x');
  ExportedFile file;
  REQUIRE(file.take("a", {.database = 1, .items = {large}}, true, false).ok());
  REQUIRE(file.take("b", {.type = ValueType::kList, .items = {"1"}}, true, false).ok());
  REQUIRE(file.take("c", {.items = {"small"}}).ok());
  REQUIRE(file.take("a", {.database = 1, .items = {large, "y"}}, false, true).ok());
  CHECK(file.sink->finish().error().message == "the key \"b\" cannot be exported: its last part is missing");
  REQUIRE(file.take("b", {.type = ValueType::kList}, false, true).ok());
  REQUIRE(file.sink->finish().ok());
  CHECK(file.writes > 3);
  Collected copy;
  REQUIRE(read_at_once(file.bytes, copy).ok());
  CHECK(copy.values["a"] == WholeValue{.database = 1, .items = {large + large + "y"}});
  CHECK(copy.values["b"] == WholeValue{.type = ValueType::kList, .items = {"1"}});
  CHECK(copy.values["c"] == WholeValue{.items = {"small"}});
}

TEST_CASE("rdb export: a stream that crashes some servers is kept out") {
  for (const std::size_t size : {16377U, 16378U}) {
    ByteBuffer entry;
    entry.append(hex("65 01 01"));
    StreamFields::encode(entry, std::vector<std::string_view>{"f", std::string(size, 'x')});
    const WholeValue stream{.type = ValueType::kStream,
                            .items = {hex("68 01 01 00 00 01"), std::string(entry.view())}};
    ExportedFile file;
    REQUIRE(file.take("s", stream).ok());
    REQUIRE(file.sink->finish().ok());
    CHECK(file.misfits.size() == (size == 16378 ? 1 : 0));
    Collected copy;
    REQUIRE(read_at_once(file.bytes, copy).ok());
    CHECK((size == 16378 ? copy.values.empty() : copy.values["s"] == stream));
  }
}

TEST_CASE("rdb export: without a dialect, only what every server has is written") {
  Collected original;
  REQUIRE(read_at_once(file_with_all_forms(), original).ok());
  ExportedFile file{std::nullopt};
  REQUIRE(file.take("document", {.type = ValueType::kJson, .items = {"[1]"}}).ok());
  REQUIRE(file.take("newest", original.values["s27"]).ok());
  REQUIRE(file.take("plain", {.items = {"text"}}).ok());
  REQUIRE(file.sink->finish().ok());
  CHECK(file.misfits == Items{"document", "newest"});
  CHECK(file.sink->warning().empty());
  CHECK(!RdbExport::is_saved_by_server(file.bytes));
  CHECK(RdbExport::is_saved_by_server(file_with_all_forms()));
}

TEST_CASE("rdb export: malformed records are errors") {
  CHECK(!ExportedFile().take("k", {.type = ValueType::kHash, .items = {"field"}}).ok());
  CHECK(!ExportedFile().take("k", {.type = ValueType::kZset, .items = {"member", "1"}}).ok());
  CHECK(!ExportedFile().take("k", {.type = ValueType::kStream, .items = {hex("70 01 01 01 01 01")}}).ok());
  CHECK(!ExportedFile().take("k", {.items = {"no first part"}}, false, true).ok());
}

}  // namespace
}  // namespace ringhold::transfer
