// Scheduler: runs tasks later on this loop.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace ringhold {

// A timer. Destroying it cancels it. Its callback may restart, stop or destroy it.
class Timer {
 public:
  virtual ~Timer() = default;
  // Fires once after `delay` (>= 0), replacing an earlier start().
  virtual void start(std::chrono::microseconds delay) = 0;
  virtual void stop() = 0;
  virtual bool active() const = 0;
};

class Scheduler {
 public:
  virtual ~Scheduler() = default;
  virtual std::unique_ptr<Timer> make_timer(std::function<void()> on_fire) = 0;
  // Runs `task` later in this loop turn, when the current callback has returned and before streams are
  // flushed. Loop thread only.
  virtual void defer(std::function<void()> task) = 0;
  // Destroys `object` with the deferred tasks: for an object one of whose functions may be on the stack.
  // Takes a unique_ptr, too; the pointer is shared because a task must be copyable.
  void destroy_later(std::shared_ptr<void> object) {
    defer([doomed = std::move(object)] {});
  }
  // Runs `task` when all input of this turn has been handled, and before streams are flushed, so that input
  // of many connections can be processed together. Loop thread only.
  virtual void at_turn_end(std::function<void()> task) = 0;
  // Runs `hook` after each turn that took limits::kBusyAfter or longer, before any timer fires. It replaces
  // the previous hook. Loop thread only.
  virtual void set_long_turn_hook(std::function<void()> hook) = 0;
  // Runs `task` on this loop in a later turn. Can be called from any thread, unlike all others.
  virtual void post(std::function<void()> task) = 0;
};

}  // namespace ringhold
