// The limits of transactions across shards, whose terms dataserver/transactions/README.md explains. A small
// --buffer-memory lowers some of the limits (dataserver/transactions/home_limits.h).
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Copies up to this size are sent with the answer to a LOCK. The number of transactions that hold small or
// large copies at a time is limited, so that all copies together stay below about 400 MB.
inline constinit Knob small_copy_bytes = 256 * kKiB;
inline constexpr std::size_t kSmallCopiersMax = 1024;
inline constexpr std::size_t kLargeCopiersMax = 2;
// Larger copies are fetched in pages, and each page costs a round trip. Packing and unpacking yield to other
// work after each time slice.
inline constinit Knob copy_page_bytes = kMiB;
inline constexpr auto kCopySliceTime = std::chrono::milliseconds(10);
// Work that takes longer than kLongWorkAfter extends the deadlines of waiting commands, by at most
// kLongWorkMax. That is many times what the largest copies need.
inline constexpr auto kLongWorkAfter = std::chrono::milliseconds(100);
inline constexpr auto kLongWorkMax = std::chrono::seconds(60);
// While a shard is busy, each step of a transaction may queue for most of a deadline. So locks, and the
// commands that wait for them, get this many additional deadlines.
inline constexpr int kOverloadDeadlines = 4;
// The parts of an outcome of this size may take long to execute.
inline constexpr std::size_t kLongOutcomeBytes = 256 * kKiB;
// A script that runs on copies is aborted after this time, because other shards keep their slots locked
// meanwhile.
inline constexpr auto kCopyRunTimeMax = std::chrono::seconds(1);
// When a key of at least this size is copied, the log, the status and an alert name the key, long before
// transactions on it fail. The status names the key until it has shrunk, or has not been copied for
// kCopyWarningTime.
inline constexpr std::size_t kCopyWarningBytes = kMiB;
inline constexpr auto kCopyWarningTime = std::chrono::minutes(5);
inline constexpr auto kCopyWarningPause = std::chrono::seconds(10);

// Each lock includes a reservation of this much memory, so that small transactions need no RESERVE.
inline constexpr std::uint64_t kRoomOfLockBytes = 16 * kKiB;
// The longest time that a RESERVE waits for eviction, or for another reservation to end.
inline constexpr auto kReserveTimeout = std::chrono::seconds(1);
// The estimated overhead in the store of one argument that becomes a member of a hash table.
inline constexpr std::uint64_t kGrowthPerWordBytes = 64;

// No transaction runs on copies while the uncommitted decisions at its home shard hold this much memory.
inline constexpr std::size_t kDecidedBytesMax = 16 * kMiB;
// New transactions wait while the committed outcomes at their home shard hold this much memory.
inline constexpr std::size_t kOutcomeBytesMax = 64 * kMiB;

// A shard keeps the reply of a part until the home no longer needs it, within these limits of time and size.
// After this time, the client has given up.
inline constexpr std::chrono::milliseconds kPartReplyTime = std::chrono::seconds(30);
inline constinit Knob part_replies_bytes_max = 64 * kMiB;
// Replies with popped elements may exceed part_replies_bytes_max, up to this size, which a snapshot's header
// can still hold safely.
inline constexpr std::size_t kPoppedRepliesBytesMax = 512 * kMiB;
// The replies of a group part are fetched in pages of this size. Each additional page costs a commit.
inline constinit Knob reply_page_bytes = kMiB;
// A group's replies always get this much room at a shard, so that large replies of other transactions do not
// block the group.
inline constexpr std::size_t kGroupRepliesBytesMin = 64 * kKiB;

// A transaction below this size may still enter a queue that larger transactions have filled.
inline constexpr std::size_t kSmallTransactionBytes = 64 * kKiB;
// A group accepts no more members once it has this many members, keys, or bytes of commands or decisions.
// Other commands wait for a whole group, which takes some tens of milliseconds at these sizes.
inline constinit Knob group_members_max = 1024;
inline constinit Knob group_keys_max = 10'000;
inline constinit Knob group_bytes_max = 4 * kMiB;
// After a group whose members conflicted, the next group is smaller, but has at least this many members.
inline constexpr std::size_t kGroupMembersMin = 16;
// A group may hold copies up to this size without counting towards kLargeCopiersMax, because a home runs only
// one group at a time.
inline constinit Knob group_copy_bytes = 8 * kMiB;
// After this time, no further member runs on the copies, because the home serves no other clients meanwhile.
inline constexpr auto kGroupRunTime = std::chrono::milliseconds(50);
// A script that delays the other members for this long is aborted, and later runs again alone.
inline constexpr auto kMemberRunTime = std::chrono::milliseconds(10);

// A shard is polled if its answer is overdue by kPollAfter. It counts as silent if it then does not respond
// within kPollTimeout plus two round trips. The sum is far below a deadline, but above a long loop turn.
inline constexpr auto kPollAfter = std::chrono::milliseconds(100);
inline constexpr auto kPollTimeout = std::chrono::milliseconds(150);
inline constexpr auto kPollRoundTripMax = std::chrono::milliseconds(400);
inline constexpr auto kPollTick = std::chrono::milliseconds(25);
// An obstacle counts as gone if the transaction has not met it again for this long.
inline constexpr auto kObstacleTime = std::chrono::milliseconds(500);

// When a lock reaches this age, its shard asks the home whether the attempt is over. A normal transaction
// takes only three commits.
inline constexpr auto kLockAskAfter = std::chrono::milliseconds(250);
// The pause before a step is sent again, or before an attempt that has met a migrating slot is repeated.
inline constexpr auto kStepRetryPause = std::chrono::milliseconds(20);
// The pause grows to a quarter of the time for which the step has been failing, up to this limit. The limit
// is below kObstacleTime, and adds little to a failover.
inline constexpr auto kStepRetryPauseMax = std::chrono::milliseconds(400);

// An element that is offered to a blocked client is reserved for this long. That allows many round trips, but
// delays a queue only briefly if the client's proxy is stuck.
inline constexpr auto kOfferTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
