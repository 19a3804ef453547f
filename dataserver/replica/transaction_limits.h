// The limits of transactions across shards: dataserver/transactions/README.md.
// A small --buffer-memory lowers some of them: dataserver/transactions/home_limits.h.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Copies of this size come with the answer to a LOCK. Transactions that need more take turns, so
// that the copies of all of them stay below about 400 MB.
inline constinit Knob kSmallCopyBytes = 256 * kKiB;
inline constexpr std::size_t kSmallCopiersMax = 1024;
inline constexpr std::size_t kLargeCopiersMax = 2;
// Larger copies travel in pages, each of which costs a round trip. Others have their turn after one slice of
// packing or unpacking.
inline constinit Knob kCopyPageBytes = kMiB;
inline constexpr auto kCopySliceTime = std::chrono::milliseconds(10);
// Deadlines give way to work that takes this long, but for no longer than many times what the largest copies
// need.
inline constexpr auto kLongWorkAfter = std::chrono::milliseconds(100);
inline constexpr auto kLongWorkMax = std::chrono::seconds(60);
// While a shard is busy, each step of a transaction may queue for most of a deadline. So locks, and all that
// waits for them, get this many further deadlines.
inline constexpr int kOverloadDeadlines = 4;
// The parts of an outcome of this size may take long to execute.
inline constexpr std::size_t kLongOutcomeBytes = 256 * kKiB;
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
inline constinit Knob kPartRepliesBytesMax = 64 * kMiB;
// What the pops of a group have removed is kept beyond that, as far as a snapshot's header safely holds it.
inline constexpr std::size_t kPoppedRepliesBytesMax = 512 * kMiB;
// The replies of a group part travel in pages of this size. Each further page costs a commit.
inline constinit Knob kReplyPageBytes = kMiB;
// A group's replies always have this much room at a shard, so that others' large replies do not stop it.
inline constexpr std::size_t kGroupRepliesBytesMin = 64 * kKiB;

// Transactions below this size still enter a queue that larger ones have filled.
inline constexpr std::size_t kSmallTransactionBytes = 64 * kKiB;
// A group takes no further member once it has this many members, keys, or bytes of commands or decisions.
// Plain commands wait for a whole group, which takes some tens of milliseconds at these sizes.
inline constinit Knob kGroupMembersMax = 1024;
inline constinit Knob kGroupKeysMax = 10'000;
inline constinit Knob kGroupBytesMax = 4 * kMiB;
// After a group whose members conflicted, the next one is smaller, but not below this.
inline constexpr std::size_t kGroupMembersMin = 16;
// A home runs one group at a time, so that needs no turn for copies of up to this size.
inline constinit Knob kGroupCopyBytes = 8 * kMiB;
// No further member runs on the copies after this time, since the home answers nobody meanwhile.
inline constexpr auto kGroupRunTime = std::chrono::milliseconds(50);
// A script that keeps the other members waiting for this long is ended, and runs again alone.
inline constexpr auto kMemberRunTime = std::chrono::milliseconds(10);

// A shard that owes an answer for this long is polled. It counts as silent if it then says nothing for
// kPollPatience and two round trips. Together that is far less than a deadline, and more than a long turn.
inline constexpr auto kPollAfter = std::chrono::milliseconds(100);
inline constexpr auto kPollPatience = std::chrono::milliseconds(150);
inline constexpr auto kPollRoundTripMax = std::chrono::milliseconds(400);
inline constexpr auto kPollTick = std::chrono::milliseconds(25);
// An obstacle that a transaction has not met again for this long is gone.
inline constexpr auto kObstacleTime = std::chrono::milliseconds(500);

// The shard of a lock of this age asks its home whether it is over. A transaction needs three commits.
inline constexpr auto kLockAskAfter = std::chrono::milliseconds(250);
// Before a step is sent again, or an attempt is made again that has met a slot on the move.
inline constexpr auto kStepRetryPause = std::chrono::milliseconds(20);
// The pause grows to a quarter of the time for which it has been failing. This is below kObstacleTime, and
// adds little to a failover.
inline constexpr auto kStepRetryPauseMax = std::chrono::milliseconds(400);

// An element that is offered to a client goes to no other for this long: many round trips, and little for a
// queue to lose if that client's proxy is stuck.
inline constexpr auto kOfferTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
