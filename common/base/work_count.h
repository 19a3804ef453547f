// Counts the elements and bytes that a thread processes. The simulator converts this count into virtual time
// (tests/sim/README.md). Release builds, which omit the tests, count nothing.
//
// The counting functions are called from the few low-level functions that all work on values passes through,
// so commands need no calls of their own. A count must not depend on the compiler, the allocator or an
// address, because a seed would then not replay.
#pragma once

#include <cstdint>

namespace ringhold {

// The approximate time that one element and one byte take on one core.
inline constexpr std::uint64_t kWorkOfElementNs = 150;
inline constexpr std::uint64_t kWorkOfByteNs = 2;

#ifdef RINGHOLD_WITHOUT_TESTS
inline void count_work_ns(std::uint64_t /*ns*/) {}
#else
inline constinit thread_local std::uint64_t counted_work_ns = 0;

inline void count_work_ns(std::uint64_t ns) {
  counted_work_ns += ns;
}
#endif

inline void count_bytes_of_work(std::uint64_t bytes) {
  count_work_ns(bytes * kWorkOfByteNs);
}

inline void count_element_of_work(std::uint64_t bytes = 0) {
  count_work_ns(kWorkOfElementNs + bytes * kWorkOfByteNs);
}

}  // namespace ringhold
