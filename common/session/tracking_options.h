// The options of CLIENT TRACKING.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "common/session/backend.h"

namespace ringhold {

struct TrackingOptions {
  // The options after a command, which may add to the present ones. Errors are Redis's.
  Result<TrackingOptions> after(Args command) const;

  bool is_on = false;
  bool broadcasts = false;
  bool opts_in = false;
  bool opts_out = false;
  bool no_loop = false;
  std::uint64_t redirect = 0;  // a client's id; 0: none
  std::set<std::string, std::less<>> prefixes;
};

inline constexpr const char* kNoRedirectTarget = "ERR The client ID you want redirect to does not exist";

}  // namespace ringhold
