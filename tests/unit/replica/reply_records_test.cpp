#include "dataserver/replica/reply_records.h"
#include "common/base/old_levels.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

using Verdict = ReplyRecords::Verdict;
constexpr UnixMs kNow = 1'000'000;

Stamp stamp(std::uint64_t sequence, std::uint64_t acknowledged_below = 1, UnixMs deadline = kNow + 2000) {
  return {7, sequence, acknowledged_below, deadline};
}

TEST_CASE("reply records: a write is new once, and then has its reply") {
  ReplyRecords records;
  REQUIRE(records.look_up(stamp(1), kNow).verdict == Verdict::kNew);
  records.record(stamp(1), ":5\r\n");
  const auto again = records.look_up(stamp(1), kNow + 100);
  CHECK(again.verdict == Verdict::kRepeated);
  CHECK(again.reply == ":5\r\n");
  CHECK(records.look_up({8, 1, 1, kNow + 2000}, kNow).verdict == Verdict::kNew);  // somebody else's first
}

TEST_CASE("reply records: writes may come in any order") {
  ReplyRecords records;
  for (const std::uint64_t sequence : {3, 1, 2}) {
    REQUIRE(records.look_up(stamp(sequence), kNow).verdict == Verdict::kNew);
    records.record(stamp(sequence), std::to_string(sequence));
  }
  CHECK(records.look_up(stamp(3), kNow).reply == "3");
  CHECK(records.size() == 3);
}

TEST_CASE("reply records: what is acknowledged goes, and is never executed again") {
  ReplyRecords records;
  for (std::uint64_t sequence = 1; sequence <= 10; ++sequence) records.record(stamp(sequence), "x");
  CHECK(records.look_up(stamp(11, 11), kNow).verdict == Verdict::kNew);
  CHECK(records.size() == 0);
  CHECK(records.look_up(stamp(10, 1), kNow).verdict == Verdict::kTooLate);
}

TEST_CASE("reply records: after its deadline a write is refused, unless it was executed before") {
  ReplyRecords records;
  CHECK(records.look_up(stamp(1, 1, kNow - 1), kNow).verdict == Verdict::kTooLate);
  CHECK(records.look_up(stamp(1, 1, kNow), kNow).verdict == Verdict::kNew);
  records.record(stamp(1, 1, kNow), "x");
  CHECK(records.look_up(stamp(1, 1, kNow), kNow + 500).verdict == Verdict::kRepeated);
}

TEST_CASE("reply records: of a very large reply only that there was one is kept") {
  ReplyRecords records;
  REQUIRE(records.look_up(stamp(1), kNow).verdict == Verdict::kNew);
  std::string reply;
  reply.resize(20'000'000, 'x');
  records.record(stamp(1), reply);
  CHECK(records.bytes() < 1000);
  CHECK(records.has(stamp(1)));
  CHECK_FALSE(records.has(stamp(2)));
  CHECK(records.look_up(stamp(1), kNow).verdict == Verdict::kTooLate);
}

TEST_CASE("reply records: they go when their time is over, and only then") {
  ReplyRecords records;
  records.look_up(stamp(1), kNow);
  records.record(stamp(1), "x");
  records.advance(kNow + 1500);
  CHECK(records.size() == 1);
  CHECK(records.look_up(stamp(1), kNow + 1500).verdict == Verdict::kRepeated);
  records.advance(kNow + 5000);
  CHECK(records.size() == 0);
  CHECK(records.bytes() == 0);
  // Whoever is that late is refused by its deadline.
  CHECK(records.look_up(stamp(1), kNow + 5000).verdict == Verdict::kTooLate);
}

TEST_CASE("reply records: numbers that were left out cost nothing") {
  ReplyRecords records;
  for (const std::uint64_t sequence : {1ULL, 1ULL << 40, 1ULL << 60, 1ULL << 50}) {
    REQUIRE(records.look_up(stamp(sequence), kNow).verdict == Verdict::kNew);
    records.record(stamp(sequence), std::to_string(sequence));
  }
  CHECK(records.bytes() < 1100);  // a session and its records
  CHECK(records.look_up(stamp(1ULL << 50), kNow).reply == std::to_string(1ULL << 50));
  CHECK(records.look_up(stamp((1ULL << 50) + 1), kNow).verdict == Verdict::kNew);
}

TEST_CASE("reply records: a snapshot holds them") {
  ReplyRecords records;
  for (const std::uint64_t sequence : {2, 5}) {
    records.look_up(stamp(sequence), kNow);
    records.record(stamp(sequence), std::to_string(sequence));
  }
  ByteBuffer bytes;
  WireWriter writer(bytes);
  records.write(writer);
  ReplyRecords copy;
  WireReader reader(bytes.view());
  REQUIRE(copy.read(reader));
  CHECK(reader.done());
  CHECK(copy.size() == 2);
  CHECK(copy.bytes() == records.bytes());
  CHECK(copy.look_up(stamp(5), kNow).reply == "5");
  CHECK(copy.look_up(stamp(3), kNow).verdict == Verdict::kNew);
  for (std::size_t n = 0; n < bytes.size(); ++n) {
    WireReader cut(bytes.view().substr(0, n));
    CHECK_FALSE((copy.read(cut) && cut.done()));
  }
}

std::string written(const ReplyRecords& records) {
  ByteBuffer bytes;
  WireWriter writer(bytes);
  records.write(writer);
  return std::string(bytes.view());
}

// 40 sessions of a kind with one reply each, where about 11 fit.
struct FullRecords {
  void fill(ReleaseLevel level, SessionKind kind) {
    records.set_level(level);
    for (std::uint64_t session = 101; session <= 140; ++session) {
      records.set_kind(session, kind);
      keep({session, 1, 1, kNow + static_cast<UnixMs>(session)});
    }
  }
  bool keep(const Stamp& stamp) {
    records.look_up(stamp, kNow);
    records.record(stamp, std::string(10'000, 'x'));
    return records.look_up(stamp, kNow).verdict == Verdict::kRepeated;
  }
  Verdict retry(std::uint64_t session) { return records.look_up({session, 1, 1, kNow}, kNow).verdict; }

  const MemoryLimits memory_limits{.reply_records_bytes_max = 100'000};
  testing::ShrunkLimit command{limits::ordinary_command_bytes_max, 10'000};
  ReplyRecords records{memory_limits};
};

TEST_CASE_FIXTURE(FullRecords, "reply records: other kinds of sessions do not take the room of proxies") {
  for (const SessionKind kind : {SessionKind::kClient, SessionKind::kWakeup}) {
    for (const ReleaseLevel level : {ReleaseLevel{kLevelOfSessionKinds - 1}, kLevelOfSessionKinds}) {
      records.clear();
      fill(level, kind);
      ReplyRecords restored(memory_limits);
      const std::string snapshot = written(records);
      WireReader in(snapshot);
      REQUIRE(restored.read(in));
      restored.set_level(level);
      records = std::move(restored);
      CHECK(keep(stamp(1)) == (level == kLevelOfSessionKinds));
    }
  }
}

TEST_CASE_FIXTURE(FullRecords, "reply records: a replica with less memory keeps what its leader admitted") {
  fill(kOwnLevel, SessionKind::kClient);
  for (std::uint64_t session = 101; session <= 140; ++session) CHECK(retry(session) == Verdict::kRepeated);
}

TEST_CASE_FIXTURE(FullRecords,
                  "reply records: the oldest replies of wake-ups give way, but are not repeated") {
  fill(kOwnLevel, SessionKind::kWakeup);
  CHECK(records.bytes() < 160'000);
  CHECK(retry(101) == Verdict::kTooLate);
  for (std::uint64_t session = 133; session <= 140; ++session) CHECK(retry(session) == Verdict::kRepeated);
}

TEST_CASE_FIXTURE(FullRecords, "reply records: a savepoint takes back every kind of change") {
  keep(stamp(1));
  keep(stamp(3));
  const std::string before = written(records);
  const std::size_t bytes = records.bytes();
  records.set_savepoint();
  fill(kOwnLevel, SessionKind::kWakeup);
  keep(stamp(2));
  records.set_kind(7, SessionKind::kClient);
  keep(stamp(4, 2));
  records.advance(kNow + 5000);
  REQUIRE(records.size() == 0);
  records.roll_back();
  CHECK((written(records) == before));
  CHECK(records.room_bytes(SessionKind::kProxy) == bytes);
  CHECK(records.bytes() == bytes);
}

}  // namespace
}  // namespace ringhold
