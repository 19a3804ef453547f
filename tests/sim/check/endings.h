// Endings checks that what is under way ends in time. It is told again and again what is under way now; a
// name that is missing once has ended.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>

#include "common/reactor/clock.h"

namespace ringhold::sim {

class Endings {
 public:
  struct Activity {
    std::string name;  // two activities that follow each other without a gap need different names
    std::chrono::milliseconds time_max{};
  };

  // Returns the first activity that has lasted too long, in words; empty if there is none.
  std::string observe(MonoTime now, std::span<const Activity> under_way);

 private:
  std::map<std::string, MonoTime> since_;
};

}  // namespace ringhold::sim
