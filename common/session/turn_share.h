// TurnShare: keeps the turns of a loop short, no matter how much clients send at once.
//
// A session with much work, such as a long pipeline or a large reply, calls over() after each piece. If the
// turn has lasted long enough, it calls wait() and continues in a later turn, after the input and timers of
// all others. Waiting sessions are served in order. One object per loop.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "common/base/guard.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold {

class TurnShare {
 public:
  class Waiter {
   public:
    virtual void on_share() = 0;

   protected:
    ~Waiter() = default;
  };

  explicit TurnShare(World& world) : clock_(world.clock), scheduler_(world.scheduler) {}
  TurnShare(const TurnShare&) = delete;
  TurnShare& operator=(const TurnShare&) = delete;

  // Whether clients' work has taken limits::kTurnTime in this turn, not counting other work before it. `now`
  // must have been read from the clock just now.
  bool over(MonoTime now) const { return now - std::max(clock_.turn_time(), began_) >= limits::kTurnTime; }
  bool over() const { return over(clock_.now()); }
  // on_share() is called once, in a later turn. A waiter that is destroyed must call leave() first.
  void wait(Waiter& waiter);
  void leave(Waiter& waiter) { std::erase(line_, &waiter); }
  // For how long sessions have been waiting since the last call.
  MonoTime::duration take_waited_time() { return std::exchange(waited_, {}); }

 private:
  void serve_next_turn();
  void serve();

  Clock& clock_;
  Scheduler& scheduler_;
  std::deque<Waiter*> line_;
  MonoTime began_{};      // when the waiting sessions were last served
  bool planned_ = false;  // serve() is scheduled
  MonoTime planned_at_{};
  MonoTime::duration waited_{};
  Guard guard_;
};

}  // namespace ringhold
