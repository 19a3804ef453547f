#include "client/text/key_uses.h"

#include <doctest/doctest.h>

#include <string>

namespace ringhold::client {
namespace {

std::string ranking_of(const KeyUses& uses, std::size_t size) {
  std::string text;
  for (const ScoredKey& key : uses.top(size)) text += key.key + "=" + std::to_string(key.score) + ";";
  return text;
}

TEST_CASE("KeyUses: counts keys, not values, in one database") {
  KeyUses uses(1, *Glob::parse("*"));
  for (const char* line :
       {R"(1.0 [1 [::1]:5] "MSET" "a" "v" "b\n] \"" "v")", R"(1.0 [1 h:5] "EVAL" "x" "1" "a")",
        R"(1.0 [1 lua] "get" "a")", R"(1.0 [1 h:5] "PUBLISH" "c" "v")", R"(1.0 [0 h:5] "GET" "a")", "", "OK",
        R"(1.0 [1 h:5] "GET)", R"(] "[")"}) {
    uses.add_line(line);
  }
  CHECK(ranking_of(uses, 9) == "a=2;b\n] \"=1;");
  CHECK(uses.commands_in_other_databases() == 1);
  CHECK(uses.is_exact());
  uses.add_line(R"line(1.0 [0 lua] "(lines dropped)" "7")line");
  CHECK_FALSE(uses.is_exact());
}

TEST_CASE("KeyUses: a line that was cut has its whole keys") {
  KeyUses uses(0, *Glob::parse("*"));
  const std::string cut = std::string(1010, 'x') + "...\"";
  uses.add_line(R"(1.0 [0 h:5] "MSET" "a" "v" ")" + cut);
  uses.add_line(R"(1.0 [0 h:5] "HSET" "a" ")" + cut);
  CHECK(ranking_of(uses, 9) == "a=2;");
}

TEST_CASE("KeyUses: a hot key outlasts more names than are kept") {
  KeyUses uses(0, *Glob::parse("*"));
  const std::string padding(500, 'x');
  const std::size_t names = 2 * KeyUses::kCountedBytesMax / padding.size() / 100 * 100;
  for (std::size_t i = 0; i < names; ++i) {
    uses.add_line(R"(1.0 [0 h:5] "GET" ")" + (i % 100 == 0 ? "hot" : std::to_string(i) + padding) + "\"");
  }
  CHECK(ranking_of(uses, 1) == "hot=" + std::to_string(names / 100) + ";");
  CHECK_FALSE(uses.is_exact());
}

}  // namespace
}  // namespace ringhold::client
