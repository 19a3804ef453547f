// LineEditor: reads a line from the terminal. It passes keys to an EditedLine and draws the result. It
// supports hints, multi-line pastes and Unicode text.
//
// No library is used. Debian's libedit has no hints and no bracketed paste, and counts a column for every
// combining accent. Better libraries are not packaged for Debian 12, or have an incompatible licence.
//
// Between two lines the terminal does not echo. Text that is typed or pasted meanwhile waits, and is then
// edited and run line by line as usual.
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
    std::string history_file;  // If empty, the history is kept only in memory.
    EditedLine::Completer complete;
    // Returns the hint to show after the line. May be empty.
    std::function<std::string(std::string_view line)> hint;
    bool colours = false;
  };

  enum class Outcome { kLine, kTooLong, kInterrupted, kEnd };

  explicit LineEditor(Options options);
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Shows the prompt and reads one line, without its newline. kInterrupted means that Ctrl-C discarded the
  // line. kEnd means Ctrl-D on an empty line, or that the terminal is gone. With kTooLong, `line` holds only
  // the beginning. After the call, Ctrl-C raises SIGINT.
  Outcome read(std::string_view prompt, std::string& line);

  void remember(std::string_view line) { history_.add(line); }
  void clear_screen();
  // Discards input that was typed or pasted but not read yet, including the part of a paste that has not
  // arrived. Returns false if there was none. With `expects_more`, it waits briefly for input even if none is
  // pending.
  bool drop_input(bool expects_more = false);
  // Restores the terminal's original mode while `use` runs, so that another program can use it.
  void lend_terminal(const std::function<void()>& use);

 private:
  Outcome read_without_editing(std::string_view prompt, std::string& line);
  // Reads the available input. Returns false if no input arrived within the timeout.
  bool read_input(std::chrono::milliseconds timeout);
  void read_rest_of_paste();
  void handle_early_interrupt();
  // Returns nullopt if the line is still being edited.
  std::optional<Outcome> perform_action(EditedLine::Action action);
  void list(const std::vector<std::string>& words, const std::string& note);
  void draw(bool with_hint);
  void finish_drawing(std::string_view mark);  // `mark` is shown after the line.

  Options options_;
  Terminal terminal_;
  History history_;
  KeyReader key_reader_;
  LineView view_;
  EditedLine line_{history_, options_.complete};
  std::string prompt_;
  bool was_pasted_ = false;   // True if the last key was part of a bracketed paste.
  bool should_beep_ = false;  // True if the next redraw should beep.
};

}  // namespace ringhold::client
