// WaitReport: collects the long waits of one event loop at each periodic tick.
//
// Each component that can make others wait has a method `void report_waits(WaitReport&) const`, which adds
// its oldest wait of each kind. Components are polled, so beginning or ending a wait costs nothing. Clients
// that block by their own choice, as in BLPOP, are not reported.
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

#include "common/reactor/clock.h"
#include "common/reactor/long_wait.h"

namespace ringhold {

// The name of a wait: a literal of lower-case words with hyphens. It is a metric label, so never change a
// name.
struct WaitName {
  explicit consteval WaitName(const char* literal) : text(literal) {}
  std::string_view text;
};

// Adds `wait` to `waits`. Only the longest wait of each name is kept, and `waits` stays sorted longest first.
void merge_wait(std::vector<LongWait>& waits, LongWait wait);

class WaitReport {
 public:
  explicit WaitReport(const Clock& clock) : clock_(clock) {}

  // Reports a wait that began at `since`. The reason is formatted only if the wait is long.
  template <typename... Args>
  void add(WaitName name, MonoTime since, fmt::format_string<Args...> reason, Args&&... args) {
    if (clock_.turn_time() - since >= limits::kLongWait)
      add_long_wait(name, since, fmt::format(reason, std::forward<Args>(args)...));
  }
  // Like add(), for a component that does not record when its wait began. The wait counts from the first of
  // the consecutive ticks that reported this name and `instance`. `instance` is any number that changes when
  // one wait ends and another begins, so that many short waits are not mistaken for one long wait.
  template <typename... Args>
  void add_ongoing(WaitName name, std::uint64_t instance, fmt::format_string<Args...> reason,
                   Args&&... args) {
    add(name, first_reported_at(name, instance), reason, std::forward<Args>(args)...);
  }

  // Ends a tick, and returns its long waits, longest first.
  std::vector<LongWait> take();

 private:
  // A wait that add_ongoing() has reported in consecutive ticks.
  struct OngoingWait {
    std::string_view name;
    std::uint64_t instance = 0;
    MonoTime since{};
    bool is_reported = false;  // True if the wait was reported in the current tick.
  };

  void add_long_wait(WaitName name, MonoTime since, std::string reason);
  MonoTime first_reported_at(WaitName name, std::uint64_t instance);
  // Reports the time for which the event loop itself was busy since the last tick.
  void add_busy_time();

  const Clock& clock_;
  std::vector<LongWait> waits_;
  std::vector<OngoingWait> ongoing_waits_;
  std::optional<std::chrono::microseconds> busy_time_;  // Clock::busy_time() at the last tick.
};

}  // namespace ringhold
