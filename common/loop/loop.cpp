#include "common/loop/loop.h"

#include <ctime>
#include <utility>

#include "common/base/check.h"
#include "common/loop/uv_timer.h"
#include "common/reactor/beat.h"
#include "common/reactor/pause_watch.h"

namespace ringhold {

namespace {

std::chrono::microseconds read_clock(clockid_t id) {
  timespec at{};
  INVARIANT(clock_gettime(id, &at) == 0);
  return std::chrono::seconds(at.tv_sec) + std::chrono::microseconds(at.tv_nsec / 1000);
}

template <typename Handle>
Loop& loop_of(Handle* handle) {
  return *static_cast<Loop*>(handle->data);
}

}  // namespace

Loop::Loop() {
  INVARIANT(uv_loop_init(&uv_) == 0);
  INVARIANT(uv_prepare_init(&uv_, &prepare_) == 0);
  INVARIANT(uv_check_init(&uv_, &check_) == 0);
  INVARIANT(uv_idle_init(&uv_, &idle_) == 0);
  uv_.data = this;
  prepare_.data = check_.data = idle_.data = this;
  INVARIANT(wakeup_.open(&uv_));
  // Timers and closings may have produced output: out with it before the loop waits. What happens after the
  // wait is a new turn with a new time.
  uv_prepare_start(&prepare_, [](uv_prepare_t* prepare) { loop_of(prepare).end_turn(); });
  uv_check_start(&check_, [](uv_check_t* check) { loop_of(check).end_turn(); });
  pulse_ = std::make_unique<UvTimer>(*this, [this] { schedule_pulse(); });
  schedule_pulse();
}

// A server has other work at the same beat, so this does not wake it more often.
void Loop::schedule_pulse() {
  pulse_->start(until_beat(now(), limits::kPingInterval));
}

Loop::~Loop() {
  // A task may own a stream, which closes its handles, which is work for the last run below.
  drop_tasks();
  flush_hook_ = nullptr;
  long_turn_hook_ = nullptr;
  pulse_.reset();
  close_handles();
  // Requests to the disk are waited for, also if somebody has said stop() to a loop that was not running.
  while (uv_run(&uv_, UV_RUN_DEFAULT) != 0) {
  }
  std::exchange(to_destroy_, {});
  INVARIANT(uv_loop_close(&uv_) == 0);  // else something that hung on this loop has outlived it
}

void Loop::drop_tasks() {
  // The thread of a name lookup may still post.
  const auto take_posted = [this] {
    const std::scoped_lock lock(posted_mutex_);
    return std::exchange(posted_, {});
  };
  // Destroying a task may add others.
  for (bool has_dropped = true; has_dropped;) {
    has_dropped = !std::exchange(deferred_, {}).empty();
    has_dropped = !std::exchange(at_turn_end_, {}).empty() || has_dropped;
    has_dropped = !take_posted().empty() || has_dropped;
    has_dropped = !std::exchange(to_destroy_, {}).empty() || has_dropped;
  }
}

void Loop::close_handles() {
  uv_close(reinterpret_cast<uv_handle_t*>(&prepare_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&check_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&idle_), nullptr);
  wakeup_.close();
}

void Loop::run() {
  uv_run(&uv_, UV_RUN_DEFAULT);
}

void Loop::refresh() const {
  turn_time_ = MonoTime(read_clock(CLOCK_BOOTTIME));
  wall_time_ = read_clock(CLOCK_REALTIME);
  wall_ms_ = std::chrono::duration_cast<std::chrono::milliseconds>(wall_time_).count();
  stale_ = false;
  if (turn_time_ - limits::kPausedAfter >= turn_ended_at_) busy_time_ += turn_time_ - turn_ended_at_;
  turn_began_.store(turn_time_.time_since_epoch().count(), std::memory_order_relaxed);
}

void Loop::end_turn() {
  if (!at_turn_end_.empty()) enter();
  flush();
  if (std::exchange(stale_, true)) return;
  turn_began_.store(0, std::memory_order_relaxed);
  turn_ended_at_ = now();
  const auto took = turn_ended_at_ - turn_time_;
  if (took < limits::kBusyAfter) return;
  busy_time_ += took;
  if (!long_turn_hook_) return;
  // The hook begins the next turn, so the loop must not wait before it has ended that turn.
  const CallbackScope scope(*this);
  long_turn_hook_();
  want_turn();
}

std::optional<MonoTime> Loop::turn_began() const {
  const MonoTime::rep began = turn_began_.load(std::memory_order_relaxed);
  if (began == 0) return std::nullopt;
  return MonoTime(std::chrono::microseconds(began));
}

MonoTime Loop::turn_time() const {
  if (stale_) refresh();
  return turn_time_;
}

MonoTime Loop::now() const {
  return MonoTime(read_clock(CLOCK_BOOTTIME));
}

MonoTime Loop::tick() const {
  return MonoTime(read_clock(CLOCK_MONOTONIC_COARSE));
}

UnixMs Loop::wall_ms() const {
  if (stale_) refresh();
  return wall_ms_;
}

std::uint32_t Loop::wall_microseconds() const {
  if (stale_) refresh();
  return static_cast<std::uint32_t>(wall_time_.count() % 1000);
}

std::unique_ptr<Timer> Loop::make_timer(std::function<void()> on_fire) {
  return std::make_unique<UvTimer>(*this, std::move(on_fire));
}

void Loop::post(std::function<void()> task) {
  std::unique_lock lock(posted_mutex_);
  const bool is_first = posted_.empty();
  posted_.push_back(std::move(task));
  lock.unlock();
  if (is_first) wakeup_.signal();
}

void Loop::run_posted() {
  const CallbackScope scope(*this);
  std::vector<std::function<void()>> tasks;
  {
    const std::scoped_lock lock(posted_mutex_);
    tasks.swap(posted_);
  }
  for (auto& task : tasks) {
    task();
    leave();  // each one is a callback of its own
  }
}

void Loop::drain() {
  if (draining_) return;
  draining_ = true;
  // Tasks may defer more tasks; those run in the same turn too.
  while (!deferred_.empty()) {
    auto tasks = std::exchange(deferred_, {});
    for (auto& task : tasks) {
      task();
      task = nullptr;  // what it held goes before the next one runs
    }
  }
  while (!to_destroy_.empty()) std::exchange(to_destroy_, {});
  draining_ = false;
}

void Loop::flush() {
  leave();  // what was deferred outside of any callback, for instance before the loop ran
  while (!at_turn_end_.empty()) {
    for (const auto& task : std::exchange(at_turn_end_, {})) {
      task();
      leave();
    }
  }
  if (flush_hook_) flush_hook_();
  // Room in a stream lets its owner go on, at once or in a deferred task: what that produces is still to
  // leave, and it may end a turn once more.
  const bool goes_on = !deferred_.empty();
  leave();
  if (goes_on || !at_turn_end_.empty()) want_turn();
}

void Loop::want_turn() {
  uv_idle_start(&idle_, [](uv_idle_t* idle) { uv_idle_stop(idle); });
}

}  // namespace ringhold
