#include <random>

#include "tests/unit/shrunk_limit.h"
#include "tests/unit/transfer_files/files_fixture.h"
#include "transfer/base/limits.h"
#include "transfer/files/aof_source.h"

namespace ringhold::transfer {
namespace {

constexpr std::size_t kSmallReplayBytes = 128 * limits::kKiB;

// A base, and commands of each kind that splitting tells apart.
std::string mixed_aof() {
  std::mt19937 random(1);
  const auto key = [&random] { return fmt::format("k{}", random() % 3000); };
  std::map<std::string, std::string> base;
  for (int i = 0; i < 2000; ++i) base[key()] = std::string(400, 'b');
  std::string commands = "FUNCTION LOAD \"#!lua name=a\\nx\"";
  for (int i = 0; i < 150; ++i) {
    commands += fmt::format(";MSET {} {} {} y;DEL {} {};APPEND {} {}", key(), std::string(300, 'm'), key(),
                            key(), key(), key(), i);
    commands += fmt::format(";RENAME {} {};MOVE {} 20;COPY {} {} DB 1", key(), key(), key(), key(), key());
    commands += fmt::format(";RPUSH l{0} 1 2;RPOPLPUSH l{0} m{0};BF.ADD {1} x", i, key());
    if (i % 50 == 40) commands += ";SWAPDB 1 20;SELECT 1;FLUSHDB;SELECT 0";
  }
  return rdb_of(base) + aof_of(commands);
}

struct SplitFixture : FilesFixture {
  std::size_t partitions() const {
    const std::filesystem::directory_iterator all(options.work_dir);
    return static_cast<std::size_t>(std::distance(begin(all), end(all)));
  }
  // The files of a split that was given up are removed in the background. Call this in a task.
  void await_removals() {
    for (int i = 0; i < 10'000 && partitions() > 0; ++i) tasks.sleep(std::chrono::milliseconds(1));
  }
  // Compares with a replay as a whole. Returns how many partitions there were.
  std::size_t check_split(const std::string& bytes, bool is_given_up = false) {
    const std::string path = write("appendonly.aof", bytes);
    const std::string whole = read(path, [this] { CHECK(partitions() == 0); });
    REQUIRE_FALSE(seen.keys.empty());
    const testing::ShrunkLimit small(limits::replay_bytes, kSmallReplayBytes);
    std::size_t count = 0;
    const auto count_partitions = [&] {
      if (is_given_up) await_removals();
      count = partitions();
    };
    const bool is_same = read(path, count_partitions) == whole;
    CHECK(is_same);
    CHECK(world.run_until([this] { return partitions() == 0; }));
    return count;
  }
};

std::string many_keys() {
  std::string commands = "SET k0 v";
  for (int i = 1; i < 1000; ++i) commands += fmt::format(";SET k{} {}", i, std::string(300, 'v'));
  return commands;
}

TEST_CASE_FIXTURE(SplitFixture, "split: partitions give the keys of the whole file, and are removed") {
  CHECK(check_split(mixed_aof()) > 4);
  CHECK(seen.warnings.find("memory") == std::string::npos);
}

TEST_CASE_FIXTURE(SplitFixture, "split: an unfinished transaction is dropped from all partitions") {
  CHECK(check_split(aof_of(many_keys() + ";MULTI;FLUSHALL")) >= 4);
  CHECK(seen.keys.size() == 1000);
}

TEST_CASE_FIXTURE(SplitFixture, "split: one large value is no reason, and comes in parts") {
  const testing::ShrunkLimit small(limits::record_bytes, 1000);
  std::string commands = "SET a 1";
  for (int i = 0; i < 1000; ++i) commands += fmt::format(";HSET h {} {}", i, std::string(600, 'v'));
  CHECK(check_split(aof_of(commands)) == 0);
  CHECK(seen.order.size() == 501);
  CHECK(seen.warnings.empty());
}

TEST_CASE_FIXTURE(SplitFixture, "split: what cannot be split is replayed as a whole, with a warning") {
  CHECK(check_split(aof_of(many_keys() + ";EVAL \"redis.call('del', 'k1', 'k2', 'k3')\" 0")) == 0);
  CHECK_MENTIONS(seen.warnings, "it has scripts");
  CHECK(check_split(aof_of(many_keys() + ";RPUSH l 1 2 3;SORT l GET k* STORE m")) == 0);
  CHECK_MENTIONS(seen.warnings, "SORT with patterns");
  std::string chain = many_keys();
  for (int i = 1; i < 1000; ++i) chain += fmt::format(";COPY k{} k{}", i - 1, i);
  CHECK(check_split(aof_of(chain), /*is_given_up=*/true) == 0);
  CHECK_MENTIONS(seen.warnings, "tie many of them together");
}

}  // namespace
}  // namespace ringhold::transfer
