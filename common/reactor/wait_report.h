// WaitReport: collects, at a periodic tick, what has been waiting for long on one loop.
//
// Whatever makes others wait has a method `void report_waits(WaitReport&) const`, which adds its oldest wait
// of each kind. It is only asked, so a wait costs nothing when it begins or ends. Clients that wait by their
// own wish, as in BLPOP, are not reported.
//
//   if (!queue_.empty()) waits.add(WaitName("fence"), queue_.front().since, "{} slots are fenced", count);
//
// Each name has a row in docs/waits.md. A reason is a plain sentence, and contains no keys or values.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/long_wait.h"
#include "common/reactor/clock.h"

namespace ringhold {

// A literal of lower-case words with hyphens. It is a label of a metric, so it never changes.
struct WaitName {
  explicit consteval WaitName(const char* literal) : text(literal) {}
  std::string_view text;
};

// Keeps one wait per name, the longest, and keeps `waits` sorted with the longest first.
void merge_wait(std::vector<LongWait>& waits, LongWait wait);

class WaitReport {
 public:
  explicit WaitReport(const Clock& clock) : clock_(clock) {}

  // Something has waited since that time. The reason is formatted only if that is long.
  template <typename... Args>
  void add(WaitName name, MonoTime since, fmt::format_string<Args...> reason, Args&&... args) {
    if (clock_.turn_time() - since >= limits::kLongWait)
      add_long(name, since, fmt::format(reason, std::forward<Args>(args)...));
  }
  // For an owner that keeps no time: the wait counts from the first of the ticks in a row that have reported
  // this name with this `instance`. That is any number which changes when the wait has ended and another has
  // begun, so that many short waits are not taken for a long one.
  template <typename... Args>
  void add_ongoing(WaitName name, std::uint64_t instance, fmt::format_string<Args...> reason,
                   Args&&... args) {
    add(name, first_seen(name, instance), reason, std::forward<Args>(args)...);
  }

  // Ends a tick: returns its long waits, the longest first.
  std::vector<LongWait> take();

 private:
  struct Ongoing {
    std::string_view name;
    std::uint64_t instance = 0;
    MonoTime since{};
    bool is_reported = false;  // in this tick
  };

  void add_long(WaitName name, MonoTime since, std::string reason);
  MonoTime first_seen(WaitName name, std::uint64_t instance);
  void add_busy_time();

  const Clock& clock_;
  std::vector<LongWait> waits_;
  std::vector<Ongoing> ongoing_;
  std::optional<std::chrono::microseconds> busy_time_;  // the clock's, at the last tick
};

}  // namespace ringhold
