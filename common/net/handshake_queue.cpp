#include "common/net/handshake_queue.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/net/stream_core.h"

namespace ringhold {

bool HandshakeQueue::admit(StreamCore& core, Rank rank, MonoTime now) {
  if (steps_ == 0) first_step_at_ = now;
  const bool has_time = rank == Rank::kLink || now - first_step_at_ < limits::kTurnHandshakeTime;
  if (!has_time && std::ranges::find(resumed_, &core) != resumed_.end()) return false;
  const bool is_reserved = std::erase(resumed_, &core) > 0;
  const bool is_first = std::ranges::all_of(waiting_, [](const auto& line) { return line.empty(); });
  if (is_reserved || (has_time && is_first && steps_ + resumed_.size() < limits::kTurnHandshakeStepsMax)) {
    ++steps_;
    return true;
  }
  waiting_[static_cast<std::size_t>(rank)].push_back(&core);
  return false;
}

void HandshakeQueue::remove(StreamCore& core) {
  for (auto& line : waiting_) std::erase(line, &core);
  std::erase(resumed_, &core);
}

void HandshakeQueue::end_turn() {
  steps_ = 0;
  for (auto& line : waiting_) {
    while (!line.empty() && resumed_.size() < limits::kTurnHandshakeStepsMax) {
      resumed_.push_back(line.front());
      line.pop_front();
    }
  }
  for (StreamCore* core : resumed_) core->resume_turn();
}

}  // namespace ringhold
