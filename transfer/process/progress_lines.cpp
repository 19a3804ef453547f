#include "transfer/process/progress_lines.h"

#include <fmt/format.h>

#include <algorithm>

#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kTerminalInterval{200};
constexpr milliseconds kLogInterval = std::chrono::seconds(2);
constexpr milliseconds kLogStateInterval = std::chrono::minutes(1);
constexpr milliseconds kWarningsKeptTime = std::chrono::minutes(10);
constexpr std::size_t kWarningsKeptMax = 1000;

}  // namespace

void ProgressLines::begin(std::string_view stage) {
  stage_ = stage;
  stage_began_at_ = clock_.now();
  last_shown_at_ = stage_began_at_;
  shows_state_ = false;
  write_status_line(stage_ + " ...");
}

void ProgressLines::advance(std::uint64_t done, std::uint64_t total) {
  const auto spent = std::chrono::duration_cast<milliseconds>(clock_.now() - stage_began_at_);
  // The interval grows with the elapsed time, so that an hour of work prints only a few dozen lines.
  if (!is_due(std::clamp(spent / 10, kLogInterval, kLogStateInterval))) return;
  if (total == 0 || done == 0)
    return write_status_line(fmt::format("{}: for {}", stage_, format_period(spent)));
  const double share = std::min(1.0, static_cast<double>(done) / static_cast<double>(total));
  const auto left = std::chrono::duration_cast<milliseconds>(spent * ((1 - share) / share));
  write_status_line(fmt::format("{}: {}%, about {} left", stage_, static_cast<int>(share * 100),
                                format_period(std::max<milliseconds>(left, std::chrono::seconds(1)))));
}

void ProgressLines::show(std::string_view state) {
  if (!shows_state_) last_shown_at_.reset();
  shows_state_ = true;
  if (is_due(kLogStateInterval)) write_status_line(state);
}

void ProgressLines::say(std::string_view text) {
  clear();
  write_(fmt::format("{}\n", text));
}

void ProgressLines::warn(std::string_view text) {
  if (recent_warnings_.size() >= kWarningsKeptMax || clock_.now() - first_warning_at_ > kWarningsKeptTime)
    recent_warnings_.clear();
  if (recent_warnings_.empty()) first_warning_at_ = clock_.now();
  if (recent_warnings_.emplace(text).second) say(fmt::format("warning: {}", text));
}

void ProgressLines::clear() {
  if (has_status_line_) write_("\r\x1b[K");
  has_status_line_ = false;
}

bool ProgressLines::is_due(milliseconds log_interval) {
  const MonoTime now = clock_.now();
  if (last_shown_at_ && now - *last_shown_at_ < (is_terminal_ ? kTerminalInterval : log_interval))
    return false;
  last_shown_at_ = now;
  return true;
}

void ProgressLines::write_status_line(std::string_view text) {
  if (!is_terminal_) return say(text);
  // Line wrapping is turned off, so that the next status line overwrites this one completely.
  write_(fmt::format("\r\x1b[?7l{}\x1b[?7h\x1b[K", text));
  has_status_line_ = true;
}

}  // namespace ringhold::transfer
