// How --buffer-memory is divided, with the reasons. The rules are in common/session/README.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// Memory is counted in steps of this size, so that small buffers of busy connections need no shared counter.
// Smaller requests and messages are neither reserved nor shared.
inline constexpr std::size_t kCountedStepBytes = 16 * kKiB;
// What OpenSSL may take for one handshake: a peer can announce a message of 128 KB.
inline constexpr std::size_t kHandshakeBytes = 192 * kKiB;
// While memory is tight, a stream encrypts one TLS record at a time, so that slow readers hold little.
inline constexpr std::size_t kTightWriteSliceBytes = 16 * kKiB;
// ... and a client has no more commands in flight than this.
inline constexpr std::size_t kTightInFlightCommandsMax = 64;
// A client that has held memory for this long is closed before a somewhat larger one that is passing through.
inline constexpr auto kLongHoldTime = std::chrono::milliseconds(250);
inline constexpr std::size_t kLongHoldFactor = 8;
// The views and positions that one argument needs on its way, in vectors that grow by doubling.
inline constexpr std::size_t kBytesPerArgument = 128;
// A command that the process keeps or answers itself is copied into strings, several times.
inline constexpr std::size_t kKeptCommandCopies = 6;
inline constexpr std::size_t kKeptBytesPerArgument = 256;
// What a command on its way to a shard needs beside its arguments: its request, deadline and place.
inline constexpr std::size_t kUpstreamRequestBytes = kKiB;
// The most that names in a command about the process may add to its reply. COMMAND DOCS has less in all.
inline constexpr std::size_t kOwnReplyBytesMax = 2 * kMiB;
// A link receives a larger frame only when there is memory for all of it. It waits that long, which is half
// of the default deadline, and then skips the frame.
inline constexpr std::size_t kSmallFrameBytesMax = 256 * kKiB;
inline constexpr auto kFrameWaitMax = std::chrono::seconds(1);
inline constexpr auto kMemoryRetryPause = std::chrono::milliseconds(1);
// A link that holds memory which others need is closed after this time without progress. A proxy that is
// alive stops reading for at most kFrameWaitMax.
inline constexpr auto kStalledLinkTime = std::chrono::seconds(2);

// The shares below take --buffer-memory.

// One request, transaction or reply. A proxy has a request three times for a moment: as it came, for retries,
// and in its link. From 32 MB on it is never less than the largest value of a durable shard.
constexpr std::size_t message_bytes_max(std::size_t total) {
  return std::max(total / 3, std::min(total / 2, 16 * kMiB) + 64 * kKiB);
}
// The arguments of one request. A run of commands has fewer than the least value.
constexpr std::size_t message_arguments_max(std::size_t total) {
  return std::max(total / kBytesPerArgument, 64 * kKiB);
}
// Large frames that are arriving; a data server's unsent replies to proxies; the waiting commands and
// subscriptions of proxies' clients there. Each leaves room for the two others.
constexpr std::size_t link_share(std::size_t total) {
  return total / 2;
}
// The subscriptions and prefixes of one client, which gets an error before it would be closed.
constexpr std::size_t subscriptions_share(std::size_t total) {
  return total / 2;
}
// The tracking tables of all loops of a proxy, or each of a data server's two. A full table only costs hits.
constexpr std::size_t tracking_share(std::size_t total, std::size_t tables) {
  return total / 8 / tables;
}
// The scripts that a proxy knows, of all tenants.
constexpr std::size_t script_texts_share(std::size_t total) {
  return total / 4;
}
// The default of --connections-max. Connections are outside the account, and an idle one takes 28 KB. So
// many fill nearly all of a proxy's cgroup, or a quarter of a data server's.
constexpr std::uint32_t default_connections_max(std::size_t total) {
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(total / (8 * kKiB), 1024, kConnectionsMax));
}
// Requests that one loop keeps for reuse.
constexpr std::size_t spare_requests_max(std::size_t total) {
  return std::max<std::size_t>(total / 64 / kUpstreamRequestBytes, 256);
}

}  // namespace ringhold::limits
