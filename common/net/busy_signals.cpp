#include "common/net/busy_signals.h"

#include <pthread.h>
#include <sys/socket.h>

#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

BusySignals::~BusySignals() {
  if (!thread_) return;
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  stop_requested_.notify_one();
  INVARIANT(uv_thread_join(&*thread_) == 0);
}

void BusySignals::add(Line& line) {
  if (!std::exchange(has_tried_to_start_thread_, true)) start_thread();
  const std::scoped_lock lock(mutex_);
  lines_.insert(&line);
}

void BusySignals::remove(Line& line) {
  const std::scoped_lock lock(mutex_);
  lines_.erase(&line);
}

void BusySignals::start_thread() {
  INVARIANT(pthread_getcpuclockid(pthread_self(), &cpu_clock_) == 0);
  const auto body = [](void* self) { static_cast<BusySignals*>(self)->run(); };
  uv_thread_t thread{};
  if (const int code = uv_thread_create(&thread, body, this); code != 0) {
    return log::warn(
        "cannot start a thread ({}): during a long command, others may take this server for dead",
        uv_strerror(code));
  }
  thread_ = thread;
}

void BusySignals::run() {
  std::unique_lock lock(mutex_);
  while (!is_stopping_) stop_requested_.wait_for(lock, send_if_due());
}

std::chrono::microseconds BusySignals::send_if_due() {
  // To keep an idle server cheap, the thread wakes up only once in each heartbeat interval.
  const std::optional<MonoTime> began = loop_.turn_began();
  if (!began) return limits::kHeartbeatInterval;
  const MonoTime now = loop_.now();
  const auto age = now - *began;
  if (age < limits::kBusyAfter) return limits::kBusyAfter - age;
  if (age <= limits::kBusyMax && !is_loop_blocked(now)) {
    for (Line* line : lines_) send(*line);
  }
  return limits::kBusyAfter;
}

bool BusySignals::is_loop_blocked(MonoTime now) {
  timespec used{};
  if (clock_gettime(cpu_clock_, &used) != 0) return true;  // The loop's thread has ended.
  const auto cpu_time = std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  if (std::exchange(cpu_time_, cpu_time) != cpu_time) cpu_advanced_at_ = now;
  return now - cpu_advanced_at_ >= limits::kBlockedAfter;
}

// Errors are not reported here. The loop encounters them when it next uses the stream.
void BusySignals::send(Line& line) {
  if (!line.is_clear || line.message.empty()) return;
  if (line.rest.empty() && line.session->write(line.message, line.rest) == TlsSession::Status::kFailed) {
    line.is_clear = false;
    return;
  }
  const std::string_view bytes = line.rest.view();
  const ssize_t sent = ::send(line.socket, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent > 0) line.rest.consume(static_cast<std::size_t>(sent));
}

}  // namespace ringhold
