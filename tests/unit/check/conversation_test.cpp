// The check that each command of a connection is answered.
#include "tests/sim/check/conversation.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace ringhold::sim {
namespace {

constexpr auto kTooLongSilence = Conversation::kSilenceMax + std::chrono::seconds(1);

// Byte by byte.
void send_words(Conversation& conversation, const std::vector<std::string>& words) {
  std::string request = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) request += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  for (const char byte : request) conversation.on_request_bytes({&byte, 1});
}

TEST_CASE("a conversation fails if its last command has no reply") {
  Conversation conversation;
  send_words(conversation, {"MGET", "a", std::string(100, '\n')});
  send_words(conversation, {"PUBLISH", "news", ""});
  conversation.on_reply_bytes("*2\r\n$-1\r\n$4\r\n:1\r\n\r\n");
  CHECK(conversation.pass(Conversation::kSilenceMax).empty());
  SUBCASE("without the reply") {
    CHECK(conversation.pass(std::chrono::seconds(1)).find("publish") != std::string::npos);
  }
  SUBCASE("an invalidation is no reply") {
    conversation.on_reply_bytes(">2\r\n$10\r\ninvalidate\r\n_\r\n");
    CHECK(!conversation.pass(std::chrono::seconds(1)).empty());
  }
  SUBCASE("with the reply") {
    conversation.on_reply_bytes(":0\r\n");
    CHECK(conversation.pass(kTooLongSilence).empty());
  }
}

TEST_CASE("a blocking command gets the time that it has asked for") {
  Conversation conversation;
  SUBCASE("a timeout") {
    send_words(conversation, {"BRPOP", "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "1.5"});
    CHECK(conversation.pass(kTooLongSilence).empty());
    CHECK(!conversation.pass(std::chrono::seconds(1)).empty());
  }
  SUBCASE("no timeout") {
    send_words(conversation, {"XREAD", "BLOCK", "0", "STREAMS", "a", "$"});
    CHECK(conversation.pass(std::chrono::hours(1)).empty());
  }
}

TEST_CASE("a subscription needs a confirmation for each channel, and messages are none") {
  Conversation conversation;
  send_words(conversation, {"SUBSCRIBE", "a", "b"});
  conversation.on_reply_bytes(
      "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n*3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n");
  CHECK(!conversation.pass(kTooLongSilence).empty());
  conversation.on_reply_bytes("*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n");
  CHECK(conversation.pass(kTooLongSilence).empty());
}

}  // namespace
}  // namespace ringhold::sim
