// MemoryMeter: counts the memory that each simulated process holds, and the most that it held within a turn.
//
// A block belongs to the process whose turn allocated it. Blocks below kBlockBytesMin are not counted: what
// ends a process is large, and the store counts its small blocks itself. Only programs that link
// counted_allocation.cpp tell the meter anything. There is one meter at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

class MemoryMeter {
 public:
  static constexpr std::size_t kBlockBytesMin = 2048;

  explicit MemoryMeter(const SimWorld& world);
  ~MemoryMeter();
  MemoryMeter(const MemoryMeter&) = delete;
  MemoryMeter& operator=(const MemoryMeter&) = delete;

  // The most that the process has held since the last call.
  std::size_t take_peak(const SimProcess& process);

  // For the allocator.
  static bool is_counting();
  static void on_allocate(const void* block, std::size_t bytes);
  static void on_free(const void* block);
  // The running process has mapped so many bytes, or unmapped them.
  static void on_map(std::int64_t bytes);

 private:
  struct Account {
    std::uint32_t life = 0;
    std::int64_t bytes = 0;
    std::int64_t peak = 0;
  };
  struct Block {
    std::uint32_t process = 0;
    std::uint32_t life = 0;
    std::size_t bytes = 0;
  };
  Account& account_of(const SimProcess& process);

  const SimWorld& world_;
  std::vector<Account> accounts_;  // by process
  std::unordered_map<const void*, Block> blocks_;
};

}  // namespace ringhold::sim
