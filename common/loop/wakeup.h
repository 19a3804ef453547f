// Wakeup: lets any thread make a libuv loop call a function. Several signals may be merged into one call.
//
// It stands in for uv_async_t. Before libuv 1.45, a loop that is woken by uv_async_send spins and then yields
// until the sender has returned from that call. On a shared core the woken thread usually preempts the sender,
// so most wake-ups would waste tens of microseconds and the rest of the loop's time slice.
//
// All methods except signal() belong to the loop's thread.
#pragma once

#include <uv.h>

#include <functional>
#include <utility>

namespace ringhold {

class Wakeup {
 public:
  explicit Wakeup(std::function<void()> on_signal) : on_signal_(std::move(on_signal)) {}
  ~Wakeup();
  Wakeup(const Wakeup&) = delete;
  Wakeup& operator=(const Wakeup&) = delete;

  // Returns false if the process has no file descriptor left. Otherwise close() must be called later.
  [[nodiscard]] bool open(uv_loop_t* loop);
  void signal() const;
  // Sets whether the loop keeps running for this object alone. After open(), it does.
  void keep_loop_alive(bool keeps);
  // This object must live until the loop has called `on_closed`. Later signals have no effect.
  void close(std::function<void()> on_closed = nullptr);

 private:
  uv_handle_t* handle() { return reinterpret_cast<uv_handle_t*>(&poll_); }

  std::function<void()> on_signal_;
  std::function<void()> on_closed_;
  uv_poll_t poll_{};
  int descriptor_ = -1;
};

}  // namespace ringhold
