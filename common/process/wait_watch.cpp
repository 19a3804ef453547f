#include "common/process/wait_watch.h"

#include <algorithm>

#include "common/base/log.h"
#include "common/reactor/wait_report.h"

namespace ringhold {

namespace {

double seconds_waited(std::chrono::milliseconds waited) {
  return std::chrono::duration<double>(waited).count();
}

}  // namespace

void WaitWatch::update(std::size_t loop, MonoTime now, std::vector<LongWait> waits) {
  const std::scoped_lock lock(mutex_);
  if (waits.empty() && waits_.empty()) return;
  if (loop >= waits_by_loop_.size()) waits_by_loop_.resize(loop + 1);
  waits_by_loop_[loop] = std::move(waits);
  waits_.clear();
  for (const std::vector<LongWait>& of_loop : waits_by_loop_) {
    for (const LongWait& wait : of_loop) merge_wait(waits_, wait);
  }
  for (const LongWait& wait : waits_) record(wait, now);
  record_ends();
}

// If a wait begins too soon after the last log line, it is logged later, provided that it is still in
// progress.
void WaitWatch::record(const LongWait& wait, MonoTime now) {
  History& history = histories_[wait.name];
  if (!history.waited) ++long_wait_count_;
  history.waited = std::max(history.waited.value_or(wait.waited), wait.waited);
  if (history.is_logged || (history.logged_at && now - *history.logged_at < limits::kWaitLogInterval)) return;
  history.is_logged = true;
  history.logged_at = now;
  const std::uint64_t unlogged_waits = std::exchange(history.unlogged_waits, 0);
  log::warn("wait '{}' has lasted {:.1f} s: {}{}", wait.name, seconds_waited(wait.waited), wait.reason,
            unlogged_waits == 0 ? "" : fmt::format(" (and {} more like it)", unlogged_waits));
}

void WaitWatch::record_ends() {
  for (auto& [name, history] : histories_) {
    const auto is_same = [&ended = name](const LongWait& wait) { return wait.name == ended; };
    if (!history.waited || std::any_of(waits_.begin(), waits_.end(), is_same)) continue;
    if (std::exchange(history.is_logged, false)) {
      log::info("wait '{}' has ended after {:.1f} s", name, seconds_waited(*history.waited));
    } else {
      ++history.unlogged_waits;
    }
    history.waited.reset();
  }
}

std::vector<LongWait> WaitWatch::waits() const {
  const std::scoped_lock lock(mutex_);
  return waits_;
}

void WaitWatch::add_info(std::vector<std::pair<std::string, std::string>>& fields) const {
  const std::scoped_lock lock(mutex_);
  fields.emplace_back("long_waits", std::to_string(waits_.size()));
  fields.emplace_back("long_waits_total", std::to_string(long_wait_count_));
  for (const LongWait& wait : waits_) {
    // Clients split an INFO field at these characters.
    std::string reason = wait.reason;
    std::replace(reason.begin(), reason.end(), ',', ';');
    std::replace_if(
        reason.begin(), reason.end(), [](char c) { return c == '=' || c == '\r' || c == '\n'; }, ' ');
    fields.emplace_back("wait_" + wait.name, fmt::format("ms={},reason={}", wait.waited.count(), reason));
  }
}

void WaitWatch::write_metrics(MetricsWriter& out) const {
  const std::scoped_lock lock(mutex_);
  out.family("ringhold_long_waits_total", MetricsWriter::Kind::kCounter,
             "Waits that have lasted 2 s or more.")
      .sample(static_cast<double>(long_wait_count_));
  if (waits_.empty()) return;
  out.family("ringhold_wait_seconds", MetricsWriter::Kind::kGauge,
             "For how long the oldest wait of this name has lasted; absent below 2 s.");
  for (const LongWait& wait : waits_) out.sample({{"wait", wait.name}}, seconds_waited(wait.waited));
}

}  // namespace ringhold
