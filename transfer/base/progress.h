// Progress: the interface through which a running command reports to its user.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold::transfer {

class Progress {
 public:
  virtual ~Progress() = default;
  // Called when a stage of the work begins, such as "checking" or "loading".
  virtual void begin(std::string_view stage) = 0;
  // Reports the progress of the current stage, in any unit. `total` is 0 if it is unknown. This may be called
  // very often.
  virtual void advance(std::uint64_t done, std::uint64_t total) = 0;
  // Replaces the status line of continuous work. This may be called every second.
  virtual void show(std::string_view state) = 0;
  // Prints a permanent line, which later progress output does not overwrite.
  virtual void say(std::string_view text) = 0;
  virtual void warn(std::string_view text) = 0;
};

}  // namespace ringhold::transfer
