// The random id of a process, for INFO; different after each start.
#pragma once

#include <string>

#include "common/reactor/clock.h"

namespace ringhold {

// 40 random hex digits, like Redis's run_id.
std::string make_run_id(Rng& rng);

// Client ids differ between processes. Otherwise, behind a load balancer, the id in REDIRECT would name a
// stranger, and NOLOOP would hide a stranger's writes. They stay exact in JavaScript.
inline std::uint64_t draw_first_client_id(Rng& rng) {
  return (rng.next() >> 17U) + 1;
}

}  // namespace ringhold
