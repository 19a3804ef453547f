// LossLog writes the log lines about popped elements that may have been lost. An outage produces the same
// line for every blocked client. So a line is written immediately the first time, and its repeats are
// summarised in one later line.
//
// Owned by the Router.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "common/reactor/scheduler.h"

namespace ringhold {

class LossLog {
 public:
  using Write = std::function<void(const std::string& line)>;

  // If `write` is null, the lines go to the process's log.
  explicit LossLog(Scheduler& scheduler, Write write = nullptr);
  ~LossLog() { write_repeats(); }
  LossLog(const LossLog&) = delete;
  LossLog& operator=(const LossLog&) = delete;

  // Logs that elements which were popped from `key` may be lost, for the reason `why`.
  void add(std::string_view key, std::string_view why);

 private:
  void write_repeats();

  Write write_;
  // Writes the line that says how often each line was repeated.
  std::unique_ptr<Timer> summary_timer_;
  std::map<std::string, std::uint64_t> repeat_counts_;  // The number of repeats of each line.
};

}  // namespace ringhold
