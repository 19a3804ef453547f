// Loop: a libuv loop with its clock and scheduler; one for each thread that serves connections.
//
// A turn is what happens between two waits for the kernel. All of libuv's callbacks enter through a
// CallbackScope; when it ends, deferred tasks run; before the loop waits again, and once after all events of
// a wait were handled, the flush hook runs (common/net/uv_network.h sends what the turn has produced).
//
// Life: it must not be running when it is destroyed. Everything that uses it (timers, streams, listeners) is
// destroyed before; pending deferred and posted tasks are dropped. Only now(), post() and
// turn_began() may be called from other threads.
#pragma once

#include <uv.h>

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "common/base/limits.h"
#include "common/loop/wakeup.h"
#include "common/reactor/clock.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

class Loop final : public Clock, public Scheduler {
 public:
  Loop();
  ~Loop() override;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Runs until stop(). May be called again.
  void run();
  // Loop thread only; from another thread: post([&loop] { loop.stop(); }).
  void stop() { uv_stop(&uv_); }
  // Waits for at most one batch of events and handles it. For tests, which look at conditions in between.
  void run_once() { uv_run(&uv_, UV_RUN_ONCE); }
  // Drops pending tasks, with everything they own. Precondition: the loop is not running.
  void drop_tasks();

  // Clock
  MonoTime turn_time() const override;
  MonoTime now() const override;
  MonoTime tick() const override;
  // Includes the time for which the process stood still between two turns: see PauseWatch.
  std::chrono::microseconds busy_time() const override { return busy_time_; }
  UnixMs wall_ms() const override;
  std::uint32_t wall_microseconds() const override;
  // When the present turn began; nullopt while the loop waits for the kernel.
  std::optional<MonoTime> turn_began() const;

  // Scheduler
  std::unique_ptr<Timer> make_timer(std::function<void()> on_fire) override;
  void defer(std::function<void()> task) override { deferred_.push_back(std::move(task)); }
  void at_turn_end(std::function<void()> task) override { at_turn_end_.push_back(std::move(task)); }
  void set_long_turn_hook(std::function<void()> hook) override { long_turn_hook_ = std::move(hook); }
  void post(std::function<void()> task) override;

  // For the parts of common/net.
  static Loop& of(const uv_loop_t* uv) { return *static_cast<Loop*>(uv->data); }
  uv_loop_t* uv() { return &uv_; }
  // Keeps `object` alive until the current callbacks have returned.
  void destroy_after_tasks(std::shared_ptr<void> object) { to_destroy_.push_back(std::move(object)); }
  void set_flush_hook(std::function<void()> hook) { flush_hook_ = std::move(hook); }
  // Makes the next wait for events return at once, because there is more to do.
  void want_turn();
  // The buffer for reading sockets; the next read of any stream overwrites it.
  uv_buf_t read_buffer() {
    return uv_buf_init(read_buffer_.data(), static_cast<unsigned>(read_buffer_.size()));
  }

 private:
  friend class CallbackScope;

  void enter() {
    if (stale_) refresh();
  }
  void leave() {
    if (!deferred_.empty() || !to_destroy_.empty()) drain();
  }
  void refresh() const;
  void schedule_pulse();
  void drain();
  void run_posted();
  void flush();
  void end_turn();
  void close_handles();

  uv_loop_t uv_{};
  uv_prepare_t prepare_{};
  uv_check_t check_{};
  uv_idle_t idle_{};
  Wakeup wakeup_{[this] { run_posted(); }};
  bool draining_ = false;

  mutable bool stale_ = true;  // the cached times must be read again
  mutable MonoTime turn_time_{};
  mutable UnixMs wall_ms_ = 0;
  mutable std::chrono::microseconds wall_time_{};
  mutable std::atomic<MonoTime::rep> turn_began_{0};  // turn_time_ for other threads; 0 between turns
  mutable std::chrono::microseconds busy_time_{0};
  MonoTime turn_ended_at_ = MonoTime::max();
  std::unique_ptr<Timer> pulse_;  // causes regular turns, so that a pause shows as a gap between two

  std::vector<std::function<void()>> deferred_;
  std::vector<std::function<void()>> at_turn_end_;
  std::vector<std::shared_ptr<void>> to_destroy_;
  std::function<void()> flush_hook_;
  std::function<void()> long_turn_hook_;

  std::mutex posted_mutex_;
  std::vector<std::function<void()>> posted_;

  std::array<char, limits::kReadChunkBytes> read_buffer_;
};

// Must be on the stack of every function that libuv calls.
class CallbackScope {
 public:
  explicit CallbackScope(Loop& loop) : loop_(loop) { loop_.enter(); }
  ~CallbackScope() { loop_.leave(); }
  CallbackScope(const CallbackScope&) = delete;
  CallbackScope& operator=(const CallbackScope&) = delete;

 private:
  Loop& loop_;
};

}  // namespace ringhold
