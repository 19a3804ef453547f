#include "transfer/redis/spool.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "tests/unit/net/test_world.h"
#include "tests/unit/shrunk_limit.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

struct SpoolFixture {
  SpoolFixture() { std::filesystem::create_directory(space.directory); }

  void run(const std::function<void()>& body) {
    const auto task = tasks.spawn(body);
    REQUIRE(world.run_until([&task] { return task->has_ended(); }, std::chrono::seconds(60)));
  }
  bool has_files() const { return !std::filesystem::is_empty(space.directory); }

  testing::ShrunkLimit file_bytes{limits::spool_file_bytes, 100};
  testing::ShrunkLimit memory_bytes{limits::spool_memory_bytes, 250};
  test::TempDir dir;
  test::TestWorld world;
  Tasks tasks{world.world};
  SpoolSpace space{tasks, dir.path("work")};
};

}  // namespace

TEST_CASE_FIXTURE(SpoolFixture, "a spool overflows into files, and removes those that were read") {
  run([this] {
    Spool spool(space, 10'000);
    std::string written;
    for (int number = 0; number < 400; ++number) {
      written += std::to_string(number);
      CHECK(spool.append(std::to_string(number)).ok());
      CHECK(space.memory_bytes < 360);
    }
    CHECK(has_files());
    std::string read;
    for (std::size_t reads = 0; reads < 100 && read.size() < written.size(); ++reads) {
      read += spool.read(read.size())->substr(0, 70);
      spool.release(read.size());
    }
    CHECK(read == written);
    CHECK(space.memory_bytes == 0);
  });
  CHECK(world.run_until([this] { return !has_files(); }, std::chrono::seconds(10)));
}

TEST_CASE_FIXTURE(SpoolFixture, "a spool refuses bytes beyond its bound, until some are released") {
  run([this] {
    Spool spool(space, 150);
    CHECK(spool.append(std::string(100, 'a')).ok());
    CHECK(!spool.append(std::string(51, 'b')).ok());
    spool.release(100);
    CHECK(spool.append(std::string(51, 'b')).ok());
  });
}

TEST_CASE_FIXTURE(SpoolFixture, "a spool that cannot write names --work-dir, and keeps what it has") {
  std::filesystem::remove(space.directory);
  run([this] {
    Spool spool(space, 10'000);
    const Result<void> kept = spool.append(std::string(300, 'a'));
    CHECK((!kept.ok() && kept.error().message.find("--work-dir") != std::string::npos));
    CHECK(spool.read(0)->size() == 300);
  });
}

}  // namespace ringhold::transfer
