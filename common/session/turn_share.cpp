#include "common/session/turn_share.h"

#include <utility>

namespace ringhold {

void TurnShare::wait(Waiter& waiter) {
  line_.push_back(&waiter);
  serve_next_turn();
}

void TurnShare::serve_next_turn() {
  if (std::exchange(planned_, true)) return;
  planned_at_ = std::max(clock_.turn_time(), began_);
  scheduler_.post(guard_.wrap([this] { serve(); }));
}

// Those who stand in line again have their share in the next turn.
void TurnShare::serve() {
  planned_ = false;
  began_ = clock_.now();
  waited_ += began_ - planned_at_;
  for (std::size_t left = line_.size(); left > 0 && !line_.empty(); --left) {
    Waiter* waiter = line_.front();
    line_.pop_front();
    waiter->on_share();
    if (over()) break;
  }
  if (!line_.empty()) serve_next_turn();
}

}  // namespace ringhold
