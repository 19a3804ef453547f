// Progress: what a command tells its user while it runs.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold::transfer {

class Progress {
 public:
  virtual ~Progress() = default;
  // A part of the work begins: "checking", "loading".
  virtual void begin(std::string_view stage) = 0;
  // How far it has come, in any unit; `total` is 0 if it is not known. It may be called very often.
  virtual void advance(std::uint64_t done, std::uint64_t total) = 0;
  // The state of work that has no end, in place of the last one. It may be called every second.
  virtual void show(std::string_view state) = 0;
  // Lines that stay.
  virtual void say(std::string_view text) = 0;
  virtual void warn(std::string_view text) = 0;
};

}  // namespace ringhold::transfer
