#include "client/text/progress.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>

#include "client/text/status_fields.h"
#include "client/text/text_table.h"

namespace ringhold::client {

namespace {

constexpr auto kFirstAfter = std::chrono::milliseconds(300);
constexpr auto kRedrawProgressAfter = std::chrono::milliseconds(100);

// Returns the unread size of a regular file, or 0 for any other descriptor.
std::uint64_t bytes_left(int input) {
  struct stat status {};
  if (fstat(input, &status) != 0 || !S_ISREG(status.st_mode)) return 0;
  const off_t at = lseek(input, 0, SEEK_CUR);
  return at < 0 || at >= status.st_size ? 0 : static_cast<std::uint64_t>(status.st_size - at);
}

int columns_of_stderr() {
  winsize size{};
  return ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

std::string seconds_text(double seconds) {
  const auto whole = std::llround(seconds);
  if (whole < 60) return fmt::format("{} s", whole);
  if (whole < 3600) return fmt::format("{}:{:02} min", whole / 60, whole % 60);
  return fmt::format("{}:{:02} h", whole / 3600, whole % 3600 / 60);
}

}  // namespace

std::string render_progress(const ProgressStats& stats, std::uint64_t bytes_total,
                            std::chrono::duration<double> elapsed, int columns, bool unicode, bool colours) {
  const double seconds = std::max(elapsed.count(), 1e-3);
  const auto number = [](std::uint64_t value) { return count_text(static_cast<double>(value)); };
  std::string text;
  if (bytes_total > 0) {
    constexpr int kCells = 20;
    const double part = std::min(1.0, static_cast<double>(stats.bytes) / static_cast<double>(bytes_total));
    const int full = static_cast<int>(part * kCells);
    for (int i = 0; i < kCells; ++i) text += i < full ? (unicode ? "█" : "#") : (unicode ? "░" : ".");
    if (colours) text = coloured(text, Colour::kCyan);
    text += fmt::format(" {:3.0f}%  ", part * 100);
  }
  text += fmt::format("{} commands  {}/s", number(stats.commands),
                      number(static_cast<std::uint64_t>(static_cast<double>(stats.commands) / seconds)));
  if (bytes_total > stats.bytes && stats.bytes > 0) {
    const double left = static_cast<double>(bytes_total - stats.bytes) / static_cast<double>(stats.bytes);
    text += fmt::format("  {} left", seconds_text(left * seconds));
  }
  if (stats.errors > 0) {
    const std::string errors =
        fmt::format("{} {}", number(stats.errors), stats.errors == 1 ? "error" : "errors");
    text += "  " + (colours ? coloured(errors, Colour::kRed) : errors);
  }
  return cut_coloured(text, columns);
}

Progress::Progress(int input, bool unicode, bool colours)
    : enabled_(isatty(STDERR_FILENO) == 1),
      is_stdout_terminal_(isatty(STDOUT_FILENO) == 1),
      unicode_(unicode),
      colours_(colours),
      bytes_total_(bytes_left(input)) {}

void Progress::update(const ProgressStats& stats) {
  if (!enabled_) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - started_at_ < kFirstAfter || now - last_drawn_at_ < kRedrawProgressAfter) return;
  last_drawn_at_ = now;
  fmt::print(
      stderr, "\r{}\x1b[K",
      render_progress(stats, bytes_total_, now - started_at_, columns_of_stderr() - 1, unicode_, colours_));
  std::fflush(stderr);
  is_shown_ = was_shown_ = true;
}

void Progress::hide() {
  if (!is_shown_) return;
  fmt::print(stderr, "\r\x1b[K");
  std::fflush(stderr);
  is_shown_ = false;
}

}  // namespace ringhold::client
