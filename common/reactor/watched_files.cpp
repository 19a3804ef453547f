#include "common/reactor/watched_files.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/reactor/wait_report.h"

namespace ringhold {

WatchedFiles::WatchedFiles(const World& world, std::function<void()> read,
                           std::optional<std::chrono::microseconds> delay_max)
    : world_(world),
      read_files_(std::move(read)),
      delay_max_(delay_max),
      read_timer_(world.scheduler.make_timer([this] {
        changing_since_.reset();
        read_files_();
      })) {}

Result<void> WatchedFiles::watch(const std::string& path) {
  auto watched = world_.disk.watch_file(path, [this] { on_change_event(); });
  if (!watched) return watched.error();
  watches_.push_back(std::move(*watched));
  return {};
}

void WatchedFiles::retry() {
  if (!read_timer_->active()) read_timer_->start(kRetryPause);
}

void WatchedFiles::on_change_event() {
  const MonoTime now = world_.clock.turn_time();
  if (!changing_since_) changing_since_ = now;
  const std::chrono::microseconds quiet = limits::kFileDebounce;
  const std::chrono::microseconds left = delay_max_ ? *changing_since_ + *delay_max_ - now : quiet;
  read_timer_->start(std::clamp(left, std::chrono::microseconds(0), quiet));
}

void report_refused_file(WaitReport& waits, std::string_view why) {
  if (!why.empty()) waits.add_ongoing(WaitName("refused-file"), 0, "{}", why);
}

}  // namespace ringhold
