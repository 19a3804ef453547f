// Shows the progress of a scan over all keys.
#pragma once

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "client/connection/connection.h"
#include "client/text/status_fields.h"

namespace ringhold::client {

// Returns the total for a ScanProgress, or 0 if the server does not report it.
inline Result<std::uint64_t> count_keys(Connection& connection) {
  const auto total = connection.call(std::vector<std::string>{"DBSIZE"});
  if (!total) return total.error();
  return static_cast<std::uint64_t>(std::max<std::int64_t>(total->integer, 0));
}

// A progress line on stderr that is redrawn in place. It is shown only if stderr is a terminal.
class ScanProgress {
 public:
  explicit ScanProgress(std::uint64_t total) : total_keys_(total) {}
  ~ScanProgress() {
    if (is_shown_) fmt::print(stderr, "\r\x1b[K");
  }
  ScanProgress(const ScanProgress&) = delete;
  ScanProgress& operator=(const ScanProgress&) = delete;

  void update(std::uint64_t seen) {
    constexpr auto kRedrawAfter = std::chrono::milliseconds(200);
    if (!enabled_ || Clock::now() - last_drawn_at_ < kRedrawAfter) return;
    last_drawn_at_ = Clock::now();
    is_shown_ = true;
    fmt::print(stderr, "\r{} of about {} keys\x1b[K", count_text(static_cast<double>(seen)),
               count_text(static_cast<double>(std::max(total_keys_, seen))));
    std::fflush(stderr);
  }

 private:
  using Clock = std::chrono::steady_clock;

  bool enabled_ = isatty(STDERR_FILENO) == 1;
  std::uint64_t total_keys_;
  bool is_shown_ = false;
  Clock::time_point last_drawn_at_ = Clock::now();
};

}  // namespace ringhold::client
