// HandshakeQueue: limits the steps of incoming TLS handshakes in one turn of a loop.
//
// A step costs up to a millisecond. Without a limit, a thousand clients that connect at once would delay all
// replies, and a leader's heartbeats, for longer than an election takes. A stream that has to wait stops
// reading, so its bytes stay in the kernel.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

namespace ringhold {

class StreamCore;

class HandshakeQueue {
 public:
  // Whether `core`, whose socket is readable, may take a step now. If not, it is queued, and gets
  // resume_turn() when it may. Handshakes that have begun go first, so that an overload does not make all of
  // them time out.
  bool admit(StreamCore& core, bool has_begun);
  void remove(StreamCore& core);
  void end_turn();

 private:
  std::deque<StreamCore*> waiting_;
  std::vector<StreamCore*> resumed_;  // each has a step reserved
  std::size_t steps_ = 0;             // taken in this turn
};

}  // namespace ringhold
