// EditedLine: applies key presses to the line that is being typed, including history recall, history search
// and completion. It does no I/O. LineEditor reads the keys, draws the line and performs the returned
// actions.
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
    std::size_t typed = 0;  // The length of that word in bytes.
    std::vector<std::string> words;
    // If set, this text replaces the word instead of the common prefix of `words`. If it is set but empty,
    // `words` are listed instead.
    std::optional<std::string> replacement;
    std::string note;  // A sentence to show below the list.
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

  // `history` must outlive this object. `completer` may be empty.
  EditedLine(const History& history, Completer completer)
      : history_(history), completer_(std::move(completer)) {}

  // Starts an empty line. The text that was cut last can still be pasted.
  void begin();
  Action handle(const Key& key);
  // Ends a search, and moves the cursor to the end.
  void finish();

  const EditBuffer& buffer() const { return buffer_; }
  // Returns true if text was dropped because the line was too long.
  bool is_cut() const { return is_truncated_; }
  // Returns the text that replaces the prompt during a history search.
  std::optional<std::string> search_prompt() const;
  // These two are valid after handle() has returned kListCandidates.
  const std::vector<std::string>& candidates() const { return candidates_.words; }
  const std::string& candidates_note() const { return candidates_.note; }

 private:
  // The state of an incremental search in the history.
  struct Search {
    std::string text;
    // The index of the history entry that the search has reached.
    std::size_t at = 0;
    bool failed = false;
    std::string before;  // The line to restore if the search is cancelled.
  };

  Action handle_control(char letter);
  void move_cursor(KeyKind kind);
  // Returns nullopt if the key has ended the search and should also be applied to the line.
  std::optional<Action> handle_in_search(const Key& key);
  Action search(bool back, bool further);
  Action recall_history(bool back);
  Action complete();

  const History& history_;
  Completer completer_;
  EditBuffer buffer_;
  bool is_truncated_ = false;
  // The index of the displayed history entry, or the history's size for the line that is being typed.
  std::size_t history_index_ = 0;
  std::string saved_typed_line_;  // The line that is being typed, saved while a history entry is displayed.
  std::optional<Search> search_;
  Candidates candidates_;
};

}  // namespace ringhold::client
