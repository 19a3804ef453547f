// The limits for sending commands to the shards, with the reasons for their values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/limits.h"

namespace ringhold::limits {

// How many clients with commands in flight share one link to a data server before the next link is used. In a
// measurement with 50 clients, one link cost the proxy and the servers a third less CPU than ten links,
// because the commands share writes and reads.
inline constinit Knob busy_clients_per_link = 64;
// A slot becomes hot when the transactions of this many clients in a row have used it, each within
// kHotSlotGap of the previous client. That rarely happens by chance. The slot stays hot as long as another
// client follows within kHotSlotTime.
inline constexpr std::uint32_t kHotSlotClients = 6;
inline constexpr std::chrono::milliseconds kHotSlotGap{100};
inline constexpr std::chrono::milliseconds kHotSlotTime{1000};
// Transactions with more keys than this are ignored when hot slots are detected. They would make all slots
// hot, and send all transactions to one coordinating shard.
inline constexpr std::size_t kHotSlotKeysMax = 64;
// In a chain, a shard executes each pipelined command only if it has stored the reply to the previous command
// (rule 5 of order.h). After a chain has failed, the next chain may have only this many commands: one read
// and one write. Each further chain may be twice as long.
inline constexpr std::size_t kChainCommandsMin = 2;
// A shard that has reported a full disk is not asked to store the replies to reads for this time, because it
// would have to write those reads to its log (rule 5 of order.h).
inline constexpr std::chrono::seconds kChainPauseForFullDisk{10};
// If a client has pipelined reads and then writes of the same slots, it will probably do so again. So its
// next commands are collected and sent as a batch, this many times. The shard can then store the replies to
// the reads, and the writes need not wait for those replies.
inline constexpr int kGatheredWaves = 4;
// If a client's commands keep timing out, its queued commands fail early. A queued command fails when the
// command ahead of it has been unanswered for --deadline divided by this number. A healthy shard answers
// sooner than that.
inline constexpr int kOverdueDeadlineDivisor = 4;
// A read across shards takes locks after it has found changes so many times.
inline constexpr int kMarkedReadsMax = 2;

// Each event loop remembers for so many scripts whether they need all keys. Each takes about 40 bytes.
inline constexpr std::size_t kScriptScopesMax = 20'000;

// The smallest SendWindow. With ten links, commands that take 20 ms each still meet the default deadline.
inline constexpr std::size_t kSendWindowMin = 8;
// The initial size of a SendWindow, in commands. It is small, because clients move from a congested link to
// an unused link, and would send all their commands there at once.
inline constexpr std::size_t kSendWindowInitial = 32;
// A shard stores its reply to a blocking command until the sender confirms that the reply has arrived. The
// sender confirms after this time, or as soon as the unconfirmed replies add up to the size below. The
// client's next blocking command confirms the previous reply too, so a busy client needs no extra message.
inline constexpr auto kAcknowledgeAfter = std::chrono::seconds(1);
inline constinit Knob unacknowledged_bytes_max = kMiB;
// The most keys of one BLPOP, XREAD or similar command, if the keys are in several slots. Each key may need
// its own request.
inline constexpr std::size_t kSpreadKeysMax = 10'000;
// A BLPOP or similar command with keys in several slots sends one request to each shard, if its arguments are
// at most this large. A larger command sends one request for each key. The reason is that the first request
// contains the keys twice, and could otherwise exceed a size limit that the client's command meets.
inline constexpr std::size_t kShardOfferBytesMax = 256 * kKiB;
// A BLPOP or similar command with keys in several slots may be waiting for a shard that does not answer. It
// checks at this interval whether to skip that shard's key.
inline constexpr auto kSilentKeyPause = std::chrono::milliseconds(50);

// A large request that cannot cross its link in time would fill the link with each retry. So it fails once
// its late attempts have taken kLateDeadlinesMax deadlines in total. By default, that is more than any
// single attempt gets. Smaller requests cross even a 2 Mbit/s link in time, and are late only if they queue
// behind other requests.
inline constexpr std::size_t kLargeRequestBytes = 256 * kKiB;
inline constexpr int kLateDeadlinesMax = 60;
// The retry of a large request gets twice the time of the late attempt, up to this limit. That is enough for
// 16 MB at 1.5 Mbit/s.
inline constexpr std::chrono::milliseconds kLargeRetryTimeMax{100'000};

// If a shard refuses to take back elements that were popped for a disconnected client, the push is retried
// with doubling pauses for an hour. That gives an operator time to free memory on a full shard.
inline constexpr std::chrono::milliseconds kPutBackPauseMin{100};
inline constexpr std::chrono::milliseconds kPutBackPauseMax{30'000};
inline constexpr int kPutBackRetriesMax = 128;
// While an export or a restore has closed the key's database, the push is retried at this interval instead, so
// that the elements are back soon after it opens. An operator gets a day to open it.
inline constexpr std::chrono::milliseconds kClosedPutBackPause{1000};
inline constexpr std::chrono::hours kClosedPutBackTimeMax{24};
// Each event loop may hold this many bytes of popped elements that are waiting to be pushed back, outside
// --buffer-memory. That is enough for the small jobs of 15,000 workers.
inline constexpr std::size_t kPutBackBytesMax = 64 * kMiB;
inline constexpr std::size_t kPutBackOverheadBytes = 4 * kKiB;
// Popped elements beyond these limits are returned with plain pushes, which are not subject to the limits of
// scripts.
inline constexpr std::size_t kPutBackScriptItemsMax = 2000;
inline constexpr std::size_t kPutBackScriptBytesMax = kMiB;
// How long a shard recognises a retry of the command that pushes popped elements back. The shard remembers
// the pop itself for the same time.
inline constexpr auto kPutBackKnownFor = kTurnKnownFor;
// A blocking write that reaches a durable shard later than this is sent back, and so is one whose connection
// has been silent for this long. Its sender may have given it up, and looks for what it has taken only during
// kTurnKnownFor minus kPeerSilenceMax.
inline constexpr std::chrono::milliseconds kTakeArrivesWithin = kWaitPatience;
static_assert(kTakeArrivesWithin < kTurnKnownFor - kPeerSilenceMax);
// Repeated log lines about lost elements are summarised after this time, since all clients that one outage
// affects get their errors within a few seconds. Each remembered line has about 300 bytes.
inline constexpr std::chrono::seconds kLossRepeatsAfter{10};
inline constexpr std::size_t kLossLinesMax = 1024;
// The pause between two attempts to learn whether a pop, or the push that undoes it, was executed.
inline constexpr std::chrono::milliseconds kInquiryPause{250};

}  // namespace ringhold::limits
