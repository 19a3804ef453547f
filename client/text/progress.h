// Shows the progress through a long input as one line on stderr, if stderr is a terminal.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace ringhold::client {

struct ProgressStats {
  std::uint64_t bytes = 0;  // The number of bytes of input consumed so far.
  std::uint64_t commands = 0;
  std::uint64_t errors = 0;
};

// Returns the progress line, cut to `columns`. If `bytes_total` is 0, the size is unknown and no bar is
// drawn.
std::string render_progress(const ProgressStats& stats, std::uint64_t bytes_total,
                            std::chrono::duration<double> elapsed, int columns, bool unicode, bool colours);

class Progress {
 public:
  // The total is the remaining size of `input`, if that is a regular file.
  Progress(int input, bool unicode, bool colours);
  ~Progress() { hide(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Redraws the line at a limited rate. Nothing is drawn for inputs that finish quickly.
  void update(const ProgressStats& stats);
  // Erases the line. Call this before writing anything else to the terminal.
  void hide();
  // Erases the line only if stdout is also a terminal.
  void hide_if_stdout_is_terminal() {
    if (is_stdout_terminal_) hide();
  }
  bool was_shown() const { return was_shown_; }
  std::chrono::duration<double> elapsed() const { return std::chrono::steady_clock::now() - started_at_; }

 private:
  bool enabled_;
  bool is_stdout_terminal_;
  bool unicode_;
  bool colours_;
  std::uint64_t bytes_total_ = 0;
  bool is_shown_ = false;
  bool was_shown_ = false;
  std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point last_drawn_at_;
};

}  // namespace ringhold::client
