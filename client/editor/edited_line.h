// EditedLine: what each key does to the line that is being typed, with recall and search of the history, and
// completion. Pure: LineEditor reads the keys, draws the line and carries out the actions.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/editor/edit_buffer.h"
#include "client/editor/history.h"
#include "client/editor/key_reader.h"

namespace ringhold::client {

class EditedLine {
 public:
  // The words that may replace the last word of the text before the cursor.
  struct Candidates {
    std::size_t typed = 0;  // bytes of that word
    std::vector<std::string> words;
    // If set, it replaces the word instead of the common prefix of `words`; if it is empty, they are listed.
    std::optional<std::string> replacement;
    std::string note;  // a sentence below the list
  };
  using Completer = std::function<Candidates(std::string_view line)>;
  enum class Action {
    kNone,
    kBeep,
    kListCandidates,
    kClearScreen,
    kSuspend,
    kQuit,
    kAccept,
    kInterrupt,
    kEnd
  };

  // `history` outlives this object. `completer` may be empty.
  EditedLine(const History& history, Completer completer)
      : history_(history), completer_(std::move(completer)) {}

  // Starts an empty line. The text that was cut last can still be pasted.
  void begin();
  Action handle(const Key& key);
  // Ends a search, and moves the cursor to the end.
  void finish();

  const EditBuffer& buffer() const { return buffer_; }
  // Whether text was left out because the line was too long.
  bool is_cut() const { return is_cut_; }
  // Replaces the prompt during a search.
  std::optional<std::string> search_prompt() const;
  // Valid after kListCandidates.
  const std::vector<std::string>& candidates() const { return candidates_.words; }
  const std::string& candidates_note() const { return candidates_.note; }

 private:
  struct Search {
    std::string text;
    std::size_t at = 0;
    bool failed = false;
    std::string before;  // the line to go back to
  };

  Action handle_control(char letter);
  void move_cursor(KeyKind kind);
  // None: the key has ended the search, and applies to the line.
  std::optional<Action> handle_in_search(const Key& key);
  Action search(bool back, bool further);
  Action recall(bool back);
  Action complete();

  const History& history_;
  Completer completer_;
  EditBuffer buffer_;
  bool is_cut_ = false;
  std::size_t recalled_ = 0;  // an index into the history; its size stands for the line that is being typed
  std::string typed_;         // that line, while an entry of the history is shown
  std::optional<Search> search_;
  Candidates candidates_;
};

}  // namespace ringhold::client
