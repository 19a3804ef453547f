#include "common/fiber/fiber.h"

#include <sys/mman.h>

#include <boost/context/detail/fcontext.hpp>
#include <utility>

#include "common/base/check.h"
#include "common/base/large_bytes.h"

#if defined(__SANITIZE_ADDRESS__)
#define RINGHOLD_ASAN 1
#elif defined(__SANITIZE_THREAD__)
#define RINGHOLD_TSAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define RINGHOLD_ASAN 1
#elif __has_feature(thread_sanitizer)
#define RINGHOLD_TSAN 1
#endif
#endif
#ifdef RINGHOLD_ASAN
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#endif
#ifdef RINGHOLD_TSAN
#include <sanitizer/tsan_interface.h>
#endif

namespace ringhold {

namespace fcontext = boost::context::detail;

Fiber::Fiber(std::size_t stack_bytes) : mapped_bytes_(pages::kPageBytes + pages::round_up(stack_bytes)) {
  void* const memory = mmap(nullptr, mapped_bytes_, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) allocation_failed();
  memory_ = static_cast<char*>(memory);
  // Make the lowest page inaccessible, so that a stack overflow ends the process instead of overwriting other
  // memory.
  INVARIANT(mprotect(memory_, pages::kPageBytes, PROT_NONE) == 0);
  fiber_context_.stack_bottom = memory_ + pages::kPageBytes;
  fiber_context_.stack_bytes = mapped_bytes_ - pages::kPageBytes;
  const auto enter = [](fcontext::transfer_t from) {
    static_cast<Fiber*>(from.data)->run_functions(from.fctx);
  };
  fiber_context_.registers =
      fcontext::make_fcontext(memory_ + mapped_bytes_, fiber_context_.stack_bytes, enter);
#ifdef RINGHOLD_TSAN
  fiber_context_.sanitizer_state = __tsan_create_fiber(0);
#endif
}

Fiber::~Fiber() {
#ifdef RINGHOLD_TSAN
  __tsan_destroy_fiber(fiber_context_.sanitizer_state);
#endif
#ifdef RINGHOLD_ASAN
  // A paused function is abandoned only when its server ends, so tell LeakSanitizer that the objects to which
  // its stack points have not leaked.
  if (has_paused()) {
    __lsan_register_root_region(fiber_context_.stack_bottom, fiber_context_.stack_bytes);
    return;
  }
  // Clear AddressSanitizer's marks on the stack. The outermost frames never return, so their marks would
  // otherwise remain after the memory is unmapped.
  __asan_unpoison_memory_region(fiber_context_.stack_bottom, fiber_context_.stack_bytes);
#endif
  pages::unmap(memory_, mapped_bytes_);
}

bool Fiber::run(std::function<void()> function) {
  INVARIANT(function_ == nullptr);
  function_ = std::move(function);
  return resume();
}

bool Fiber::resume() {
  INVARIANT(has_paused());
  is_inside_ = true;
  switch_context(caller_context_, fiber_context_);
  is_inside_ = false;
  return function_ == nullptr;
}

void Fiber::pause() {
  INVARIANT(is_inside_);
  switch_context(fiber_context_, caller_context_);
}

void Fiber::run_functions(void* outside_registers) {
  caller_context_.registers = outside_registers;
#ifdef RINGHOLD_ASAN
  __sanitizer_finish_switch_fiber(nullptr, &caller_context_.stack_bottom, &caller_context_.stack_bytes);
#endif
  for (;;) {
    function_();
    function_ = nullptr;
    pause();
  }
}

// ThreadSanitizer pairs calls with returns for each fiber, so it must be told in the function that jumps.
void Fiber::switch_context([[maybe_unused]] Context& from, Context& to) {
#ifdef RINGHOLD_ASAN
  __sanitizer_start_switch_fiber(&from.sanitizer_state, to.stack_bottom, to.stack_bytes);
#endif
#ifdef RINGHOLD_TSAN
  from.sanitizer_state = __tsan_get_current_fiber();
  __tsan_switch_to_fiber(to.sanitizer_state, 0);
#endif
  to.registers = fcontext::jump_fcontext(to.registers, this).fctx;
#ifdef RINGHOLD_ASAN
  __sanitizer_finish_switch_fiber(from.sanitizer_state, &to.stack_bottom, &to.stack_bytes);
#endif
}

}  // namespace ringhold
