// The scenario `everything` draws the whole command table, and its oracle notices what is wrong.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/command/syntax.h"
#include "tests/sim/everything/call_draw.h"
#include "tests/sim/everything/oracle.h"
#include "tests/sim/scenario/run.h"

namespace ringhold::sim {
namespace {

constexpr UnixMs kDrawTime = 1'700'000'000'000;

// What was drawn of each row, and which rows had a result that is no error.
class DrawnRows {
 public:
  void add(const Call& call) {
    words_[call.row].insert(call.words.begin(), call.words.end());
    for (const Call& inner : call.inner) add(inner);
    if (entrance_of(*call.row) != Entrance::kOnKeys) return;
    if (!store_.execute(call.words, call.group.database, {.now = kDrawTime}).is_error())
      succeeded_.insert(call.row);
  }

  // One line for each row or option that was not drawn, and for each command that has always failed.
  std::string gaps() {
    // Caller sends these around the calls.
    const std::set<CommandId> frames = {CommandId::kMulti, CommandId::kSelect, CommandId::kClientStamp};
    std::string lines;
    for (const CommandRow& row : command_rows()) {
      if (entrance_of(row) == Entrance::kNone || frames.contains(row.id)) continue;
      if (words_[&row].empty()) lines += fmt::format("{} is never drawn\n", row.name);
      if (entrance_of(row) != Entrance::kOnKeys) continue;
      lines += missing_options(row, parse_syntax(row.syntax));
      // OBJECT FREQ needs a policy that Ringhold does not have.
      if (row.id != CommandId::kObjectFreq && !succeeded_.contains(&row))
        lines += fmt::format("{} always fails: does Vocabulary know its words?\n", row.name);
    }
    return lines;
  }

 private:
  std::string missing_options(const CommandRow& row, const std::vector<SyntaxNode>& nodes) {
    std::string lines;
    for (const SyntaxNode& node : nodes) {
      if (!node.token.empty() && node.token != "..." && !words_[&row].contains(node.token))
        lines += fmt::format("{} never has {}\n", row.name, node.token);
      lines += missing_options(row, node.children);
    }
    return lines;
  }

  PlainStore store_;
  std::map<const CommandRow*, std::set<std::string>> words_;
  std::set<const CommandRow*> succeeded_;
};

TEST_CASE("everything: each row of the command table is drawn, with each of its options") {
  DrawnRows drawn;
  for (std::uint64_t seed = 1; seed <= 1000 && !drawn.gaps().empty(); ++seed) {
    CallDraw draw({.seed = seed});
    const std::vector<KeyGroup> groups = {
        {{static_cast<std::uint8_t>(seed % 2)}, "{" + std::to_string(seed) + "}"}};
    const CallDraw::Situation situation{groups, "library", seed % 3 == 0, true, true, nullptr, kDrawTime};
    drawn.add(draw.parting(situation));
    for (int i = 0; i < 60; ++i) {
      for (const Call& call : draw.pipeline(situation)) drawn.add(call);
    }
  }
  CHECK_MESSAGE(drawn.gaps().empty(), drawn.gaps());
  for (const CommandRow& row : command_rows()) {
    if (row.is_write() && row.role == Role::kClient)
      CHECK_MESSAGE(entrance_of(row) != Entrance::kChatter, std::string(row.name));
  }
}

struct ToldOracle {
  // False if it has complained.
  bool take(const Words& words, std::string_view reply) {
    const Call call{.row = find_command_row(views_of(words)), .words = words, .group = {{1}, ""}};
    complaints.clear();
    oracle.take(call, *decode_reply(reply), connection);
    return complaints.empty();
  }

  std::string complaints;
  Oracle oracle{[] { return kDrawTime; }, [this](const std::string& why) { complaints += why; }, {}};
  Oracle::Connection connection;
};

TEST_CASE("everything: the oracle complains of wrong replies and lost keys") {
  ToldOracle told;
  REQUIRE(told.take({"sadd", "s", "a", "b"}, ":2\r\n"));
  SUBCASE("members may come in any order, but not twice") {
    CHECK(told.take({"smembers", "s"}, "*2\r\n$1\r\nb\r\n$1\r\na\r\n"));
    CHECK_FALSE(told.take({"smembers", "s"}, "*2\r\n$1\r\na\r\n$1\r\na\r\n"));
  }
  SUBCASE("any member may be popped, but only once") {
    CHECK(told.take({"spop", "s"}, "$1\r\nb\r\n"));
    CHECK_FALSE(told.take({"spop", "s"}, "$1\r\nb\r\n"));
  }
  SUBCASE("a refused write has no effect") {
    CHECK(told.take({"del", "s"}, ":1\r\n"));
    CHECK(told.take({"sadd", "s", "c"}, "-CLUSTERDOWN no leader\r\n"));
    CHECK_FALSE(told.take({"scard", "s"}, ":1\r\n"));
  }
  SUBCASE("after a write in doubt, its key may hold anything") {
    CHECK(told.take({"sadd", "s", "c"}, "-UNCERTAIN no reply\r\n"));
    CHECK(told.take({"scard", "s"}, ":3\r\n"));
    CHECK(told.take({"scard", "s"}, ":2\r\n"));
  }
  SUBCASE("EXEC must not be executed after a watched key has changed") {
    CHECK(told.take({"watch", "s"}, "+OK\r\n"));
    CHECK(told.take({"srem", "s", "a"}, ":1\r\n"));
    CHECK_FALSE(told.take({"exec"}, "*0\r\n"));
  }
  SUBCASE("a key that the cluster lacks is lost") {
    told.oracle.compare_keys({});
    CHECK(told.complaints.starts_with("key s of database 1 is lost"));
  }
}

TEST_CASE("everything: a seed is the same run each time") {
  CHECK(run_everything_seed({.seed = 4}).trace_hash == run_everything_seed({.seed = 4}).trace_hash);
}

}  // namespace
}  // namespace ringhold::sim
