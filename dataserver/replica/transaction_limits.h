// The limits of transactions across shards: dataserver/transactions/README.md.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// A transaction first asks for copies of this size, not of kCopyBytesMax. Those that need more take turns, so
// that the copies of all of them stay below about 400 MB.
inline constexpr std::size_t kSmallCopyBytes = 256 * kKiB;
inline constexpr std::size_t kSmallCopiersMax = 1024;
inline constexpr std::size_t kLargeCopiersMax = 2;
// A script on copies is ended after this time, since other shards wait for it with their slots locked.
inline constexpr auto kCopyRunTimeMax = std::chrono::seconds(1);
// The log, the status and an alert name a key from this size on that is copied, long before transactions on
// it fail. The status does so until the key is smaller, or has not been copied for some time.
inline constexpr std::size_t kCopyWarningBytes = kMiB;
inline constexpr auto kCopyWarningTime = std::chrono::minutes(5);
inline constexpr auto kCopyWarningPause = std::chrono::seconds(10);

// Each lock comes with this much room, so that small transactions need no RESERVE.
inline constexpr std::uint64_t kRoomOfLockBytes = 16 * kKiB;
// A RESERVE waits this long at most for another reservation to end, or for eviction.
inline constexpr auto kRoomPatience = std::chrono::seconds(1);
// What a word of a command adds to the store beside its bytes, if it becomes a member of a table.
inline constexpr std::uint64_t kGrowthPerWordBytes = 64;

// Nothing runs on copies while the decisions that are not committed yet hold this much at their home.
inline constexpr std::size_t kDecidedBytesMax = 16 * kMiB;
// New transactions wait while committed ones hold this much at their home.
inline constexpr std::size_t kOutcomeBytesMax = 64 * kMiB;

// A shard keeps the reply of a part until its home no longer needs it, but no longer and no more than this.
// By then the client has given up.
inline constexpr std::chrono::milliseconds kPartReplyTime = std::chrono::seconds(30);
inline constexpr std::size_t kPartRepliesBytesMax = 64 * kMiB;

// The shard of a lock of this age asks its home whether it is over. A transaction needs three commits.
inline constexpr auto kLockAskAfter = std::chrono::milliseconds(250);
// Before a step is sent again, or an attempt is made again that has met a slot on the move.
inline constexpr auto kStepRetryPause = std::chrono::milliseconds(20);

// An element that is offered to a client goes to no other for this long: many round trips, and little for a
// queue to lose if that client's proxy is stuck.
inline constexpr auto kOfferTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
