// HandshakeQueue: limits the steps of incoming TLS handshakes in one turn of a loop.
//
// A step costs about a millisecond. Without a limit, a thousand clients that connect at once would delay all
// replies, and a leader's heartbeats, for longer than an election takes. A stream that has to wait stops
// reading, so its bytes stay in the kernel.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "common/reactor/clock.h"

namespace ringhold {

class StreamCore;

class HandshakeQueue {
 public:
  // Links between servers are served first, then clients whose handshake has begun, then new clients.
  enum class Rank : std::uint8_t { kLink, kBegun, kNew };

  // Whether `core`, whose socket is readable, may take a step now. If not, it is queued, and gets
  // resume_turn() when it may.
  bool admit(StreamCore& core, Rank rank, MonoTime now);
  void remove(StreamCore& core);
  void end_turn();

 private:
  std::array<std::deque<StreamCore*>, 3> waiting_;  // by rank
  std::vector<StreamCore*> resumed_;                // each has a step reserved
  std::size_t steps_ = 0;                           // taken in this turn
  MonoTime first_step_at_{};
};

}  // namespace ringhold
