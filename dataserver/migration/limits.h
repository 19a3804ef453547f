// Limits that only the shard that hands over slots uses. The others are in common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// Kept replies that may be left for behind the fence: as much as kMoveChangedBytesMax of keys.
inline constinit Knob kMoveRepliesBytesMax = kMiB;
// A step of a move has one piece of keys for each such time that its quickest round trip takes. So a long way
// does not make the copy slower than about 8 MB a second.
inline constexpr auto kMovePieceTime = std::chrono::milliseconds(4);
// A step has at most so many pieces: 4 MB, which a shard stores in a few milliseconds.
inline constexpr std::size_t kMoveStepPiecesMax = 128;
// While the copy catches up with clients, steps grow until one takes this much longer than the quickest: well
// within kFencePatience.
inline constexpr auto kMoveStepTimeMax = std::chrono::milliseconds(200);
// If so many steps in a row have taken all changes, and yet clients have made too many more for a fence, no
// later step will do better.
inline constexpr int kMoveRoundsMax = 3;
// Then writes are held for at most this long at a time, which is far below clients' deadlines ...
inline constexpr auto kMoveHoldTime = std::chrono::milliseconds(500);
// ... and go on for this long in between; for half as long after each round that has gained nothing.
inline constexpr auto kMoveReleaseTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
