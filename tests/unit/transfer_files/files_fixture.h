// Makes Redis's files in a directory, and reads them as a source.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "common/formats/aof_reader.h"
#include "common/resp/split_arguments.h"
#include "dataserver/backup/stream_items.h"
#include "tests/unit/net/test_world.h"
#include "transfer/files/rdb_export.h"
#include "transfer/files/redis_files.h"

namespace ringhold::transfer {

// Commands are separated by semicolons.
inline std::string aof_of(std::string_view commands) {
  ByteBuffer out;
  for (std::size_t at = 0; at < commands.size();) {
    const std::size_t end = std::min(commands.find(';', at), commands.size());
    std::string storage;
    std::vector<std::string_view> words;
    REQUIRE(split_arguments(commands.substr(at, end - at), storage, words));
    aof::append_command(out, words);
    at = end + 1;
  }
  return std::string(out.view());
}

// Strings in database 0.
inline std::string rdb_of(const std::map<std::string, std::string>& keys) {
  std::string file;
  const auto rdb = RdbExport::make(
      [&file](const std::string& bytes) {
        file += bytes;
        return Result<void>();
      },
      1000);
  for (const auto& [key, value] : keys) {
    const std::string_view item = value;
    REQUIRE(rdb->take({.key = key, .items = {&item, 1}}).ok());
  }
  REQUIRE(rdb->finish().ok());
  return file;
}

class CollectedKeys final : public RecordSink {
 public:
  Result<void> take(const Record& record) override {
    const std::string name = fmt::format("{}:{}", record.database, record.key);
    CHECK(keys.contains(name) != record.is_first);
    order.push_back(name);
    std::string& value = keys[name];
    for (const std::string_view item : record.items) {
      const auto decoded = record.type == ValueType::kStream ? decode_stream_item(item) : std::nullopt;
      if (!value.empty() && record.type != ValueType::kString) value += ',';
      value += decoded ? fmt::format("{}{}", item.front(), decoded->id.ms) : std::string(item);
    }
    if (record.is_last && record.deadline != kNoDeadline) value += fmt::format("@{}", record.deadline);
    return {};
  }
  Result<void> take_library(std::string_view code) override {
    keys[std::string(code.substr(0, code.find('\n')))] = "library";
    return {};
  }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    keys[fmt::format("{}:{}", database, key)] = fmt::format("<{}>", incompatibility_name(cause.reason));
    foreign_type = cause.foreign_type;
    return {};
  }
  void warn(std::string_view warning) override { warnings.append(warning).append("\n"); }
  void advance(std::uint64_t done, std::uint64_t total) override {
    CHECK((done >= progress && done <= total));
    progress = done;
  }

  std::string text() const {
    std::string all;
    for (const auto& [name, value] : keys) all += fmt::format("{}{}={}", all.empty() ? "" : " ", name, value);
    return all;
  }

  std::map<std::string, std::string> keys;
  std::vector<std::string> order;
  std::string warnings;
  std::string foreign_type;  // of the last incompatible key
  std::uint64_t progress = 0;
};

struct FilesFixture {
  FilesFixture() { std::filesystem::create_directory(options.work_dir); }

  std::string write(const std::string& name, std::string_view bytes) const {
    std::string path = dir.path(name);
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path + ".new", std::ios::binary) << bytes;
    std::filesystem::rename(path + ".new", path);
    return path;
  }

  // Reads twice, as an import does. Returns the keys, or the error.
  std::string read(
      const std::string& path, const std::function<void()>& between = [] {}) {
    std::string outcome;
    const auto task = tasks.spawn([&] {
      const auto source = open_redis_files(tasks, path, options);
      seen = CollectedKeys();
      const Result<void> done = source ? (*source)->read(seen) : source.error();
      outcome = done ? seen.text() : done.error().message;
      if (!done) return;
      fingerprint = (*source)->fingerprint();
      between();
      CollectedKeys again;
      CHECK((*source)->read(again).ok());
      CHECK((again.keys == seen.keys && again.order == seen.order && again.warnings == seen.warnings));
      CHECK((*source)->fingerprint() == fingerprint);
    });
    REQUIRE(world.run_until([&task] { return task->has_ended(); }, std::chrono::seconds(120)));
    return outcome;
  }
  std::string replay(std::string_view commands) { return read(write("appendonly.aof", aof_of(commands))); }

  test::TempDir dir;
  test::TestWorld world;
  Tasks tasks{world.world};
  RedisFilesOptions options{.work_dir = dir.path("work")};
  CollectedKeys seen;
  std::uint64_t fingerprint = 0;
};

}  // namespace ringhold::transfer

#define CHECK_MENTIONS(text, part)                                         \
  do {                                                                     \
    const std::string whole_text = (text);                                 \
    CHECK_MESSAGE(whole_text.find(part) != std::string::npos, whole_text); \
  } while (false)
