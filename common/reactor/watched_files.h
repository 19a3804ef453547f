// WatchedFiles: tells its owner when to reread files that an operator edits, such as certificates or
// servers.json. The owner's callback runs after the files have changed, and repeatedly while the owner asks
// for retries.
//
// The callback runs once the files have been unchanged for limits::kFileDebounce. The object lives on its
// owner's loop.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/world.h"

namespace ringhold {

class WaitReport;

class WatchedFiles {
 public:
  // The delay before the files are read again after a failure. It is short, because a renewed certificate may
  // become valid only just before the old one expires.
  static constexpr std::chrono::seconds kRetryPause{1};

  // `read` may also be called when nothing has changed. With `delay_max`, files that keep changing are read
  // after that time anyway. Use `delay_max` only for a format in which a half-written file is invalid.
  WatchedFiles(const World& world, std::function<void()> read,
               std::optional<std::chrono::microseconds> delay_max = std::nullopt);
  WatchedFiles(const WatchedFiles&) = delete;
  WatchedFiles& operator=(const WatchedFiles&) = delete;

  // Call this before the file is first read, so that no change is missed in between.
  Result<void> watch(const std::string& path);
  // Calls `read` again after kRetryPause, even if the files do not change. Use it for failures that can
  // resolve themselves, such as too many open files or a certificate that is not valid yet.
  void retry();

 private:
  void on_change_event();

  World world_;
  std::function<void()> read_files_;
  std::optional<std::chrono::microseconds> delay_max_;
  std::unique_ptr<Timer> read_timer_;
  std::optional<MonoTime> changing_since_;  // The time of the first change since the last read.
  std::vector<std::unique_ptr<FileWatch>> watches_;
};

// Makes `ringhold status` show that a file on disk was refused and is not in use. Does nothing if `why` is
// empty.
void report_refused_file(WaitReport& waits, std::string_view why);

}  // namespace ringhold
