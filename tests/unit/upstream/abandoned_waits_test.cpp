#include "cluster/upstream/abandoned_waits.h"

#include <doctest/doctest.h>

#include "common/command/put_back_script.h"
#include "common/resp/reply_parser.h"

namespace ringhold {
namespace {

using Words = std::vector<std::string>;

// Of a script, the words after its text. The session is 7.
Words put_back(const Words& command, std::string_view reply) {
  const std::vector<std::string_view> args(command.begin(), command.end());
  Words words = command_to_put_back(args, *decode_reply(reply), 7);
  if (words.size() > kPutBackTextAt && words[kPutBackTextAt] == kPutBackScript)
    words.erase(words.begin(), words.begin() + kPutBackKeyCountAt);
  return words;
}

TEST_CASE("put back: elements return to the end of the list from which they were taken") {
  CHECK(put_back({"BLPOP", "k", "0"}, "*2\r\n$1\r\nk\r\n$1\r\na\r\n") ==
        Words{"1", "k", "7", "LEFT", "1", "1", "a"});
  CHECK(put_back({"brpop", "j", "k", "0"}, "*2\r\n$1\r\nk\r\n$1\r\na\r\n") ==
        Words{"1", "k", "7", "RIGHT", "1", "1", "a"});
  const std::string_view two = "*2\r\n$1\r\nk\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n";
  CHECK(put_back({"BLMPOP", "0", "1", "k", "left", "COUNT", "2"}, two) ==
        Words{"1", "k", "7", "LEFT", "1", "2", "a", "b"});
  CHECK(put_back({"BLMPOP", "0", "2", "j", "k", "RIGHT", "COUNT", "2"}, two) ==
        Words{"1", "k", "7", "RIGHT", "1", "2", "a", "b"});
}

TEST_CASE("put back: members return with their scores") {
  CHECK(put_back({"BZPOPMIN", "k", "0"}, "*3\r\n$1\r\nk\r\n$1\r\nm\r\n$3\r\n1.5\r\n") ==
        Words{"1", "k", "7", "ZSET", "1", "2", "1.5", "m"});
  CHECK(put_back({"BZPOPMAX", "k", "0"}, "*3\r\n$1\r\nk\r\n$1\r\nm\r\n,inf\r\n") ==
        Words{"1", "k", "7", "ZSET", "1", "2", "inf", "m"});
  const std::string_view several =
      "*2\r\n$1\r\nk\r\n*2\r\n*2\r\n$1\r\na\r\n$1\r\n1\r\n*2\r\n$1\r\nb\r\n$1\r\n2\r\n";
  CHECK(put_back({"BZMPOP", "0", "1", "k", "MIN", "COUNT", "2"}, several) ==
        Words{"1", "k", "7", "ZSET", "1", "4", "1", "a", "2", "b"});
}

TEST_CASE("put back: a move is undone") {
  CHECK(put_back({"BLMOVE", "k", "l", "LEFT", "RIGHT", "0"}, "$1\r\na\r\n") ==
        Words{"2", "k", "l", "7", "LEFT", "-1", "1", "a"});
  CHECK(put_back({"BRPOPLPUSH", "k", "l", "0"}, "$1\r\na\r\n") ==
        Words{"2", "k", "l", "7", "RIGHT", "1", "1", "a"});
}

TEST_CASE("put back: large elements return by a plain push") {
  const std::string large(limits::kPutBackScriptBytesMax, 'v');
  const std::string reply =
      "*2\r\n$1\r\nk\r\n*2\r\n$1\r\na\r\n$" + std::to_string(large.size()) + "\r\n" + large + "\r\n";
  CHECK(
      (put_back({"BLMPOP", "0", "1", "k", "LEFT", "COUNT", "2"}, reply) == Words{"LPUSH", "k", large, "a"}));
}

TEST_CASE("put back: nothing returns if nothing was taken") {
  CHECK(put_back({"BLPOP", "k", "0"}, "*-1\r\n").empty());
  CHECK(put_back({"BLPOP", "k", "0"}, "_\r\n").empty());
  CHECK(put_back({"BLPOP", "k", "0"}, "-UNCERTAIN perhaps\r\n").empty());
  CHECK(put_back({"BLMOVE", "k", "l", "LEFT", "RIGHT", "0"}, "*-1\r\n").empty());
  CHECK(put_back({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "j", "k", ">", ">"}, "*2\r\n*0\r\n*0\r\n")
            .empty());
}

}  // namespace
}  // namespace ringhold
