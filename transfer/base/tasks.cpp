#include "transfer/base/tasks.h"

#include <algorithm>
#include <vector>

#include "common/base/check.h"
#include "common/fiber/fiber.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

// Thrown to unwind a cancelled task. It is not a std::exception, so that handlers for library errors do not
// catch it.
struct Cancelled {};

}  // namespace

struct Task::State {
  bool is_ready(MonoTime now) const {
    return !has_ended && (!has_begun || (until && *until <= now) || (condition != nullptr && (*condition)()));
  }

  std::function<void()> body;
  Fiber fiber{limits::kTaskStackBytes};
  const Tasks::Condition* condition = nullptr;
  std::optional<MonoTime> until;
  bool has_begun = false;
  bool has_ended = false;
  bool is_cancelled = false;
};

Task::Task(Tasks& tasks, std::uint64_t id, std::function<void()> body)
    : tasks_(tasks), id_(id), state_(std::make_unique<State>()) {
  state_->body = std::move(body);
  tasks_.tasks_.emplace(id_, this);
}

Task::~Task() {
  tasks_.tasks_.erase(id_);
  if (!state_->has_begun || state_->has_ended) return;
  state_->is_cancelled = true;
  tasks_.enter(*this);
  INVARIANT(state_->has_ended);
}

bool Task::has_ended() const {
  return state_->has_ended;
}

Tasks::Tasks(const World& world)
    : world_(world), wakeup_timer_(world.scheduler.make_timer([this] { run_ready(); })) {}

Tasks::~Tasks() {
  INVARIANT(tasks_.empty());
}

UnixMs Tasks::wall_ms() const {
  return world_.clock.wall_ms() +
         std::chrono::duration_cast<std::chrono::milliseconds>(now() - world_.clock.turn_time()).count();
}

std::unique_ptr<Task> Tasks::spawn(std::function<void()> body) {
  wake();
  return std::unique_ptr<Task>(new Task(*this, next_id_++, std::move(body)));
}

void Tasks::wake() {
  if (std::exchange(is_run_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_run_scheduled_ = false;
    run_ready();
  }));
}

// A running task may create and destroy tasks, so the iteration continues by id and not by iterator.
void Tasks::run_ready() {
  const MonoTime began = now();
  for (bool has_run = true; has_run;) {
    has_run = false;
    for (auto next = tasks_.begin(); next != tasks_.end();) {
      const std::uint64_t id = next->first;
      if (next->second->state_->is_ready(began)) {
        enter(*next->second);
        has_run = true;
      }
      next = tasks_.upper_bound(id);
    }
  }
  std::optional<MonoTime> earliest;
  for (const auto& [id, task] : tasks_) {
    if (const auto until = task->state_->until) earliest = std::min(earliest.value_or(*until), *until);
  }
  earliest ? wakeup_timer_->start(std::max(*earliest - now(), std::chrono::microseconds(1)))
           : wakeup_timer_->stop();
}

void Tasks::enter(Task& task) {
  Task::State& state = *task.state_;
  Task* const outer = std::exchange(running_task_, &task);
  time_slice_began_ = now();
  const auto body = [&state] {
    try {
      state.body();
    } catch (const Cancelled&) {
      INVARIANT(state.is_cancelled);
    }
  };
  state.has_ended = std::exchange(state.has_begun, true) ? state.fiber.resume() : state.fiber.run(body);
  running_task_ = outer;
}

void Tasks::pause(const Condition& condition, std::optional<MonoTime> until) {
  INVARIANT(running_task_ != nullptr);
  Task::State& state = *running_task_->state_;
  state.condition = &condition;
  state.until = until;
  state.fiber.pause();
  state.condition = nullptr;
  state.until.reset();
  if (state.is_cancelled) throw Cancelled();
}

void Tasks::wait(const Condition& condition) {
  if (!condition()) pause(condition, std::nullopt);
}

bool Tasks::wait_for(const Condition& condition, std::chrono::microseconds timeout) {
  if (condition()) return true;
  pause(condition, now() + timeout);
  return condition();
}

void Tasks::sleep(std::chrono::microseconds time) {
  pause([] { return false; }, now() + time);
}

void Tasks::yield() {
  await<bool>([this](auto done) { world_.scheduler.post([done] { done(true); }); });
}

void Tasks::yield_if_due() {
  if (now() - time_slice_began_ >= limits::kTaskSliceTime) yield();
}

Result<void> Tasks::run_all(std::size_t count, std::size_t width,
                            const std::function<Result<void>(std::size_t)>& work) {
  Result<void> outcome;
  std::size_t next = 0;
  std::size_t ended = 0;
  std::vector<std::unique_ptr<Task>> workers;
  while (workers.size() < std::min(count, width)) {
    workers.push_back(spawn([&] {
      while (next < count && outcome.ok()) {
        if (Result<void> one = work(next++); !one && outcome.ok()) outcome = std::move(one);
        ++ended;
      }
    }));
  }
  wait([&] { return ended == count || !outcome.ok(); });
  return outcome;
}

}  // namespace ringhold::transfer
