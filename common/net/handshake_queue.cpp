#include "common/net/handshake_queue.h"

#include "common/base/limits.h"
#include "common/net/stream_core.h"

namespace ringhold {

bool HandshakeQueue::admit(StreamCore& core, bool has_begun) {
  const bool is_reserved = std::erase(resumed_, &core) > 0;
  if (is_reserved || (waiting_.empty() && steps_ + resumed_.size() < limits::kTurnHandshakeStepsMax)) {
    ++steps_;
    return true;
  }
  waiting_.insert(has_begun ? waiting_.begin() : waiting_.end(), &core);
  return false;
}

void HandshakeQueue::remove(StreamCore& core) {
  std::erase(waiting_, &core);
  std::erase(resumed_, &core);
}

void HandshakeQueue::end_turn() {
  steps_ = 0;
  while (!waiting_.empty() && resumed_.size() < limits::kTurnHandshakeStepsMax) {
    resumed_.push_back(waiting_.front());
    waiting_.pop_front();
    resumed_.back()->resume_turn();
  }
}

}  // namespace ringhold
