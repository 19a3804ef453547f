// CommitClock measures time in commits, so that one bound holds for fast and slow disks and networks.
//
// It ticks when every shard has committed all that its log held at the last tick, and a round trip has
// passed. Commands that need one commit after the other take a tick each, however long a commit is. A command
// that waits while its shard commits other entries sees the clock go on. A shard that commits nothing stops
// it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "common/reactor/clock.h"

namespace ringhold::sim {

class CommitClock {
 public:
  // A shard's log, as its leader has it.
  struct Log {
    std::string shard;
    std::uint64_t last = 0;
    std::uint64_t committed = 0;
  };

  CommitClock(MonoTime now, std::chrono::microseconds round_trip) : round_trip_(round_trip), ticks_{now} {}

  // Times may not go back. A shard without a leader is left out.
  void observe(MonoTime now, std::span<const Log> logs);
  // The ticks after `time`.
  std::size_t ticks_since(MonoTime time) const;

 private:
  std::chrono::microseconds round_trip_;
  std::vector<MonoTime> ticks_;
  std::map<std::string, std::uint64_t> awaited_;  // by shard: its last entry at the last tick
};

}  // namespace ringhold::sim
