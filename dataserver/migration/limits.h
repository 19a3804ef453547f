// Limits that only the shard that hands over slots uses. The others are in common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// The maximum size of the recorded replies that may still be unsent when the slots are frozen for their
// hand-over. It equals move_changed_bytes_max, the limit for keys.
inline constinit Knob move_replies_bytes_max = kMiB;
// A migration message carries one piece of keys for each interval of this length in the fastest round trip.
// So even over a long distance, the copy reaches about 8 MB per second.
inline constexpr auto kMovePieceTime = std::chrono::milliseconds(4);
// The maximum number of pieces of keys in one migration message. That is 4 MB, which a shard stores in a few
// milliseconds.
inline constexpr std::size_t kMoveStepPiecesMax = 128;
// While a migration is catching up with clients, its messages grow until a round trip takes this much longer
// than the fastest round trip. This is well within kFencePatience.
inline constexpr auto kMoveStepTimeMax = std::chrono::milliseconds(200);
// Writes are throttled (WriteBrake) if this many consecutive migration messages have carried all changes, and
// clients have still made too many new changes for the slots to be frozen. No later message would do better.
inline constexpr int kMoveRoundsMax = 3;
// The longest time for which a WriteBrake holds writes. This is far below the deadlines of clients.
inline constexpr auto kMoveHoldTime = std::chrono::milliseconds(500);
// How long a WriteBrake lets writes through between two holds. The time is halved after each hold that did
// not reduce the migration's backlog.
inline constexpr auto kMoveReleaseTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
