#include "common/reactor/wait_report.h"

#include <algorithm>

namespace ringhold {

void merge_wait(std::vector<LongWait>& waits, LongWait wait) {
  const auto same = std::find_if(waits.begin(), waits.end(),
                                 [&wait](const LongWait& other) { return other.name == wait.name; });
  if (same != waits.end()) {
    if (same->waited >= wait.waited) return;
    waits.erase(same);
  }
  const auto shorter = std::find_if(waits.begin(), waits.end(),
                                    [&wait](const LongWait& other) { return other.waited < wait.waited; });
  waits.insert(shorter, std::move(wait));
  if (waits.size() > limits::kLongWaitsMax) waits.pop_back();
}

void WaitReport::add_long_wait(WaitName name, MonoTime since, std::string reason) {
  if (reason.size() > limits::kWaitReasonBytesMax) reason.resize(limits::kWaitReasonBytesMax);
  const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.turn_time() - since);
  merge_wait(waits_, {std::string(name.text), waited, std::move(reason)});
}

MonoTime WaitReport::first_reported_at(WaitName name, std::uint64_t instance) {
  for (OngoingWait& one : ongoing_waits_) {
    if (one.name != name.text || one.instance != instance) continue;
    one.is_reported = true;
    return one.since;
  }
  ongoing_waits_.push_back({name.text, instance, clock_.turn_time(), /*is_reported=*/true});
  return clock_.turn_time();
}

// Reports the time for which the event loop itself was busy. No tick runs while the loop is busy, so this
// wait is reported after it has ended. The time before the first tick is start-up, and is not reported.
void WaitReport::add_busy_time() {
  const auto before = std::exchange(busy_time_, clock_.busy_time());
  if (!before) return;
  add(WaitName("busy"), clock_.turn_time() - (*busy_time_ - *before),
      "the process was working without a break, or was paused, and answered nobody");
}

std::vector<LongWait> WaitReport::take() {
  add_busy_time();
  std::erase_if(ongoing_waits_, [](const OngoingWait& one) { return !one.is_reported; });
  for (OngoingWait& one : ongoing_waits_) one.is_reported = false;
  return std::exchange(waits_, {});
}

}  // namespace ringhold
