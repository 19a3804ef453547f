// OneAtATime: runs tasks that go from loop to loop one after the other. Thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <utility>

namespace ringhold {

class OneAtATime {
 public:
  // Calls `begin` now, or on the thread that ends the task before it. Each task must call end() once.
  void add(std::function<void()> begin) {
    {
      const std::scoped_lock lock(mutex_);
      if (std::exchange(is_running_, true)) return waiting_.push_back(std::move(begin));
    }
    begin();
  }
  void end() {
    std::function<void()> next;
    {
      const std::scoped_lock lock(mutex_);
      is_running_ = !waiting_.empty();
      if (!is_running_) return;
      next = std::move(waiting_.front());
      waiting_.pop_front();
    }
    next();
  }

 private:
  std::mutex mutex_;
  std::deque<std::function<void()>> waiting_;
  bool is_running_ = false;
};

}  // namespace ringhold
