// Fiber: runs a function that can pause at any call depth, and be resumed later.
//
// The function has its own stack, but runs on the caller's thread, so nothing runs in parallel. Exceptions
// must not escape from the function.
//
// Boost.Context's fcontext switches the stacks without a system call. Boost's class `fiber` is not used,
// because its destructor unwinds the stack with an exception, which Lua would catch, and because it supports
// sanitizers only in a special build of Boost.
#pragma once

#include <cstddef>
#include <functional>

namespace ringhold {

class Fiber {
 public:
  explicit Fiber(std::size_t stack_bytes);
  // A paused function is abandoned, and the destructors on its stack do not run. If that matters, let the
  // function finish first.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Starts `function`. Returns true if it has finished, or false if it has paused. Precondition: the previous
  // function has finished.
  bool run(std::function<void()> function);
  // Continues the function after its call of pause(). The result has the same meaning as for run().
  bool resume();
  // Call this from within the function. It makes run() or resume() return false.
  void pause();
  bool is_inside() const { return is_inside_; }
  bool has_paused() const { return function_ != nullptr && !is_inside_; }

 private:
  // The saved state of either the fiber or its caller.
  struct Context {
    void* registers = nullptr;  // An fcontext_t, valid while the other side runs.
    const void* stack_bottom = nullptr;
    std::size_t stack_bytes = 0;
    void* sanitizer_state = nullptr;  // AddressSanitizer's fake stack, or ThreadSanitizer's fiber.
  };

  [[noreturn]] void run_functions(void* outside_registers);
  // Returns when `to` switches back.
  void switch_context(Context& from, Context& to);

  std::size_t mapped_bytes_;
  char* memory_ = nullptr;  // A guard page, followed by the stack.
  std::function<void()> function_;
  bool is_inside_ = false;
  Context caller_context_;  // The latest caller of run() or resume(), which may be another fiber.
  Context fiber_context_;
};

}  // namespace ringhold
