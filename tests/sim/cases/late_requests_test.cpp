// Requests that a busy shard returns as too late.
#include "dataserver/session/ended_series.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {

TEST_CASE("late requests: a pipeline is sent again in its order, unless a later command has taken effect") {
  RouterWorld w(seconds(2));
  const auto client = w.new_client();
  w.submit(*client, {"SET", "k", "first"}, 1);
  w.submit(*client, {"SET", "k", "second"}, 2);
  w.pass(milliseconds(10));
  REQUIRE(w.shard().commands.size() == 2);
  const auto answer = [&w](std::size_t which, ReplyStatus status) {
    w.on_shard([&](ScriptedPeer& shard) { shard.answer(shard.commands[which].request, "+OK\r\n", status); });
    w.pass(milliseconds(50));
  };
  answer(0, ReplyStatus::kTooLate);
  SUBCASE("both were late") {
    answer(1, ReplyStatus::kTooLate);
    REQUIRE(w.shard().commands.size() == 4);
    CHECK(w.shard().commands[2].last_argument == "first");
    CHECK(w.shard().commands[3].last_argument == "second");
    CHECK(w.replies.text.empty());
  }
  SUBCASE("the second was executed") {
    answer(1, ReplyStatus::kDone);
    CHECK(w.shard().commands.size() == 2);
    CHECK(w.replies.text[1].starts_with("-CLUSTERDOWN"));
    CHECK(w.replies.text[2] == "+OK\r\n");
  }
}

TEST_CASE("late requests: the rest of a series is sent back, until its sender must have noticed") {
  constexpr std::uint64_t kFar = 4 * limits::kUpstreamQueueRequestsMax;
  EndedSeries ended;
  CHECK(ended.check({7, 1, 10}, /*ends_series=*/true) == ReplyStatus::kLateEndsSeries);
  CHECK(ended.check({7, 1, 11}, false) == ReplyStatus::kSeriesEnded);
  CHECK_FALSE(ended.check({7, 1, 9}, false));
  CHECK_FALSE(ended.check({8, 1, 12}, false));
  CHECK_FALSE(ended.check({7, 2, 13}, false));
  // An earlier command has waited for the log in vain.
  CHECK(ended.check({7, 1, 5}, true) == ReplyStatus::kLateEndsSeries);
  CHECK(ended.check({7, 1, 9}, false) == ReplyStatus::kSeriesEnded);
  for (std::uint64_t number = 14; number < kFar; number += limits::kUpstreamQueueRequestsMax)
    CHECK(ended.check({7, 1, number}, false) == ReplyStatus::kSeriesEnded);
  CHECK_FALSE(ended.check({8, 1, 2 * kFar}, false));
  CHECK(ended.empty());
}

TEST_CASE("late requests: a deadline is postponed while the shard says that it is busy, and no longer") {
  RouterWorld w(seconds(2));
  const auto client = w.new_client();
  w.submit(*client, {"SET", "k", "v"}, 1);
  for (int i = 0; i < 100; ++i) {
    w.on_shard([](ScriptedPeer& shard) {
      write_message(shard.stream->output(), BusyMessage{});
      shard.stream->flush();
    });
    w.pass(milliseconds(100));
  }
  CHECK(w.replies.text.empty());
  w.pass(limits::kBusyRemembered + limits::kTransferPatience);
  CHECK(w.replies.text[1].starts_with("-UNCERTAIN"));
}

TEST_CASE("late requests: slow replies to later requests do not keep a request waiting") {
  RouterWorld w(seconds(2));
  const auto client = w.new_client();
  const auto other = w.new_client();
  w.submit(*client, {"SET", "k", "v"}, 0);
  for (std::size_t i = 1; i <= 4; ++i) {
    w.submit(*other, {"GET", "other"}, i);
    w.pass(milliseconds(1100));
    REQUIRE(w.shard().commands.size() == i + 1);
    w.on_shard([&](ScriptedPeer& shard) { shard.answer(shard.commands[i].request, "$-1\r\n"); });
    w.pass(milliseconds(10));
    CHECK(w.replies.text.contains(0) == (i == 4));
  }
}

TEST_CASE("late requests: a reply is slow only in proportion to the deadline") {
  constexpr std::size_t kCommands = 4 * limits::kSendWindowMin;
  const auto sent_after_slow_reply = [](seconds deadline) {
    RouterWorld w(deadline);
    const auto client = w.new_client();
    w.submit(*client, {"SET", "k", "v"}, 1);
    w.pass(milliseconds(500));
    w.on_shard([](ScriptedPeer& shard) {
      write_message(shard.stream->output(), BusyMessage{});
      shard.answer(shard.commands[0].request, "+OK\r\n", ReplyStatus::kDone);
    });
    w.pass(milliseconds(10));
    for (std::size_t i = 0; i < kCommands; ++i) w.submit(*client, {"SET", "k", "v"}, 2 + i);
    w.pass(milliseconds(10));
    return w.shard().commands.size() - 1;
  };
  CHECK(sent_after_slow_reply(seconds(2)) == limits::kSendWindowMin);
  CHECK(sent_after_slow_reply(seconds(10)) == kCommands);
}

}  // namespace ringhold::sim
