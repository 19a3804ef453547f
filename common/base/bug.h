// Canaries are known bugs that the simulator must be able to find. tests/sim/known_bugs.h describes them.
//
// broken("NAME") is true only in `ringhold-sim-broken --break NAME`. In all other programs it is a constant,
// so the compiler removes the code of the bug.
#pragma once

#include <string_view>

namespace ringhold {

#ifdef RINGHOLD_BROKEN
// The name of the bug that is switched on, or empty if there is none.
inline constinit std::string_view active_bug;

inline bool broken(std::string_view name) {
  return name == active_bug;
}
#else
constexpr bool broken(const char* /*name*/) {
  return false;
}
#endif

}  // namespace ringhold
