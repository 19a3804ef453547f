#include "dataserver/store/memory/jemalloc_slabs.h"

#include <sys/types.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "dataserver/store/memory/jemalloc_api.h"
#include "dataserver/store/memory/small_blocks.h"

namespace ringhold::jemalloc {

namespace {

// Returns 0 if jemalloc has no control with this name.
template <typename Value>
Value read_control(const std::string& name) {
  Value value = 0;
  std::size_t length = sizeof(value);
  return mallctl != nullptr && mallctl(name.c_str(), &value, &length, nullptr, 0) == 0 ? value : 0;
}

template <typename Value>
void write_control(const std::string& name, Value value) {
  if (mallctl != nullptr) mallctl(name.c_str(), nullptr, nullptr, &value, sizeof(value));
}

// The numeric form of the query's name, which saves parsing it for each block.
using QueryName = std::array<std::size_t, 3>;
std::optional<QueryName> find_utilization_query() {
  QueryName name{};
  std::size_t length = name.size();
  if (mallctlnametomib == nullptr ||
      mallctlnametomib("experimental.utilization.batch_query", name.data(), &length) != 0)
    return std::nullopt;
  return name;
}

}  // namespace

// In the names of jemalloc's statistics, the arena number 4096 stands for all arenas (MALLCTL_ARENAS_ALL).
UnusedMemory unused_memory() {
  write_control("epoch", std::uint64_t{1});
  UnusedMemory unused;
  unused.dirty_bytes =
      read_control<std::size_t>("stats.arenas.4096.pdirty") * read_control<std::size_t>("arenas.page");
  const auto bins = read_control<unsigned>("arenas.nbins");
  for (unsigned bin = 0; bin < bins; ++bin) {
    const std::string shape = std::string("arenas.bin.").append(std::to_string(bin));
    const std::string stats = std::string("stats.arenas.4096.bins.").append(std::to_string(bin));
    const std::size_t blocks =
        read_control<std::size_t>(stats + ".curslabs") * read_control<std::uint32_t>(shape + ".nregs");
    const std::size_t used = std::min(blocks, read_control<std::size_t>(stats + ".curregs"));
    unused.slab_bytes += (blocks - used) * read_control<std::size_t>(shape + ".size");
  }
  return unused;
}

bool is_in_thin_slab(const void* memory) {
  static const std::optional<QueryName> query = find_utilization_query();
  struct {
    std::size_t free_blocks;
    std::size_t blocks;
    std::size_t bytes;
  } slab{};
  std::size_t length = sizeof(slab);
  return query && mallctlbymib(query->data(), query->size(), &slab, &length, &memory, sizeof(memory)) == 0 &&
         is_thin_slab(slab.blocks - slab.free_blocks, slab.blocks);
}

void use_thread_cache(bool enabled) {
  write_control("thread.tcache.enabled", enabled);
}

void limit_decay_time(std::optional<std::chrono::milliseconds> time) {
  const auto usual_ms = read_control<ssize_t>("arenas.dirty_decay_ms");
  const ssize_t time_ms = time ? std::min<ssize_t>(usual_ms, time->count()) : usual_ms;
  const auto arenas = read_control<unsigned>("arenas.narenas");
  for (unsigned arena = 0; arena < arenas; ++arena) {
    const std::string name = std::string("arena.").append(std::to_string(arena)).append(".dirty_decay_ms");
    // Write only a changed value, because writing restarts the decay. The arena for huge blocks has no decay
    // time, and must not get one.
    if (const auto old_ms = read_control<ssize_t>(name); old_ms > 0 && old_ms != time_ms)
      write_control(name, time_ms);
  }
}

void advance_decay() {
  if (mallctl != nullptr) mallctl("arena.4096.decay", nullptr, nullptr, nullptr, 0);
}

}  // namespace ringhold::jemalloc
