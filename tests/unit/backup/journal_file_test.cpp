#include "dataserver/backup/journal_file.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/unit/backup/memory_file.h"

namespace ringhold {
namespace {

constexpr BackupId kContinued{7, 1000};

struct TwoFrames {
  std::string first = encode_journal_frame(0, {encode_journal_head({BackupId{}, kContinued}), "one"});
  std::string bytes = first + encode_journal_frame(first.size(), {"two", std::string(1000, '3')});
};

// The first letter of each record, "other backup", or the error.
std::string journal_outcome(const std::string& bytes, const BackupId& backup = kContinued) {
  std::string letters;
  MemoryFile file(bytes);
  const Result<bool> continues = read_journal_segment(file, backup, [&letters](std::string_view record) {
    letters += record.front();
    return true;
  });
  if (!continues) return continues.error().message;
  return *continues ? letters : "other backup" + letters;
}

}  // namespace

TEST_CASE("journal: a segment continues only the backups that it names") {
  const TwoFrames segment;
  CHECK(journal_outcome(segment.bytes) == "ot3");
  CHECK(journal_outcome(segment.bytes, BackupId{}) == "ot3");
  CHECK(journal_outcome(segment.bytes, {7, 999}) == "other backup");
}

TEST_CASE("journal: a torn last frame is left out") {
  const TwoFrames segment;
  for (std::size_t size = 0; size < segment.bytes.size(); ++size) {
    const std::string expected = size < segment.first.size() ? "other backup" : "o";
    REQUIRE(journal_outcome(segment.bytes.substr(0, size)) == expected);
  }
  for (std::size_t at = segment.first.size(); at < segment.bytes.size(); ++at) {
    std::string torn = segment.bytes;
    torn[at] ^= 1;
    REQUIRE(journal_outcome(torn) == "o");
  }
}

TEST_CASE("journal: damage before the last frame is refused") {
  const TwoFrames segment;
  for (std::size_t at = 0; at < segment.first.size(); ++at) {
    std::string damaged = segment.bytes;
    damaged[at] ^= 1;
    REQUIRE(journal_outcome(damaged) == "it is damaged at byte 0");
  }
}

TEST_CASE("journal: a newer format and an invalid record are refused") {
  CHECK(journal_outcome(encode_journal_frame(0, {"\x02"})) == "it was written by a newer release");
  MemoryFile file(TwoFrames().bytes);
  CHECK_FALSE(read_journal_segment(file, kContinued, [](std::string_view /*record*/) { return false; }).ok());
}

}  // namespace ringhold
