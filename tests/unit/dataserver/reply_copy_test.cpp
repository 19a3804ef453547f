#include "dataserver/migration/reply_copy.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/unit/dataserver/hand_over_fixture.h"

namespace ringhold::hand_over {
namespace {

struct RepliesOnTheirWay : Hand {
  RepliesOnTheirWay() {
    target.set_level(kOwnLevel);
    replies.set_level(kOwnLevel);
    while (!slots[moving]) ++moving;
    while (slots[staying]) ++staying;
    REQUIRE(open());
  }
  static Stamp stamp(std::uint64_t session, std::uint64_t sequence, std::uint64_t acknowledged_below = 1) {
    return {session, sequence, acknowledged_below, kNow + 9000};
  }
  void execute(const Stamp& stamp, const std::string& reply, std::uint16_t unit) {
    kept.look_up(stamp, kNow);
    kept.record(stamp, reply);
    if (reply.size() > limits::kSmallReplyBytes) kept.set_unit(stamp, unit);
  }
  std::size_t send_replies(ReplyCopy& copy, Arrival::Step step, std::size_t bytes_max) {
    const std::string piece = copy.next(bytes_max);
    REQUIRE(take({.step = step, .log_time = kNow, .replies = piece}));
    return piece.size();
  }
  ReplyRecords::Answer retry(const Stamp& stamp) { return replies.look_up(stamp, kNow); }

  ReplyRecords kept;
  std::uint16_t moving = 0;
  std::uint16_t staying = 0;
  const std::string large = std::string(10'000, 'x');
};

TEST_CASE_FIXTURE(RepliesOnTheirWay, "reply copy: only what has changed last goes behind the fence") {
  for (std::uint64_t i = 1; i <= 100; ++i) execute(stamp(i % 7 + 1, i), large, moving);
  ReplyCopy copy(kept, slots, kOwnLevel);
  for (std::uint64_t i = 101; !copy.is_done(); ++i) {
    REQUIRE(i < 200);
    CHECK(send_replies(copy, Arrival::Step::kKeys, 30'000) < 45'000);
    if (i < 120) execute(stamp(i % 7 + 1, i), large, moving);
  }
  CHECK(replies.size() == 0);  // they count from the last step on

  // The target's next leader may have them from a snapshot.
  ByteBuffer snapshot;
  WireWriter writer(snapshot);
  moves.write(writer, kNow);
  moves.reset(topology, to().id);
  WireReader reader(snapshot.view());
  REQUIRE((moves.read(reader, kNow) && reader.done()));

  execute(stamp(9, 1), ":1\r\n", moving);
  execute(stamp(9, 2, 2), ":2\r\n", moving);
  copy.on_fence();
  execute(stamp(10, 1), large, moving);
  CHECK(copy.bytes_left() < 100);
  CHECK(send_replies(copy, Arrival::Step::kEnd, 30'000) < 100);
  CHECK(copy.is_done());
  for (std::uint64_t i = 1; i < 120; ++i) CHECK((retry(stamp(i % 7 + 1, i)).reply == large));
  CHECK(retry(stamp(9, 1)).verdict == ReplyRecords::Verdict::kTooLate);
  CHECK(retry(stamp(9, 2)).reply == ":2\r\n");
}

TEST_CASE_FIXTURE(RepliesOnTheirWay, "reply copy: a large reply goes with its own slot") {
  execute(stamp(1, 1), large, staying);
  ReplyCopy copy(kept, slots, kOwnLevel);
  CHECK(send_replies(copy, Arrival::Step::kEnd, SIZE_MAX) < 100);
  CHECK(retry(stamp(1, 1)).verdict == ReplyRecords::Verdict::kTooLate);
  ++attempt.count;
  slots.reset().set(staying);
  slots.set(moving);
  REQUIRE(open());
  ReplyCopy later(kept, slots, kOwnLevel);
  send_replies(later, Arrival::Step::kEnd, SIZE_MAX);
  CHECK((retry(stamp(1, 1)).reply == large));
}

TEST_CASE_FIXTURE(RepliesOnTheirWay, "reply copy: a write that is not committed is not known as executed") {
  execute(stamp(1, 1), ":1\r\n", moving);
  kept.set_ahead_from(kept.changes());
  execute(stamp(1, 2), ":2\r\n", staying);
  ReplyCopy copy(kept, slots, kOwnLevel);
  send_replies(copy, Arrival::Step::kEnd, SIZE_MAX);
  CHECK(retry(stamp(1, 1)).reply == ":1\r\n");
  CHECK(retry(stamp(1, 2)).verdict == ReplyRecords::Verdict::kNew);
}

}  // namespace
}  // namespace ringhold::hand_over
