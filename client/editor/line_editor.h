// LineEditor: reads a line from the terminal. It passes the keys to an EditedLine and draws that, with hints,
// pastes of many lines, and text in all scripts.
//
// Debian's libedit has no hints and no bracketed paste, and counts a column for every accent; libraries that
// do better are not packaged for Debian 12, or not free for this licence.
//
// Between two lines the terminal echoes nothing: what is typed or pasted meanwhile waits, and is edited and
// run line by line like everything else.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/editor/edited_line.h"
#include "client/editor/history.h"
#include "client/editor/key_reader.h"
#include "client/editor/line_view.h"
#include "client/editor/terminal.h"

namespace ringhold::client {

class LineEditor {
 public:
  struct Options {
    std::string history_file;  // empty: history lives as long as the program
    EditedLine::Completer complete;
    std::function<std::string(std::string_view line)> hint;  // what may follow the line; may be empty
    bool colours = false;
  };

  enum class Outcome { kLine, kTooLong, kInterrupted, kEnd };

  explicit LineEditor(Options options);
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Shows the prompt and reads one line, without its newline. kInterrupted: Ctrl-C, the line is gone. kEnd:
  // Ctrl-D on an empty line, or the terminal is gone. kTooLong: `line` is only its beginning. From here on
  // Ctrl-C is a SIGINT.
  Outcome read(std::string_view prompt, std::string& line);

  void remember(std::string_view line) { history_.add(line); }
  void clear_screen();
  // Forgets what was typed or pasted and not read yet, with the part of a paste that is still on its way.
  // False if there was nothing. With `expects_more`, it waits a moment even then.
  bool drop_input(bool expects_more = false);
  // Gives the terminal back as it was found while `use` runs, for another program.
  void lend_terminal(const std::function<void()>& use);

 private:
  Outcome read_plainly(std::string_view prompt, std::string& line);
  // False if nothing has come in that time.
  bool take_input(std::chrono::milliseconds timeout);
  void take_rest_of_paste();
  void take_early_interrupt();
  // None: the line is still being edited.
  std::optional<Outcome> carry_out(EditedLine::Action action);
  void list(const std::vector<std::string>& words, const std::string& note);
  void draw(bool with_hint);
  void finish_picture(std::string_view mark);  // `mark` is shown after the line

  Options options_;
  Terminal terminal_;
  History history_;
  KeyReader keys_;
  LineView view_;
  EditedLine line_{history_, options_.complete};
  std::string prompt_;
  bool was_pasted_ = false;  // the last key, within brackets
  bool beep_ = false;        // with the next picture
};

}  // namespace ringhold::client
