// What a command asks of its shard for client-side caching: see common/tracking/README.md.
#pragma once

#include <cstdint>

namespace ringhold {

// The values are used in messages between servers.
enum TrackingFlag : std::uint8_t {
  kTracks = 1U << 0U,        // its client caches, so a release that reports no changes must not answer
  kTracksReads = 1U << 1U,   // report the next change of the keys that it reads
  kTracksNoLoop = 1U << 2U,  // name its client in the invalidations that it causes
};

}  // namespace ringhold
