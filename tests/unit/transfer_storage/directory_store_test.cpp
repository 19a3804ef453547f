#include "transfer/storage/directory_store.h"

#include <filesystem>

#include "tests/sim/world/sim_world.h"
#include "tests/unit/transfer_storage/store_fixture.h"
#include "transfer/storage/open_store.h"

namespace ringhold::test {
namespace {

using doctest::Contains;

struct InDirectory : TasksOnLoop {
  std::string root = dir.path("new/archive");
  std::unique_ptr<transfer::ObjectStore> store = transfer::make_directory_store(tasks, root);
};

// A process that runs one task on a store.
struct SimulatedArchiver {
  explicit SimulatedArchiver(std::uint64_t seed) : world(seed) {}

  // False if it has crashed.
  bool run(const std::function<void(transfer::ObjectStore&)>& body) {
    sim::SimLoop& loop = process.add_loop("main");
    world.run_on(loop, [&] {
      tasks = std::make_unique<transfer::Tasks>(loop.world());
      store = transfer::make_directory_store(*tasks, "/backups/a");
      task = tasks->spawn([&] { body(*store); });
    });
    REQUIRE(world.run_until([&] { return !task || task->has_ended(); }, std::chrono::seconds(10)));
    const bool has_ended = task != nullptr;
    if (has_ended) crash();
    return has_ended;
  }
  void crash() {
    process.crash(sim::CrashMode::kReset, [this] {
      task.reset();
      store.reset();
      tasks.reset();
    });
  }

  sim::SimWorld world;
  sim::SimProcess& process = world.add_process({"archiver", "10.0.0.1"});
  std::unique_ptr<transfer::Tasks> tasks;
  std::unique_ptr<transfer::ObjectStore> store;
  std::unique_ptr<transfer::Task> task;
};

TEST_CASE_FIXTURE(InDirectory, "directory store: the contract") {
  in_task([&] { check_store_contract(*store); });
}

TEST_CASE("directory store: the contract, in the simulator") {
  CHECK(SimulatedArchiver(1).run(check_store_contract));
}

TEST_CASE("directory store: after a crash an object is old or new, and new if put() has returned") {
  const std::string newer = pattern(5000);
  int crashes = 0;
  for (std::uint64_t seed = 0; seed < 150; ++seed) {
    SimulatedArchiver archiver(seed);
    sim::SimFiles& files = archiver.process.files();
    archiver.run([](auto& store) { CHECK(error_of(store.put("data/a", "old")) == "ok"); });
    files.set_crash_point({files.changes_asked() + seed % 6, static_cast<sim::CrashPoint::When>(seed / 6 % 3),
                           [&] { archiver.crash(); }});
    const bool has_returned =
        archiver.run([&](auto& store) { CHECK(error_of(store.put("data/a", newer)) == "ok"); });
    crashes += has_returned ? 0 : 1;
    archiver.run([&](auto& store) {
      const std::string found = object_in(store, "data/a");
      CHECK((found == newer || (found == "old" && !has_returned)));
      CHECK(names_in(store, "data") == Names{"a"});
      CHECK(error_of(store.remove_folder("data")) == "ok");
    });
    CHECK(files.names() == Names{});
  }
  CHECK(crashes > 50);
  CHECK(crashes < 150);
}

TEST_CASE("directory store: a full disk or a failed sync leaves the old object, and nothing else") {
  SimulatedArchiver archiver(1);
  sim::SimFiles& files = archiver.process.files();
  archiver.run([](auto& store) { CHECK(error_of(store.put("a", "old")) == "ok"); });
  SUBCASE("full") {
    files.set_room(100);
  }
  SUBCASE("sync") {
    files.faults().fail_next_sync = true;
  }
  archiver.run([&](auto& store) {
    CHECK(error_of(store.put("a", pattern(5000))) ==
          Contains("check that /backups/a is writable and has free space"));
    CHECK(object_in(store, "a") == "old");
    CHECK(files.names() == Names{"/backups/a/a"});
  });
}

TEST_CASE_FIXTURE(InDirectory, "directory store: what cannot be read is not reported as missing") {
  namespace fs = std::filesystem;
  const char* expected = "";
  fs::create_directories(dir.path("new"));
  SUBCASE("a file for the archive") {
    dir.write("new/archive", "x");
    expected = "is a file, but an archive is a directory";
  }
  SUBCASE("a file for a folder") {
    fs::create_directories(root);
    dir.write("new/archive/data", "x");
    expected = "a directory";
  }
  SUBCASE("a link to a disk that is not there") {
    fs::remove(dir.path("new"));
    fs::create_symlink(dir.path("unmounted"), dir.path("new"));
    expected = "new is a symbolic link whose target does not exist";
  }
  SUBCASE("a loop of links") {
    fs::create_symlink(root, root);
    expected = "Too many levels";
  }
  SUBCASE("it disappears") {
    in_task([&] { CHECK(error_of(store->put("data/a", "x")) == "ok"); });
    fs::rename(root, dir.path("elsewhere"));
    expected = "has disappeared";
  }
  in_task([&] {
    CHECK(error_of(store->get("data/a")) == Contains(expected));
    CHECK(error_of(store->list("data")) == Contains(expected));
    CHECK(error_of(store->put("data/a", "x")) == Contains(expected));
    CHECK(error_of(store->remove("data/a")) == Contains(expected));
    CHECK(error_of(store->remove_folder("data")) == Contains(expected));
  });
}

// As after an unmount, which leaves an empty directory.
TEST_CASE_FIXTURE(InDirectory, "directory store: another file system in the archive's place is refused") {
  std::string other = "/dev/shm/ringhold-test-XXXXXX";
  REQUIRE(::mkdtemp(other.data()) != nullptr);
  std::filesystem::create_directories(dir.path("new"));
  std::filesystem::create_symlink(other, root);
  in_task([&] { CHECK(error_of(store->put("a", "x")) == "ok"); });
  std::filesystem::remove(root);
  std::filesystem::create_directory(root);
  const bool differs = world.disk.inspect_path(root)->device != world.disk.inspect_path(other)->device;
  std::filesystem::remove_all(other);
  if (!differs) {
    MESSAGE("not tested: the temporary directory is on the file system of /dev/shm");
    return;
  }
  in_task([&] {
    CHECK(error_of(store->get("a")) == Contains("another file system"));
    CHECK(error_of(store->put("b", "x")) == Contains("another file system"));
  });
  CHECK(std::filesystem::is_empty(root));
}

TEST_CASE_FIXTURE(InDirectory, "directory store: a file above the limit is refused") {
  std::filesystem::create_directories(root);
  dir.write("new/archive/a", "");
  std::filesystem::resize_file(root + "/a", limits::kObjectBytesMax);
  in_task([&] { CHECK(object_in(*store, "a").size() == limits::kObjectBytesMax); });
  std::filesystem::resize_file(root + "/a", limits::kObjectBytesMax + 1);
  in_task([&] { CHECK(error_of(store->get("a")) == Contains("is larger than")); });
}

TEST_CASE_FIXTURE(InDirectory, "open_store: directories, and names that only look like one") {
  const auto location = [&](const std::string& name) {
    return (*transfer::open_store(tasks, name, {}))->location();
  };
  CHECK(location(dir.path("new//./x/../archive/")) == root);
  CHECK(location("./a/.") == (std::filesystem::current_path() / "a").string());
  CHECK(location("/") == "/");
  CHECK_FALSE(std::filesystem::exists(root));
  CHECK(error_of(transfer::open_store(tasks, "", {})) == Contains("is empty"));
  for (const char* name : {"s3:/bucket", "s3:bucket", "gs://bucket", "https://host/bucket"}) {
    CHECK(error_of(transfer::open_store(tasks, name, {})) == Contains("neither a directory nor"));
  }
}

}  // namespace
}  // namespace ringhold::test
