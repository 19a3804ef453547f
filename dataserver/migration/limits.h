// Limits that only the shard that hands over slots uses. The others are in common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// The size of the recorded replies that may be left until after the fence. It equals move_changed_bytes_max,
// the limit for keys.
inline constinit Knob move_replies_bytes_max = kMiB;
// A migration step carries one piece of keys for each such interval in its fastest round trip. So even over a
// long distance, the copy reaches about 8 MB per second.
inline constexpr auto kMovePieceTime = std::chrono::milliseconds(4);
// The most pieces in one step. That is 4 MB, which a shard stores in a few milliseconds.
inline constexpr std::size_t kMoveStepPiecesMax = 128;
// While the copy is catching up with clients, steps grow until a step takes this much longer than the fastest
// step. This is well within kFencePatience.
inline constexpr auto kMoveStepTimeMax = std::chrono::milliseconds(200);
// The write brake starts if this many consecutive steps have carried all changes, and clients have still made
// too many new changes for a fence. No later step would do better.
inline constexpr int kMoveRoundsMax = 3;
// The longest time for which the write brake holds writes. This is far below the deadlines of clients.
inline constexpr auto kMoveHoldTime = std::chrono::milliseconds(500);
// How long the write brake lets writes through between two holds. The time is halved after each round that
// did not reduce the backlog.
inline constexpr auto kMoveReleaseTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
