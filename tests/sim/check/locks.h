// Checks locks that clients take with SET key value NX PX time, or with HSETEX, and never release: nobody
// else may get a lock before its time is over, counted from when its owner asked for it, and it must be free
// soon afterwards.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "common/reactor/clock.h"

namespace ringhold::sim {

struct LockTry {
  enum class Outcome : std::uint8_t {
    kTaken,    // it is the client's
    kRefused,  // it is another's
    kUnknown,  // no answer, or one that leaves it open
  };
  std::string key;
  std::string client;
  std::chrono::milliseconds time_to_live{0};
  MonoTime sent;
  MonoTime returned = MonoTime::max();
  Outcome outcome = Outcome::kUnknown;
};

struct LockRules {
  std::chrono::milliseconds early{0};  // so much sooner it may be free
  std::chrono::milliseconds late{0};   // ... and so much later
  std::chrono::milliseconds patience{
      0};  // so long after it was sent, what had no answer may still take effect
};

// What was broken, with the evidence; empty: nothing.
std::string check_locks(const std::vector<LockTry>& tries, const LockRules& rules);

}  // namespace ringhold::sim
