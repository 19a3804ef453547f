#include "common/process/allocator.h"

#include <malloc.h>

#include <cstddef>
#include <limits>

// jemalloc's one entry for questions (jemalloc(3)); null where the process is linked without it.
extern "C" int mallctl(const char* name, void* old_value, std::size_t* old_length, void* new_value,
                       std::size_t new_length) __attribute__((weak));

namespace ringhold {

namespace {

std::uint64_t jemalloc_allocated_bytes() {
  std::uint64_t epoch = 1;  // writing it makes jemalloc bring its figures up to date
  std::size_t epoch_length = sizeof(epoch);
  mallctl("epoch", &epoch, &epoch_length, &epoch, epoch_length);
  std::size_t allocated = 0;
  std::size_t length = sizeof(allocated);
  return mallctl("stats.allocated", &allocated, &length, nullptr, 0) == 0 ? allocated : 0;
}

template <typename Value>
void tell_jemalloc(const char* name, Value value) {
  mallctl(name, nullptr, nullptr, &value, sizeof value);
}

}  // namespace

std::string allocator_name() {
  const char* version = nullptr;
  std::size_t length = sizeof(version);
  if (mallctl == nullptr || mallctl("version", &version, &length, nullptr, 0) != 0) return "libc";
  const std::string text(version);
  return "jemalloc-" + text.substr(0, text.find('-'));
}

std::uint64_t allocated_heap_bytes() {
  if (mallctl != nullptr) return jemalloc_allocated_bytes();
#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__)
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
#else
  return 0;
#endif
}

void give_memory_back_aside() {
  if (mallctl == nullptr) return;
  tell_jemalloc("max_background_threads", std::size_t{1});
  tell_jemalloc("background_thread", true);
}

void share_main_arena() {
  if (mallctl != nullptr) tell_jemalloc("thread.arena", 0U);
}

void keep_freed_memory(std::chrono::milliseconds time) {
  if (mallctl == nullptr) return;
  tell_jemalloc("arenas.dirty_decay_ms", static_cast<ssize_t>(time.count()));  // of those to come
  tell_jemalloc("arena.0.dirty_decay_ms", static_cast<ssize_t>(time.count()));
  tell_jemalloc("arena.0.oversize_threshold", std::numeric_limits<std::size_t>::max());
}

}  // namespace ringhold
