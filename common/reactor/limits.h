// Defines how --buffer-memory is divided. The rules are in common/session/README.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// Memory is counted in steps of this size, so that the small buffers of busy connections do not touch a
// shared counter. Smaller requests and messages are neither reserved nor shared.
inline constexpr std::size_t kCountedStepBytes = 16 * kKiB;
// The memory that OpenSSL may need for one handshake. A peer can announce a message of 128 KB.
inline constexpr std::size_t kHandshakeBytes = 192 * kKiB;
// While memory is tight, a stream encrypts one TLS record at a time, so that slow readers hold little.
inline constexpr std::size_t kTightWriteSliceBytes = 16 * kKiB;
// While memory is tight, a client may have at most this many commands in flight.
inline constexpr std::size_t kTightInFlightCommandsMax = 64;
// When clients must be closed for lack of memory, a client that has held its memory for kLongHoldTime is
// treated as if it held up to kLongHoldFactor times as much. So that client is closed before a somewhat
// larger client that holds memory only briefly.
inline constexpr auto kLongHoldTime = std::chrono::milliseconds(250);
inline constexpr std::size_t kLongHoldFactor = 8;
// The memory for the views and positions of one argument, which are kept in vectors that grow by doubling.
inline constexpr std::size_t kBytesPerArgument = 128;
// The memory estimate for a command that the process stores or answers itself: the number of copies that are
// made of the command, and the overhead for each argument.
inline constexpr std::size_t kKeptCommandCopies = 6;
inline constexpr std::size_t kKeptBytesPerArgument = 256;
// The memory that a command on its way to a shard needs in addition to its arguments: its request, its
// timeout and its place in the reply queue.
inline constexpr std::size_t kUpstreamRequestBytes = kKiB;
// The maximum size of a reply that the process builds itself, not counting arguments that the reply echoes.
// The whole output of COMMAND DOCS is smaller.
inline constexpr std::size_t kOwnReplyBytesMax = 2 * kMiB;
// A link receives a frame above kSmallFrameBytesMax only if there is memory for all of it. The link waits for
// that memory for kFrameWaitMax, half of the default request timeout, and then skips the frame.
inline constexpr std::size_t kSmallFrameBytesMax = 256 * kKiB;
inline constexpr auto kFrameWaitMax = std::chrono::seconds(1);
inline constexpr auto kMemoryRetryPause = std::chrono::milliseconds(1);
// A link that holds memory which others need is closed after this time without progress. A healthy proxy
// stops reading for at most kFrameWaitMax.
inline constexpr auto kStalledLinkTime = std::chrono::seconds(2);

// In the functions below, `total` is the value of --buffer-memory.

// The maximum size of one request, transaction or reply. A proxy briefly holds three copies of a request: as
// received, for retries, and in the link's output. If `total` is at least 32 MB, a command of
// ordinary_command_bytes_max always fits.
constexpr std::size_t message_bytes_max(std::size_t total) {
  return std::max(total / 3, std::min(total / 2, 16 * kMiB) + 64 * kKiB);
}
// The maximum number of arguments in one request. The lower bound is more than a proxy ever packs into one
// message of pipelined commands.
constexpr std::size_t message_arguments_max(std::size_t total) {
  return std::max(total / kBytesPerArgument, 64 * kKiB);
}
// The limit for each of three uses: large frames that are arriving, a data server's unsent replies to
// proxies, and the blocked commands and subscriptions that a data server holds for proxies' clients. Each use
// leaves room for the other two.
constexpr std::size_t link_share(std::size_t total) {
  return total / 2;
}
// The limit for one client's subscriptions and prefixes. It is low enough that the client gets an error
// before it would be closed.
constexpr std::size_t subscriptions_share(std::size_t total) {
  return total / 2;
}
// The limit for each of `tables` tracking tables. A proxy has one table for each loop, and a data server has
// two. A full table only lowers the clients' cache hit rate.
constexpr std::size_t tracking_share(std::size_t total, std::size_t tables) {
  return total / 8 / tables;
}
// The limit for the scripts that a proxy caches, for all tenants together.
constexpr std::size_t script_texts_share(std::size_t total) {
  return total / 4;
}
// The default of --connections-max. Connections are not charged to --buffer-memory, and an idle connection
// takes 28 KB. This many connections fill nearly all of a proxy's cgroup, or a quarter of a data server's.
constexpr std::uint32_t default_connections_max(std::size_t total) {
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(total / (8 * kKiB), 1024, kConnectionsMax));
}
// The number of request objects that one loop keeps for reuse.
constexpr std::size_t spare_requests_max(std::size_t total) {
  return std::max<std::size_t>(total / 64 / kUpstreamRequestBytes, 256);
}

}  // namespace ringhold::limits
