#include "dataserver/lua/fiber.h"

#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "common/base/check.h"

#if defined(__SANITIZE_ADDRESS__)
#define RINGHOLD_ASAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define RINGHOLD_ASAN 1
#endif
#endif
#ifdef RINGHOLD_ASAN
#include <sanitizer/common_interface_defs.h>
#include <sanitizer/lsan_interface.h>
#endif

namespace ringhold::lua {

namespace {

#ifdef RINGHOLD_ASAN
void begin_switch(void** save, const void* bottom, std::size_t bytes) {
  __sanitizer_start_switch_fiber(save, bottom, bytes);
}
void end_switch(void* saved, const void** bottom, std::size_t* bytes) {
  __sanitizer_finish_switch_fiber(saved, bottom, bytes);
}
#else
void begin_switch(void** /*save*/, const void* /*bottom*/, std::size_t /*bytes*/) {}
void end_switch(void* /*saved*/, const void** /*bottom*/, std::size_t* /*bytes*/) {}
#endif

// It may not stand in the function that has set the point.
[[noreturn, gnu::noinline]] void jump_to(void** point) {
  __builtin_longjmp(point, 1);
}

// Returns when somebody jumps to `here`. All registers count as changed by then: so they are saved on this
// stack, as for any call.
[[gnu::noinline]] void switch_stacks(void** here, void** there) {
  if (__builtin_setjmp(here) == 0) jump_to(there);
}

// The same, for the first time.
[[gnu::noinline]] void switch_stacks(void** here, const ucontext_t& there) {
  if (__builtin_setjmp(here) == 0) setcontext(&there);
}

std::size_t page_bytes() {
  return static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace

Fiber::Fiber(std::size_t stack_bytes) : stack_bytes_(stack_bytes) {
  memory_ = mmap(nullptr, stack_bytes_ + page_bytes(), PROT_READ | PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory_ == MAP_FAILED) allocation_failed();
  // A stack that is too small ends the process, rather than write over other memory.
  INVARIANT(mprotect(memory_, page_bytes(), PROT_NONE) == 0);
}

Fiber::~Fiber() {
#ifdef RINGHOLD_ASAN
  // A paused function is abandoned only when its server ends. What its stack holds then is not a leak.
  if (has_paused()) {
    __lsan_register_root_region(static_cast<char*>(memory_) + page_bytes(), stack_bytes_);
    return;
  }
#endif
  munmap(memory_, stack_bytes_ + page_bytes());
}

// makecontext passes integers alone.
void Fiber::enter(unsigned low, unsigned high) {
  const auto address = static_cast<std::uintptr_t>(low) | static_cast<std::uintptr_t>(high) << 32U;
  auto& self = *reinterpret_cast<Fiber*>(address);  // NOLINT(performance-no-int-to-ptr)
  end_switch(nullptr, &self.outside_bottom_, &self.outside_bytes_);
  self.run_functions();
}

void Fiber::run_functions() {
  for (;;) {
    function_();
    function_ = nullptr;
    switch_out();
  }
}

bool Fiber::run(std::function<void()> function) {
  INVARIANT(function_ == nullptr);
  function_ = std::move(function);
  return switch_in();
}

bool Fiber::resume() {
  INVARIANT(has_paused());
  return switch_in();
}

bool Fiber::switch_in() {
  char* const bottom = static_cast<char*>(memory_) + page_bytes();
  is_inside_ = true;
  begin_switch(&fake_outside_, bottom, stack_bytes_);
  if (std::exchange(has_begun_, true)) {
    switch_stacks(outside_.data(), inside_.data());
  } else {
    ucontext_t beginning{};
    getcontext(&beginning);
    beginning.uc_stack.ss_sp = bottom;
    beginning.uc_stack.ss_size = stack_bytes_;
    const auto address = reinterpret_cast<std::uintptr_t>(this);
    makecontext(&beginning, reinterpret_cast<void (*)()>(&Fiber::enter), 2, static_cast<unsigned>(address),
                static_cast<unsigned>(address >> 32U));
    switch_stacks(outside_.data(), beginning);
  }
  end_switch(fake_outside_, nullptr, nullptr);
  return function_ == nullptr;
}

void Fiber::switch_out() {
  is_inside_ = false;
  begin_switch(&fake_inside_, outside_bottom_, outside_bytes_);
  switch_stacks(inside_.data(), outside_.data());
  end_switch(fake_inside_, &outside_bottom_, &outside_bytes_);
}

void Fiber::pause() {
  INVARIANT(is_inside_);
  switch_out();
}

}  // namespace ringhold::lua
