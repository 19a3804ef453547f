// The files of a cache's journal, in the simulated world.
#include "dataserver/backup/journal.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cases/disk_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE("journal: a crash during the removal of obsolete segments leaves only the newest ones") {
  std::set<std::size_t> numbers_left;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Disked d(seed);
    std::optional<Journal> journal;
    d.sim.run_on(*d.loop, [&] {
      REQUIRE(journal.emplace(d.loop->world(), "dump.rh").open(nullptr, {}).ok());
      for (BackupHeader header : std::vector<BackupHeader>(3)) {
        journal->append("record");
        journal->on_backup_point(header);
      }
    });
    REQUIRE(d.outcome([&](DiskDone done) { journal->when_synced(std::move(done)); }) == "ok");
    const std::vector<std::string> before = d.files().names();

    d.sim.run_on(*d.loop, [&] { journal->on_backup_saved(); });
    std::uint64_t events = 0;
    d.sim.run_until([&] { return ++events > seed % 8; }, seconds(1));
    d.crash([&] { journal.reset(); });

    const std::vector<std::string> left = d.files().names();
    REQUIRE(std::ranges::ends_with(before, left));
    numbers_left.insert(left.size());
  }
  CHECK(numbers_left == std::set<std::size_t>{0, 1, 2, 3});
}

}  // namespace
}  // namespace ringhold::sim
