// On a slow disk, several writes of the log are in flight.
#include <algorithm>
#include <string>

#include "cluster/raft_io/log_recovery.h"
#include "tests/unit/raft_io/store_fixture.h"

namespace ringhold::raft_io {
namespace {

struct Loaded : Machine {
  explicit Loaded(microseconds disk_time, std::size_t writes_max = limits::kLogWritesMax)
      : Machine(1), slow_disk(disk_time) {
    options.segment_bytes = 4 * limits::kMiB;
    options.writes_max = writes_max;
    REQUIRE(open() == "");
    persist({}, 0, raft::Vote{{1}, {}});
    REQUIRE(wait_persisted());
    settle();
  }
  // Adds an entry every 500 microseconds, and returns the most disk operations that were in flight.
  std::size_t load(int entries) {
    std::size_t most = 0;
    for (int i = 0; i < entries; ++i) {
      persist({entry_of(++last, 1, "entry")});
      sim.run_for(microseconds(500));
      most = std::max(most, files().operations());
    }
    REQUIRE(wait_persisted());
    return most;
  }
  Result<RecoveredLog> recover() {
    identity.has_log = true;
    const auto vote = VoteFile(disk(), kDirectory).read();
    return LogRecovery(disk(), kDirectory, identity, {}, [](const raft::Entry&) {}).run(*vote);
  }

  SlowDisk slow_disk;
  std::uint64_t last = 0;
};

TEST_CASE("overlapping writes: only on a slow disk, and up to the limit") {
  for (const std::size_t writes_max : {1U, 2U, 3U}) {
    Loaded slow(sim::kCloudDiskTimeMin, writes_max);
    slow.load(400);
    CHECK(slow.load(200) == writes_max);
    CHECK((slow.store->padding_bytes() > 0) == (writes_max > 1));
    CHECK(slow.read(1).size() == slow.last);
  }
  Loaded fast(sim::kLocalDiskTimeMin);
  CHECK(fast.load(600) == 1);
  CHECK(fast.store->padding_bytes() == 0);
}

TEST_CASE("overlapping writes: none for a client that waits for each write, or while space is scarce") {
  Loaded lone(sim::kCloudDiskTimeMin);
  for (int i = 0; i < 100; ++i) lone.load(1);
  CHECK(lone.store->padding_bytes() == 0);
  lone.store->allow_overlap(false);
  CHECK(lone.load(400) == 1);
  CHECK(lone.store->padding_bytes() == 0);
}

TEST_CASE("overlapping writes: a start repeats those that no sector calls synced, and no others") {
  Loaded m(sim::kCloudDiskTimeMin);
  m.load(600);
  m.crash_now();
  const Result<RecoveredLog> found = m.recover();
  REQUIRE(found.ok());
  CHECK(found->log.last_index().value == m.last);
  CHECK(found->end.last.index.value + found->carried_entries.size() == m.last);
  CHECK(found->carried_entries.size() > 1);
  CHECK(found->carried_entries.size() < 30);
  REQUIRE(m.open() == "");
  CHECK(m.read(1).size() == m.last);
}

TEST_CASE("overlapping writes: after a pause, zeros in the place of any entry are damage") {
  Loaded m(sim::kCloudDiskTimeMin);
  m.load(600);
  m.sim.run_for(microseconds(100'000));
  m.crash_now();
  const std::string name = m.segments().back();
  const std::string bytes = m.content(m.path(name));
  std::size_t end = bytes.size();
  for (int round = 0; round < 8; ++round) {
    const std::size_t sector = bytes.rfind("entry", end) / kSectorBytes * kSectorBytes;
    m.write_file(name, std::string(bytes).replace(sector, kSectorBytes, kSectorBytes, '\0'));
    const Result<RecoveredLog> found = m.recover();
    REQUIRE(!found.ok());
    CHECK(found.error().message.contains("zeros instead of data"));
    end = sector - 1;
  }
}

}  // namespace
}  // namespace ringhold::raft_io
