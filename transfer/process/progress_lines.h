// ProgressLines: shows progress as text. On a terminal, it updates one status line in place. Otherwise it
// prints a new line from time to time.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/reactor/clock.h"
#include "transfer/base/progress.h"

namespace ringhold::transfer {

class ProgressLines final : public Progress {
 public:
  using Write = std::function<void(std::string_view)>;

  ProgressLines(Clock& clock, Write write, bool is_terminal)
      : clock_(clock), write_(std::move(write)), is_terminal_(is_terminal) {}

  void begin(std::string_view stage) override;
  void advance(std::uint64_t done, std::uint64_t total) override;
  void show(std::string_view state) override;
  void say(std::string_view text) override;
  // A warning that repeats within a few minutes is shown only once, because a source is read twice.
  void warn(std::string_view text) override;
  // Erases the status line.
  void clear();
  // Returns the recent warnings.
  std::vector<std::string> warnings() const { return {recent_warnings_.begin(), recent_warnings_.end()}; }

 private:
  bool is_due(std::chrono::milliseconds log_interval);
  void write_status_line(std::string_view text);

  Clock& clock_;
  Write write_;
  bool is_terminal_;
  bool has_status_line_ = false;
  std::string stage_;
  MonoTime stage_began_at_{};
  std::optional<MonoTime> last_shown_at_;
  bool shows_state_ = false;
  std::set<std::string, std::less<>> recent_warnings_;
  MonoTime first_warning_at_{};
};

}  // namespace ringhold::transfer
