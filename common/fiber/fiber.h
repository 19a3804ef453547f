// Fiber: a function that may stop in the middle, however deep its calls are, and go on later.
//
// It has a stack of its own, on the caller's thread: nothing runs beside anything else. Exceptions do not
// leave it.
//
// Boost.Context's fcontext switches the stacks, without a system call. Its class `fiber` does not fit: that
// is destroyed by an exception, which Lua would catch, and supports sanitizers only in a special build of
// Boost.
#pragma once

#include <cstddef>
#include <functional>

namespace ringhold {

class Fiber {
 public:
  explicit Fiber(std::size_t stack_bytes);
  // What has not ended is abandoned, and its destructors do not run: end it first where that matters.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // True: `function` has ended; false: it has paused. Precondition: the one before has ended.
  bool run(std::function<void()> function);
  // Lets it go on behind pause(). Likewise.
  bool resume();
  // Within the function: run() or resume() returns false.
  void pause();
  bool is_inside() const { return is_inside_; }
  bool has_paused() const { return function_ != nullptr && !is_inside_; }

 private:
  // One side of a switch.
  struct Context {
    void* registers = nullptr;  // an fcontext_t; valid while the other side runs
    const void* stack_bottom = nullptr;
    std::size_t stack_bytes = 0;
    void* sanitizer_state = nullptr;  // AddressSanitizer's fake stack, or ThreadSanitizer's fiber
  };

  [[noreturn]] void run_functions(void* outside_registers);
  // Returns when `to` switches back.
  void switch_context(Context& from, Context& to);

  std::size_t mapped_bytes_;
  char* memory_ = nullptr;  // a guard page, then the stack
  std::function<void()> function_;
  bool is_inside_ = false;
  Context outside_;  // the latest caller of run() or resume(), which may be another fiber
  Context inside_;
};

}  // namespace ringhold
