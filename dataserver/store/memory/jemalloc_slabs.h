// The jemalloc queries and controls that compaction needs. With another allocator, no memory is reported as
// unused, and the controls have no effect.
//
// The results depend on the whole process, so the simulator never calls these functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace ringhold::jemalloc {

struct UnusedMemory {
  std::uint64_t slab_bytes = 0;   // The total size of the free blocks in slabs that are in use.
  std::uint64_t dirty_bytes = 0;  // The total size of the free pages that are still resident.
};
// This function is slow, because jemalloc adds up the statistics of all its arenas.
UnusedMemory unused_memory();

// Returns true if the block is in a sparsely used slab. `memory` must be a block from malloc, or point into
// such a block that is smaller than a page.
bool is_in_thin_slab(const void* memory);

// Compaction disables the thread's cache, because the cache would return the blocks that compaction has just
// freed.
void use_thread_cache(bool enabled);

// Makes free pages return to the system within `time`, unless the process's own setting is shorter. Nullopt
// restores the process's own setting.
void limit_decay_time(std::optional<std::chrono::milliseconds> time);
// Wakes the background thread if it would sleep too long for the current decay time.
void advance_decay();

}  // namespace ringhold::jemalloc
