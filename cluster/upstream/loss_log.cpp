#include "cluster/upstream/loss_log.h"

#include <fmt/format.h>

#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/log.h"
#include "common/base/text.h"

namespace ringhold {

LossLog::LossLog(Scheduler& scheduler, Write write)
    : write_(std::move(write)), summary_timer_(scheduler.make_timer([this] { write_repeats(); })) {
  if (!write_) write_ = [](const std::string& line) { log::error("{}", line); };
}

void LossLog::add(std::string_view key, std::string_view why) {
  std::string line = fmt::format("elements of '{}' may be lost: {}", printable(key), why);
  if (const auto known = repeat_counts_.find(line); known != repeat_counts_.end()) {
    ++known->second;
    return;
  }
  write_(line);
  if (repeat_counts_.size() < limits::kLossLinesMax) repeat_counts_.emplace(std::move(line), 0);
  if (!summary_timer_->active()) summary_timer_->start(limits::kLossRepeatsAfter);
}

void LossLog::write_repeats() {
  for (const auto& [line, repeats] : std::exchange(repeat_counts_, {})) {
    if (repeats > 0) write_(fmt::format("{} (repeats of this line: {})", line, repeats));
  }
}

}  // namespace ringhold
