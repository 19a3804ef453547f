#include "client/editor/edited_line.h"

#include <doctest/doctest.h>

#include <string_view>

namespace ringhold::client {
namespace {

// Returns the action of the last key.
EditedLine::Action press_keys(EditedLine& line, std::string_view bytes) {
  KeyReader keys;
  keys.feed(bytes);
  auto action = EditedLine::Action::kNone;
  while (const auto key = keys.next(true)) action = line.handle(*key);
  return action;
}

TEST_CASE("EditedLine: recalls and searches the history") {
  using enum EditedLine::Action;
  History history("");
  for (const char* entry : {"SET a 1", "GET a", "SET b 2"}) history.add(entry);
  EditedLine line(history, {});
  line.begin();
  press_keys(line, "typed");

  SUBCASE("Ctrl-P and Ctrl-N lead back to the typed line") {
    CHECK(press_keys(line, "\x10\x10\x10") == kNone);
    CHECK(line.buffer().text() == "SET a 1");
    CHECK(press_keys(line, "\x10") == kBeep);
    CHECK(press_keys(line, "\x0e\x0e\x0e") == kNone);
    CHECK(line.buffer().text() == "typed");
  }
  SUBCASE("Enter accepts what Ctrl-R has found") {
    CHECK(press_keys(line, "\x12set\x12") == kNone);
    CHECK(line.search_prompt() == "(history) 'set': ");
    CHECK(press_keys(line, "\x12") == kBeep);
    CHECK(line.search_prompt() == "(not in the history) 'set': ");
    CHECK(press_keys(line, "\r") == kAccept);
    CHECK(line.buffer().text() == "SET a 1");
  }
  SUBCASE("Ctrl-C ends only the search") {
    CHECK(press_keys(line, "\x12get\x03") == kNone);
    CHECK_FALSE(line.search_prompt().has_value());
    CHECK(line.buffer().text() == "typed");
    CHECK(press_keys(line, "\x03") == kInterrupt);
  }
}

TEST_CASE("EditedLine: Tab completes the common prefix, then lists the candidates") {
  const History history("");
  EditedLine line(history, [](std::string_view text) {
    return EditedLine::Candidates{text.size(), {"GETDEL", "GETEX"}};
  });
  line.begin();
  CHECK(press_keys(line, "g\t") == EditedLine::Action::kNone);
  CHECK(line.buffer().text() == "GET");
  CHECK(press_keys(line, "\t") == EditedLine::Action::kListCandidates);
  CHECK(line.candidates().size() == 2);
}

TEST_CASE("EditedLine: Ctrl-D ends the input only on an empty line") {
  const History history("");
  EditedLine line(history, {});
  line.begin();
  CHECK(press_keys(line, "x\x04") == EditedLine::Action::kBeep);
  CHECK(press_keys(line, "\x01\x04") == EditedLine::Action::kNone);
  CHECK(press_keys(line, "\x04") == EditedLine::Action::kEnd);
}

}  // namespace
}  // namespace ringhold::client
