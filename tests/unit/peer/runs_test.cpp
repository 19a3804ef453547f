// The frames Run and Replies.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "cluster/peer/command_reader.h"
#include "cluster/peer/reply_frames.h"

namespace ringhold {
namespace {

// GET 0, GET 1 and so on, from number 7 and sequence 100.
std::string run_of(std::size_t count, std::string_view rest = {}) {
  ByteBuffer out;
  write_message(out, CommandMessage{.request = 7, .session = 5, .sequence = 100, .database = {3}});
  OpenFrame frame(out, 0);
  for (std::size_t i = 0; i < count; ++i)
    encode_arguments(out, std::vector<std::string_view>{"GET", std::to_string(i)});
  out.append(rest);
  frame.grow(out, static_cast<std::uint8_t>(PeerMessage::kRun));
  return std::string(out.view());
}

}  // namespace

TEST_CASE("runs: the reader may pause after any command, while the input moves") {
  constexpr std::size_t kCommands = 40;
  for (std::size_t pause = 1; pause <= kCommands; ++pause) {
    std::string input = run_of(kCommands) + run_of(kCommands);
    std::size_t at = 0;
    CommandReader reader;
    for (std::size_t i = 0; i < 2 * kCommands; ++i) {
      if (i % pause == 0) {
        reader.forget();
        input = input.substr(std::exchange(at, 0));
      }
      if (reader.window().empty()) reader.read(std::string_view(input).substr(at));
      REQUIRE(!reader.window().empty());
      const PeerCommand& command = reader.window().front();
      CHECK(command.message.request == 7 + i % kCommands);
      CHECK(command.message.sequence == 100 + i % kCommands);
      CHECK(command.message.database.number == 3);
      CHECK(command.args.back() == std::to_string(i % kCommands));
      at += command.bytes;
      reader.pop();
    }
    CHECK(at == input.size());
  }
}

TEST_CASE("runs: an incomplete run yields nothing, and a malformed one is not read into the next frame") {
  const std::string whole = run_of(3);
  CommandReader reader;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    reader.read(std::string_view(whole).substr(0, size));
    CHECK(reader.window().empty());
  }
  const std::string input = run_of(1, "\1\4") + whole;
  reader.read(input);
  REQUIRE(reader.window().size() == 1);
  const std::size_t bytes = reader.window().front().bytes;
  reader.pop();
  reader.read(std::string_view(input).substr(bytes));
  CHECK(reader.window().empty());
  CHECK(reader.is_in_run());
}

TEST_CASE("runs: replies share a frame only with the one before, while that is unsent") {
  using namespace std::string_literals;
  const std::string second = "\10\0\0\0\1\46\2\1\0\0\0b"s;
  ByteBuffer out;
  ReplyFrames frames(out);
  frames.write({1, ReplyStatus::kDone, "a"});
  frames.write({2, ReplyStatus::kDone, "b"});
  CHECK(out.view() == "\5\0\0\0\1\10\1\0a\5\0\0\0\1\10\2\0b"s);
  out.clear();
  frames.allow_sharing();
  frames.write({1, ReplyStatus::kDone, "a"});
  SUBCASE("the next number") {
    frames.write({2, ReplyStatus::kDone, "b"});
    CHECK(out.view() == "\15\0\0\0\1\46\1\1\0\0\0a\1\0\0\0b"s);
    RepliesMessage read;
    REQUIRE(read_message(out.view().substr(kFrameHeaderBytes), read));
    CHECK(read.replies == std::vector<std::string_view>{"a", "b"});
    CHECK(!read_message(out.view().substr(kFrameHeaderBytes, 10), read));
    return;
  }
  SUBCASE("another number") {
    frames.write({3, ReplyStatus::kDone, "c"});
  }
  SUBCASE("another frame") {
    write_message(out, BusyMessage{});
  }
  SUBCASE("as many other bytes have taken its place") {
    const std::size_t size = out.size();
    out.consume(size);
    out.append(std::string(size, 'x'));
  }
  frames.write({2, ReplyStatus::kDone, "b"});
  CHECK(out.view().ends_with(second));
}

}  // namespace ringhold
