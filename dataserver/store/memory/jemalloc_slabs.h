// What compaction needs from jemalloc. With another allocator, nothing is unused and no call has an effect.
//
// The answers depend on the whole process, so the simulator never asks.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace ringhold::jemalloc {

struct UnusedMemory {
  std::uint64_t slab_bytes = 0;   // free blocks in slabs that are in use
  std::uint64_t dirty_bytes = 0;  // free pages that are still resident
};
// Slow: jemalloc adds up the statistics of all its arenas.
UnusedMemory unused_memory();

// `memory` is a block from malloc, or points into one that is smaller than a page.
bool is_in_thin_slab(const void* memory);

// The thread's cache would hand out the very blocks that compaction has just freed.
void use_thread_cache(bool enabled);

// Free pages return to the system within `time`, or the process's own setting if that is shorter. Nullopt
// restores that setting.
void limit_decay_time(std::optional<std::chrono::milliseconds> time);
// Wakes the background thread if it would sleep too long for the current decay time.
void advance_decay();

}  // namespace ringhold::jemalloc
