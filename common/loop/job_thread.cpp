#include "common/loop/job_thread.h"

#include <uv.h>

#include <atomic>
#include <utility>

#include "common/base/check.h"
#include "common/loop/wakeup.h"

namespace ringhold {

// What the thread and the loop share. It is the one's from `given` until `done`, and the other's at all other
// times; a job without work is the last one.
struct JobThread::Thread {
  explicit Thread(Loop& on) : loop(on) { INVARIANT(uv_sem_init(&given, 0) == 0); }
  ~Thread() { uv_sem_destroy(&given); }
  Thread(const Thread&) = delete;
  Thread& operator=(const Thread&) = delete;

  void give(std::function<void()> what, std::function<void()> next);
  void carry_out();
  void on_done();
  void end();
  void destroy() {
    done.close([this] { delete this; });
  }

  Loop& loop;
  uv_thread_t id{};
  uv_sem_t given{};
  Wakeup done{[this] { on_done(); }};  // keeps the loop alive while a job is under way
  // Publishes what the work has written, because a Wakeup does not promise that.
  std::atomic<bool> is_finished = false;
  std::function<void()> work;
  std::function<void()> then;
};

std::unique_ptr<JobThread> JobThread::make(Loop& loop) {
  auto thread = std::make_unique<Thread>(loop);
  if (!thread->done.open(loop.uv())) return nullptr;
  thread->done.keep_loop_alive(false);
  const auto run = [](void* self) { static_cast<Thread*>(self)->carry_out(); };
  if (uv_thread_create(&thread->id, run, thread.get()) != 0) {
    thread.release()->destroy();
    return nullptr;
  }
  return std::unique_ptr<JobThread>(new JobThread(thread.release()));
}

void JobThread::Thread::give(std::function<void()> what, std::function<void()> next) {
  INVARIANT(then == nullptr);
  work = std::move(what);
  then = std::move(next);
  done.keep_loop_alive(true);
  uv_sem_post(&given);
}

void JobThread::Thread::carry_out() {
  for (bool is_last = false; !is_last;) {
    uv_sem_wait(&given);
    is_last = work == nullptr;
    if (!is_last) work();
    is_finished.store(true, std::memory_order_release);
    done.signal();
  }
}

void JobThread::Thread::on_done() {
  if (!is_finished.exchange(false, std::memory_order_acquire)) return;
  const CallbackScope scope(loop);
  done.keep_loop_alive(false);
  const auto work_done = std::exchange(work, nullptr);
  const auto next = std::exchange(then, nullptr);
  next();
}

// The thread has already finished, so this does not block.
void JobThread::Thread::end() {
  INVARIANT(uv_thread_join(&id) == 0);
  destroy();
}

JobThread::~JobThread() {
  thread_->give(nullptr, [thread = thread_] { thread->end(); });
}

void JobThread::start(std::function<void()> work, std::function<void()> then) {
  INVARIANT(work != nullptr && then != nullptr);
  thread_->give(std::move(work), std::move(then));
}

}  // namespace ringhold
