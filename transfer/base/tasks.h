// Tasks: cooperative multitasking on one event loop. Each task has its own stack, so its code reads like
// blocking code. Only one task runs at a time, and it runs until it waits.
//
// A task waits for a condition. The conditions are evaluated again after each wake(), and whenever another
// task has run. A callback from the loop therefore changes some state and calls wake(). It never runs a
// task's code directly.
//
// Destroying a task that has not ended cancels the task: its current wait throws, and its stack unwinds. Code
// in a task must therefore not use catch (...), and must not wait in a destructor or a catch block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/guard.h"
#include "common/base/result.h"
#include "common/reactor/world.h"

namespace ringhold::transfer {

class Tasks;

class Task {
 public:
  ~Task();
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;
  bool has_ended() const;

 private:
  friend class Tasks;
  struct State;
  Task(Tasks& tasks, std::uint64_t id, std::function<void()> body);

  Tasks& tasks_;
  std::uint64_t id_;
  std::unique_ptr<State> state_;
};

class Tasks {
 public:
  using Condition = std::function<bool()>;

  explicit Tasks(const World& world);
  ~Tasks();  // Precondition: all tasks have been destroyed.

  const World& world() const { return world_; }
  MonoTime now() const { return world_.clock.now(); }
  // Returns the current wall-clock time. Unlike the loop's cached time, it advances during a long loop
  // iteration.
  UnixMs wall_ms() const;

  // Creates a task. `body` starts later in the current loop iteration.
  [[nodiscard]] std::unique_ptr<Task> spawn(std::function<void()> body);
  // Schedules an evaluation of the tasks' conditions. Call this after changing state that a task may wait
  // for.
  void wake();

  // --- The following functions may be called only from a task. ---
  void wait(const Condition& condition);
  // Waits until `condition` holds. Returns false if the timeout expires first.
  bool wait_for(const Condition& condition, std::chrono::microseconds timeout);
  void sleep(std::chrono::microseconds time);
  // Suspends the task for one iteration of the loop.
  void yield();
  // Yields if the task has been running for at least limits::kTaskSliceTime.
  void yield_if_due();

  // Calls start(callback), waits for the callback, and returns the callback's argument. If the task has been
  // cancelled, the callback has no effect.
  template <typename T, typename Start>
  T await(Start&& start) {
    // The outcome is shared, because the callback may run after the task has been cancelled.
    const auto outcome = std::make_shared<std::optional<T>>();
    start(guard_.wrap([this, outcome](T value) {
      outcome->emplace(std::move(value));
      wake();
    }));
    wait([&outcome] { return outcome->has_value(); });
    return std::move(**outcome);
  }

  // Calls work(0) to work(count - 1), with up to `width` calls running concurrently. The first error cancels
  // the other calls and is returned.
  Result<void> run_all(std::size_t count, std::size_t width,
                       const std::function<Result<void>(std::size_t)>& work);

 private:
  friend class Task;

  void run_ready();
  void enter(Task& task);
  void pause(const Condition& condition, std::optional<MonoTime> until);

  World world_;
  std::map<std::uint64_t, Task*> tasks_;
  std::uint64_t next_id_ = 1;
  Task* running_task_ = nullptr;
  MonoTime time_slice_began_{};
  bool is_run_scheduled_ = false;
  std::unique_ptr<Timer> wakeup_timer_;
  Guard guard_;
};

}  // namespace ringhold::transfer
