// SerialTaskQueue: runs asynchronous tasks one after another, even if they move between event loops. It is
// thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <utility>

namespace ringhold {

class SerialTaskQueue {
 public:
  // Calls `begin` now, or later on the thread that ends the previous task. Each task must call end() exactly
  // once.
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
