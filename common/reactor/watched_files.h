// WatchedFiles: tells its owner when to read files that an operator edits, such as certificates or
// servers.json. That is after they have changed, and again and again while the owner cannot use them.
//
// The files are read once they have been unchanged for limits::kFileDebounce. Lives on its owner's loop.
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
  // Short, because a renewed certificate may become valid only just before the old one expires.
  static constexpr std::chrono::seconds kRetryPause{1};

  // `read` may also be called when nothing has changed. With `delay_max`, files that keep changing are read
  // after that time; this suits only a format in which half a file is invalid.
  WatchedFiles(const World& world, std::function<void()> read,
               std::optional<std::chrono::microseconds> delay_max = std::nullopt);
  WatchedFiles(const WatchedFiles&) = delete;
  WatchedFiles& operator=(const WatchedFiles&) = delete;

  // Call it before the file is first read, so that no change falls between the two.
  Result<void> watch(const std::string& path);
  // Has the files read again after kRetryPause, even if they do not change. This is for a failure that can
  // end by itself: the process has too many open files, or a certificate is not valid yet.
  void retry();

 private:
  void on_sign_of_change();

  World world_;
  std::function<void()> read_;
  std::optional<std::chrono::microseconds> delay_max_;
  std::unique_ptr<Timer> timer_;
  std::optional<MonoTime> changing_since_;  // the first sign that has not been followed by a read
  std::vector<std::unique_ptr<FileWatch>> watches_;
};

// Shows in `ringhold status` that a file on disk is not the one in use. Does nothing if `why` is empty.
void report_refused_file(WaitReport& waits, std::string_view why);

}  // namespace ringhold
