// The limits of slot migrations that only the sending shard uses. The limits that both shards use are in
// common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// A shard stores the replies to stamped writes for retries, and these replies move with their slots. The
// shard freezes the slots for their hand-over only when at most this many bytes of replies are unsent. The
// limit for keys, move_changed_bytes_max, has the same value.
inline constinit Knob move_replies_bytes_max = kMiB;
// A migration sends larger messages over a slow round trip. Each message carries as many pieces of keys as
// this interval fits into the fastest round trip. So even over a long distance, the migration reaches about 8
// MB per second.
inline constexpr auto kMovePieceTime = std::chrono::milliseconds(4);
// The maximum number of pieces of keys in one migration message. That is 4 MB, which a shard stores in a few
// milliseconds.
inline constexpr std::size_t kMoveStepPiecesMax = 128;
// While a migration is catching up with clients, its messages grow until a round trip takes this much longer
// than the fastest round trip. This is well within kFencePatience.
inline constexpr auto kMoveStepTimeMax = std::chrono::milliseconds(200);
// A migration throttles writes (WriteBrake) if it cannot catch up with the clients. That is the case if this
// many consecutive messages have each carried all changes, and the clients have still made too many new
// changes each time for the slots to be frozen.
inline constexpr int kMoveRoundsMax = 3;
// The longest time for which a WriteBrake holds writes. This is far below the deadlines of clients.
inline constexpr auto kMoveHoldTime = std::chrono::milliseconds(500);
// How long a WriteBrake lets writes through between two holds. The time is halved after each hold that did
// not reduce the migration's backlog.
inline constexpr auto kMoveReleaseTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
