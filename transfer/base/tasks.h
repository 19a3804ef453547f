// Tasks: runs functions that wait, side by side on one loop. Each has a stack of its own, so its code reads
// as if it blocked; only one runs at a time, and another one only while it waits.
//
// A task waits for a condition, which is looked at again after each wake() and whenever another task has run.
// So a callback from the loop changes some state and calls wake(); it never runs a task's code itself.
//
// Destroying a task that has not ended cancels it: its wait throws, and its stack unwinds. So code in a task
// must not catch (...), and must not wait in a destructor or a catch block.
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
  ~Tasks();  // all tasks must have been destroyed

  const World& world() const { return world_; }
  MonoTime now() const { return world_.clock.now(); }
  // The wall clock now, also late in a long turn.
  UnixMs wall_ms() const;

  // `body` begins later in this turn.
  [[nodiscard]] std::unique_ptr<Task> spawn(std::function<void()> body);
  // Conditions may have changed.
  void wake();

  // --- within a task ---
  void wait(const Condition& condition);
  // False if the time has passed first.
  bool wait_for(const Condition& condition, std::chrono::microseconds timeout);
  void sleep(std::chrono::microseconds time);
  // Lets the loop turn once.
  void yield();
  // The same, if the task has been computing for limits::kTaskSliceTime.
  void yield_if_due();

  // Calls start(callback), and returns what the callback gets. After a cancellation the callback does
  // nothing.
  template <typename T, typename Start>
  T await(Start&& start) {
    const auto outcome =
        std::make_shared<std::optional<T>>();  // shared with a callback that may come too late
    start(guard_.wrap([this, outcome](T value) {
      outcome->emplace(std::move(value));
      wake();
    }));
    wait([&outcome] { return outcome->has_value(); });
    return std::move(**outcome);
  }

  // Calls work(0) to work(count - 1), up to `width` at a time. The first error cancels the others.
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
  Task* running_ = nullptr;
  MonoTime slice_began_{};
  bool runs_soon_ = false;
  std::unique_ptr<Timer> timer_;
  Guard guard_;
};

}  // namespace ringhold::transfer
