// Limits of TLS connections that servers and the tunnel share.
#pragma once

#include <chrono>

namespace ringhold::limits {

// If a client has shut down its sending side, its connection is closed after this time without a reply,
// because the client may be gone. This is twice as long as a server may be busy (kBusyMax).
inline constexpr auto kHalfClosedTimeout = std::chrono::seconds(60);

// When a process gets a certificate from another CA, it reconnects its links to other servers one at a time,
// kLinkRenewalPause apart, which gives each link time to come back. A process with many links shortens the
// pause, so that all links are renewed within kLinkRenewalTimeMax.
inline constexpr std::chrono::microseconds kLinkRenewalPause = std::chrono::milliseconds(200);
inline constexpr std::chrono::microseconds kLinkRenewalTimeMax = std::chrono::seconds(20);

}  // namespace ringhold::limits
