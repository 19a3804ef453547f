// INVARIANT: checks a condition that only a bug can break, and aborts if it is false. Also in release builds,
// because a store that continues with invalid state loses data. Never use it for data from clients, peers or
// disks: return a Result<T>.
#pragma once

namespace ringhold {

// Prints the place and the condition on stderr, then aborts.
[[noreturn]] void check_failed(const char* condition, const char* file, int line);

// Ends the process with status 1, and says on stderr that the system has refused memory. That is no bug.
[[noreturn]] void allocation_failed();

}  // namespace ringhold

#define INVARIANT(condition)                                    \
  do {                                                          \
    if (!(condition)) [[unlikely]] {                            \
      ::ringhold::check_failed(#condition, __FILE__, __LINE__); \
    }                                                           \
  } while (false)
