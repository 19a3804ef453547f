// Settings and statistics of the allocator, jemalloc. Other programs use the C library's.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace ringhold {

std::string allocator_name();  // "jemalloc-5.3.0" or "libc"

// The used bytes of the heap; 0 if unknown. Slow: the allocator visits all of its memory.
std::uint64_t allocated_heap_bytes();

// Lets a background thread of jemalloc return freed memory to the system. Otherwise that happens during a
// later allocation, page by page if they are scattered: 20 ms for a thousand of them.
void give_memory_back_aside();

// Makes this thread allocate from the same arena as the main thread. Arenas do not lend each other memory, so
// a process with one for each thread could come to need the peak of its buffers that many times.
void share_main_arena();

// Keeps freed memory in the process for about this long, for later allocations. By default, jemalloc returns
// it within 10 s, and contiguous blocks of 8 MB at once, which makes the next allocation of that size
// expensive. Call it on the thread that will need the memory, before others exist.
void keep_freed_memory(std::chrono::milliseconds time);

}  // namespace ringhold
