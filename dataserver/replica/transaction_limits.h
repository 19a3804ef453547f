// The limits of transactions across shards, whose terms dataserver/transactions/README.md explains. A small
// --buffer-memory lowers some of the limits (dataserver/transactions/home_limits.h).
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// A transaction that needs keys of other shards runs on copies of those keys. Copies up to small_copy_bytes
// are sent with the answer to a LOCK. The number of transactions that hold small or large copies at a time is
// limited, so that all copies together stay below about 600 MB.
inline constinit Knob small_copy_bytes = 256 * kKiB;
inline constexpr std::size_t kSmallCopiersMax = 1024;
inline constexpr std::size_t kLargeCopiersMax = 2;
// Larger copies of keys are fetched in pages of this size, and each page costs a round trip. Packing and
// unpacking yield to other work after each kCopySliceTime.
inline constinit Knob copy_page_bytes = kMiB;
inline constexpr auto kCopySliceTime = std::chrono::milliseconds(10);
// Work that takes longer than kLongWorkAfter extends the deadlines of waiting commands, by at most
// kLongWorkMax. That is many times what the largest copies need.
inline constexpr auto kLongWorkAfter = std::chrono::milliseconds(100);
inline constexpr auto kLongWorkMax = std::chrono::seconds(60);
// While a shard is busy, each request of a transaction may queue for most of --deadline. So the timeouts of
// locks, and of the commands that wait for them, are extended by this multiple of --deadline.
inline constexpr int kOverloadDeadlines = 4;
// A committed transaction whose writes have at least this size may take long to execute.
inline constexpr std::size_t kLongOutcomeBytes = 256 * kKiB;
// A script that runs on copies of other shards' keys is aborted after this time, because those shards keep
// their slots locked meanwhile.
inline constexpr auto kCopyRunTimeMax = std::chrono::seconds(1);
// When a key of at least this size is copied, the log, the status and an alert name the key, long before
// transactions on it fail. The status names the key until it has shrunk, or has not been copied for
// kCopyWarningTime.
inline constexpr std::size_t kCopyWarningBytes = kMiB;
inline constexpr auto kCopyWarningTime = std::chrono::minutes(5);
inline constexpr auto kCopyWarningPause = std::chrono::seconds(10);

// The status names a script that holds the lock on all keys for more than a tenth of one window, and goes on
// naming it for kAllKeysWarningTime.
inline constexpr std::chrono::milliseconds kAllKeysWindow{10'000};
inline constexpr int kAllKeysWindowShare = 10;
inline constexpr auto kAllKeysWarningTime = std::chrono::minutes(5);

// Each lock includes a reservation of this much memory, so that small transactions need no separate RESERVE
// request.
inline constexpr std::uint64_t kReservedBytesPerLock = 16 * kKiB;
// The longest time that a transaction's request for memory (RESERVE) waits for eviction, or for another
// reservation to end.
inline constexpr auto kReserveTimeout = std::chrono::seconds(1);
// The estimated overhead in the store of one argument that becomes a member of a hash table.
inline constexpr std::uint64_t kGrowthPerWordBytes = 64;

// A coordinating shard executes no further transaction while the results that it has not committed yet hold
// this much memory.
inline constexpr std::size_t kDecidedBytesMax = 16 * kMiB;
// A coordinating shard stores each committed transaction until all shards have executed it. New transactions
// wait while the stored transactions use this much memory.
inline constexpr std::size_t kOutcomeBytesMax = 64 * kMiB;

// A shard keeps its replies to a transaction until the coordinating shard no longer needs them, within these
// limits of time and size. After this time, the client has given up.
inline constexpr std::chrono::milliseconds kPartReplyTime = std::chrono::seconds(30);
inline constinit Knob kept_transaction_replies_bytes_max = 64 * kMiB;
// A reply with popped elements is the only copy of these elements. So such replies may exceed
// kept_transaction_replies_bytes_max, up to this size. A snapshot's header can still hold that much.
inline constexpr std::size_t kPoppedRepliesBytesMax = 512 * kMiB;
// A shard's replies to a group of transactions that share their locks are fetched in pages of this size. Each
// additional page costs a commit.
inline constinit Knob reply_page_bytes = kMiB;
// A group of transactions that share their locks may always use this many bytes for its replies at a shard,
// so that large replies of other transactions do not block the group.
inline constexpr std::size_t kGroupRepliesBytesMin = 64 * kKiB;

// A transaction below this size may still enter a queue that larger transactions have filled.
inline constexpr std::size_t kSmallTransactionBytes = 64 * kKiB;
// Transactions that share their locks form a group. A group accepts no more transactions once it has this
// many transactions, keys, or bytes of commands or results. Other commands wait for a whole group, which
// takes some tens of milliseconds at these sizes.
inline constinit Knob group_members_max = 1024;
inline constinit Knob group_keys_max = 10'000;
inline constinit Knob group_bytes_max = 4 * kMiB;
// If the transactions of a group have conflicted, the next group is smaller, but may hold at least this many
// transactions.
inline constexpr std::size_t kGroupMembersMin = 16;
// A group of transactions may hold copies of keys up to this size without counting towards kLargeCopiersMax,
// because a shard coordinates only one group at a time.
inline constinit Knob group_copy_bytes = 8 * kMiB;
// After this time, no further transaction of a group is started, because the coordinating shard serves no
// other clients meanwhile.
inline constexpr auto kGroupRunTime = std::chrono::milliseconds(50);
// A script that delays the other transactions of its group for this long is aborted, and later runs again
// alone.
inline constexpr auto kMemberRunTime = std::chrono::milliseconds(10);

// A shard is polled if its answer is overdue by kPollAfter. It counts as unreachable if it then does not
// respond within kPollTimeout plus two round trips. The sum is far below --deadline, but above a long
// event-loop turn.
inline constexpr auto kPollAfter = std::chrono::milliseconds(100);
inline constexpr auto kPollTimeout = std::chrono::milliseconds(150);
inline constexpr auto kPollRoundTripMax = std::chrono::milliseconds(400);
inline constexpr auto kPollTick = std::chrono::milliseconds(25);
// A transaction remembers why it last had to wait. It forgets that reason if the same problem has not
// occurred again for this long.
inline constexpr auto kObstacleTime = std::chrono::milliseconds(500);

// When a lock reaches this age, its shard asks the coordinating shard whether the transaction is over. A
// normal transaction takes only three commits.
inline constexpr auto kLockAskAfter = std::chrono::milliseconds(250);
// The pause before a transaction's request is sent again, or before a transaction that has met a migrating
// slot is retried.
inline constexpr auto kStepRetryPause = std::chrono::milliseconds(20);
// The retry pause grows to a quarter of the time for which the request has been failing, up to this limit.
// The limit is below kObstacleTime, and adds little to a failover.
inline constexpr auto kStepRetryPauseMax = std::chrono::milliseconds(400);

// When a client blocks on keys of several shards, a shard that has an element reserves it for that client for
// this long. That allows many round trips, but delays a queue only briefly if the client's proxy is stuck.
inline constexpr auto kOfferTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits
