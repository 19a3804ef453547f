// The flags by which a command asks its shard for client-side caching. See common/tracking/README.md.
#pragma once

#include <cstdint>

namespace ringhold {

// These values are sent between servers, so do not renumber them.
enum TrackingFlag : std::uint8_t {
  // The client caches replies, so a release that cannot report changes must not answer the command.
  kTracks = 1U << 0U,
  kTracksReads = 1U << 1U,   // Report the next change of the keys that the command reads.
  kTracksNoLoop = 1U << 2U,  // Include the client's id in the invalidations that the command causes.
};

}  // namespace ringhold
