#include "client/editor/key_completion.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "client/text/typed_command.h"
#include "common/base/glob.h"

namespace ringhold::client {
namespace {

EditedLine::Candidates offered_keys(std::string_view line, const std::vector<std::string>& names,
                                    bool are_all = true) {
  KeyMatches matches;
  for (const std::string& name : names) matches.add(name);
  return matches.candidates(find_partial_key(line).value(), are_all, /*unicode=*/true);
}

TEST_CASE("find_begun_key: only where the command has a key") {
  for (const char* line :
       {"get ", "GET k", "5 incr n", "mset a 1 ", "rename a b", "del a b ", "blpop a b", "lget k",
        "object encoding k", "memory usage k", "eval x 2 a ", "zunionstore d 2 a b", "watch k",
        "xread count 1 streams s", "sort k store ", "xinfo stream s", "bitop and d "}) {
    CAPTURE(std::string(line));
    CHECK(find_partial_key(line).has_value());
  }
  for (const char* line :
       {"", " ", "get", "get k ", "set k ", "set k \"a b", "mset a ", "object ", "eval x 1 a ", "publish ",
        "spublish ", "config get ", "nosuch ", "help ", "xread ", "get \"a\\"}) {
    CAPTURE(std::string(line));
    CHECK_FALSE(find_partial_key(line).has_value());
  }
}

TEST_CASE("find_begun_key: quotes, open or closed") {
  for (const std::string word : {"\"a b", "'a b", "\"a b\"", "a\" b", "\"\\x61 b"}) {
    const PartialKey key = find_partial_key("del \"x y\"  " + word).value();
    CHECK(key.prefix == "a b");
    CHECK(key.typed == word.size());
  }
  CHECK(find_partial_key("get \"a ").value().prefix == "a ");
}

TEST_CASE("KeyMatches: whatever byte a name has, the prompt reads the completed word as that name") {
  for (int byte = 0; byte < 256; ++byte) {
    CAPTURE(byte);
    const std::string prefix = "k" + std::string(1, static_cast<char>(byte));
    const std::string whole = offered_keys("get k", {prefix}).replacement.value();
    CHECK(parse_typed_command("get " + whole)->args == std::vector<std::string>{"get", prefix});
    const std::string common = offered_keys("get k", {prefix + "1", prefix + "2"}).replacement.value();
    CHECK(find_partial_key("get " + common).value().prefix == prefix);
    const Result<Glob> pattern = Glob::parse(prefix_pattern(prefix));
    CHECK(pattern->matches(prefix + "1"));
    CHECK(pattern->matches("kz1") == (byte == 'z'));
  }
}

TEST_CASE("KeyMatches: extends the word only as far as is certain") {
  CHECK(offered_keys("get u", {"user:1"}, /*are_all=*/false).replacement == "");
  CHECK(offered_keys("get u", {"user:1", "user:1"}).replacement == "user:1 ");
  CHECK(offered_keys("get u", {"uxä", "uxö"}).replacement == "ux");
  CHECK(offered_keys("get ", {""}).replacement == "\"\" ");
  std::vector<std::string> many(1000, "user:");
  for (std::size_t i = 0; i < many.size(); ++i) many[i] += std::to_string(i);
  many.emplace_back("usz");
  const EditedLine::Candidates listed = offered_keys("get u", many);
  CHECK(listed.replacement == "us");
  CHECK(listed.words.size() == KeyMatches::kListedMax);
  CHECK(listed.note.starts_with("More keys"));
}

}  // namespace
}  // namespace ringhold::client
