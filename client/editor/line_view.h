// LineView: redraws the line that is being edited: its prompt, text, hint and cursor.
//
// It does no I/O, and only returns the bytes to send to the terminal. Long lines are wrapped. If a line is
// taller than the screen, the rows around the cursor are shown.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace ringhold::client {

struct ScreenSize {
  int columns = 80;
  int rows = 24;
};

struct LineContent {
  std::string_view prompt;
  std::string_view text;
  std::size_t cursor = 0;  // A byte offset in `text`, at a character boundary.
  std::string_view hint;   // Shown dimmed after the text, as far as the row has room.
  bool colours = false;    // If true the hint is grey, and otherwise it is faint.
};

class LineView {
 public:
  // Returns the bytes that replace the previous drawing. Before the first drawing, the cursor must be at the
  // start of a row.
  std::string draw(const LineContent& picture, ScreenSize size);
  // Leaves the previous drawing on the screen. The next draw() starts a new one.
  void forget() { cursor_row_ = cursor_column_ = 0; }

 private:
  int cursor_row_ = 0;  // The cursor's row, counted from the drawing's first row.
  int cursor_column_ = 0;
  int columns_ = 0;  // The screen's width at the last drawing.
};

}  // namespace ringhold::client
