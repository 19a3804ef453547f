// Limits of TLS connections that servers and the tunnel share.
#pragma once

#include <chrono>

namespace ringhold::limits {

// A connection whose client has ended its sending side is closed when it has carried no reply for this long:
// the client may have gone. Twice as long as a server may be busy (kBusyMax).
inline constexpr auto kHalfClosedTimeout = std::chrono::seconds(60);

}  // namespace ringhold::limits
