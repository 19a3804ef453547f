// The two clocks of a process, and its randomness. Real: common/net. Simulated: tests/sim.
#pragma once

#include <chrono>
#include <cstdint>

#include "common/base/ids.h"

namespace ringhold {

struct MonotonicTag {
  using duration = std::chrono::microseconds;
  using rep = duration::rep;
  using period = duration::period;
  // NOLINTNEXTLINE(readability-identifier-naming): the name that std::chrono asks for
  static constexpr bool is_steady = true;
};
// A point on the monotonic clock (CLOCK_BOOTTIME on Linux, which also runs during suspend).
using MonoTime = std::chrono::time_point<MonotonicTag, std::chrono::microseconds>;

class Clock {
 public:
  virtual ~Clock() = default;
  // The time at which this loop turn began: cheap, and the same for all that happens in one turn.
  virtual MonoTime turn_time() const = 0;
  // Reads the clock now, for what must not be late (leases, slow log).
  virtual MonoTime now() const = 0;
  // Stays the same for some milliseconds (limits::kClockTickMax), and is much cheaper to ask than now(): who
  // only wants to know whether something took long looks whether it has changed.
  virtual MonoTime tick() const { return now(); }
  // The sum of this loop's past turns that took limits::kBusyAfter or longer.
  virtual std::chrono::microseconds busy_time() const { return {}; }
  // turn_time() by a clock that stands still during those turns. For time-outs that judge others: while this
  // loop computes, it neither asks them anything nor hears them.
  MonoTime listening_time() const { return turn_time() - busy_time(); }
  // Milliseconds since the Unix epoch at which this loop turn began. May jump, either way.
  virtual UnixMs wall_ms() const = 0;
  // The microseconds of that moment beyond wall_ms(), from 0 to 999.
  virtual std::uint32_t wall_microseconds() const { return 0; }
};

class Rng {
 public:
  virtual ~Rng() = default;
  virtual std::uint64_t next() = 0;  // uniform over all 64-bit values
};

}  // namespace ringhold
