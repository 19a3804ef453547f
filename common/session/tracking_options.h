// The options of CLIENT TRACKING.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "common/session/backend.h"

namespace ringhold {

struct TrackingOptions {
  // Returns the options that result from applying a CLIENT TRACKING command to the current options. Errors
  // use the same wording as Redis.
  Result<TrackingOptions> after(Args command) const;

  bool is_on = false;
  // True after BCAST: the client is notified of all keys with its prefixes, whether or not it has read them.
  bool broadcasts = false;
  // True after OPTIN: only reads that follow CLIENT CACHING YES are tracked.
  bool opts_in = false;
  // True after OPTOUT: reads that follow CLIENT CACHING NO are not tracked.
  bool opts_out = false;
  // True after NOLOOP: the client is not notified of its own writes.
  bool no_loop = false;
  std::uint64_t redirect = 0;  // The id of the target client, or 0 for no redirect.
  std::set<std::string, std::less<>> prefixes;
};

inline constexpr const char* kNoRedirectTarget = "ERR The client ID you want redirect to does not exist";

}  // namespace ringhold
