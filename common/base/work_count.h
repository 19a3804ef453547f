// Counts the elements and bytes that a thread works on. The simulator turns that into time
// (tests/sim/README.md). Released programs are built without the tests, and count nothing.
//
// It is called in the few functions that all work on values goes through, so a command needs no call of its
// own. A count must not depend on the compiler, the allocator or an address, or seeds would not replay.
#pragma once

#include <cstdint>

namespace ringhold {

// Roughly what they take on one core.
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
