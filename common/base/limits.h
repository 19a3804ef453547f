// The limits, with the reasons for their values. Everything that grows with data from other processes needs
// one. The limits that depend on a data server's --buffer-memory are in memory_limits.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace ringhold::limits {

// A knob is a limit that tests shrink, so that they reach it with little data (tests/sim/everything/knobs.h).
// It is a variable, and is named like one. The programs never change it, as a build without tests checks.
#ifdef RINGHOLD_WITHOUT_TESTS
using Knob = const std::size_t;
#else
using Knob = std::size_t;
#endif

inline constexpr std::size_t kKiB = 1024;
inline constexpr std::size_t kMiB = 1024 * kKiB;
inline constexpr std::size_t kGiB = 1024 * kMiB;

// From this size on, memory for a run of bytes (a buffer, a string value) is taken as pages, which grow
// without being copied and are freed in slices: see common/base/large_bytes.h. Copying fewer bytes takes less
// than about 1 ms.
inline constexpr std::size_t kLargeBytesMin = 4 * kMiB;

// --- RESP requests ---
// Redis's proto-max-bulk-len; a longer argument is a protocol error before its bytes are read.
inline constexpr std::size_t kBulkBytesMax = 512 * kMiB;
// The words of one command, or of all commands of a transaction: a million commands with four arguments
// each. Frameworks clear a cache with one DEL of all its keys.
inline constinit Knob arguments_max = 5 * kMiB;
// The keys that a client watches. A session holds about 200 bytes for each.
inline std::size_t watched_keys_max() {
  constexpr std::size_t kKeysMax = 512 * kKiB;
  return arguments_max / 2 < kKeysMax ? arguments_max / 2 : kKeysMax;
}
// A command on its way to a shard has more words than its client has sent: a few in front, and in a
// transaction up to three for each word and for each watched key.
inline std::size_t inner_arguments_max() {
  return 3 * (arguments_max + watched_keys_max()) + 16;
}
// Commands between MULTI and EXEC. Several libraries make a transaction of every pipeline. As in Redis, other
// clients of the shard wait while it runs. On durable shards, durable_command_bytes_max() also applies.
inline constinit Knob transaction_commands_max = kMiB;
inline constinit Knob transaction_bytes_max = 512 * kMiB;
// The names of the keys that a client watches. EXEC carries them twice, in one frame with its commands.
inline constexpr std::size_t kWatchedBytesMax = 32 * kMiB;
// The reply to a write; in a transaction, the replies to all writes, and apart from those the replies to all
// reads. Every replica builds them, also at each start, and the leader holds three copies. Where twice the
// largest value is more, that is the bound: see write_reply_bytes_max().
inline constinit Knob transaction_reply_bytes_max = 64 * kMiB;
// No bound on the sum of many replies refuses or drops one of this size: a status, a number, an error.
inline constexpr std::size_t kSmallReplyBytes = 256;
// A WATCH is valid for at least this long. Libraries such as RQ need milliseconds.
inline constexpr auto kWatchTime = std::chrono::milliseconds(60'000);
// Changed keys that are recorded while clients use WATCH; they take 6 MB. Beyond that, all watched keys count
// as changed.
inline constinit Knob changed_keys_max = 100'000;
// What a leader sets aside to take back a batch that it runs ahead of its log, and the size of a list or
// stream whose chunks it notes for that. Beyond it, scripts would pay too much for a rare event: if that
// leader is deposed, it rebuilds its keys from its disk.
inline constinit Knob undo_bytes_max = 8 * kMiB;
// If no commit is quicker than this, a leader has several batches in flight (BatchPace). Fast disks in one
// data centre need about half of it.
inline constexpr auto kSlowCommitTime = std::chrono::milliseconds(1);
// With 8, the median write of 50 clients on a slow disk took 5% longer; with 4, a quarter.
inline constexpr std::size_t kBatchesInFlightMax = 16;
// Redis's PROTO_INLINE_MAX_SIZE: an inline command, or any header line, longer than this is an error.
inline constexpr std::size_t kInlineBytesMax = 64 * kKiB;
// A whole command: one value of the greatest size plus a generous key and options.
inline constexpr std::size_t kRequestBytesMax = 640 * kMiB;
// Limits for clients that have not authenticated: enough for AUTH and HELLO (as in Redis 7).
inline constexpr std::size_t kUnauthenticatedArgumentsMax = 10;
inline constexpr std::size_t kUnauthenticatedBulkBytesMax = 16 * kKiB;

// --- RESP replies, as read by the client and the proxy ---
inline constexpr std::size_t kReplyDepthMax = 32;
// The length of a simple string or an error, which may quote the refused text.
inline constexpr std::size_t kReplyLineBytesMax = kMiB;
inline constexpr std::size_t kReplyElementsMax = 256 * kMiB;

// --- Streams ---
// The most that one socket read returns: large enough to read a pipeline of 16 small commands at once, small
// enough to stay in the second-level cache.
inline constexpr std::size_t kReadChunkBytes = 64 * kKiB;
// A session makes room for this many bytes of replies at once, if the last ones took as many.
inline constexpr std::size_t kOutputExpectedMax = 16 * kKiB;
// A session stops executing commands while this much of its output is unsent; a single reply may be larger.
inline constexpr std::size_t kOutputHighBytes = 256 * kKiB;
// ... and continues when it has fallen to this.
inline constexpr std::size_t kOutputLowBytes = 64 * kKiB;
// Many libraries write a whole pipeline before they read its first reply. A client that blocks its session
// and has read nothing for kStallTime is treated as one of them: it may send this much, as Redis allows by
// default, unless all clients together hold too much.
inline constexpr std::size_t kInputAheadBytesMax = kGiB;
inline constexpr auto kStallTime = std::chrono::milliseconds(20);
// The commands of such a client are executed until this much of its replies is waiting: a million short ones.
inline constexpr std::size_t kOutputAheadBytesMax = 8 * kMiB;
// A client that has sent all that it may and has read nothing for this long is taken to be stuck.
inline constexpr auto kOverrunTime = std::chrono::seconds(2);
// The consumed part of a large buffer is freed in pieces of this size, each in less than a millisecond.
inline constexpr std::size_t kConsumedBytesMax = 16 * kMiB;
// The default of --buffer-memory, and its least value. Its shares are in common/reactor/limits.h.
inline constexpr std::size_t kBufferBytesTotal = 2 * kGiB;
inline constexpr std::size_t kBufferBytesMin = kMiB;
// A smaller --buffer-memory gets the same MemoryLimits as this size. Smaller limits would refuse ordinary
// commands, and save little.
inline constexpr std::size_t kBufferSharesBytesMin = 32 * kMiB;
// For each answer of a peer during its handshake.
inline constexpr auto kHandshakeTimeout = std::chrono::seconds(10);
inline constexpr auto kConnectTimeout = std::chrono::seconds(2);
// A look-up of a host name that takes longer returns the last known addresses.
inline constexpr auto kLookupPatience = std::chrono::milliseconds(100);
// Names that one loop looks up at the same time, each on a thread; and names whose last addresses it
// remembers.
inline constexpr std::size_t kLookupsMax = 32;
inline constexpr std::size_t kHostNamesMax = 8192;
// A replica that has connected from a new IP address is reported to others for this long: longer than name
// servers usually cache the old one. A report counts for a few pings.
inline constexpr auto kMovedReportTime = std::chrono::minutes(10);
inline constexpr auto kSightingTime = std::chrono::seconds(2);
// A closing stream whose peer does not read is cut off after this long.
inline constexpr auto kCloseTimeout = std::chrono::seconds(5);

// After that, a closing stream waits this long for the peer to close its side: closing with unread bytes
// would reset the connection, and could lose the last reply.
inline constexpr auto kLingerTimeout = std::chrono::milliseconds(500);
// One TLS write and one system call carry at most this much of a larger output, so that a reply of 500 MB is
// never held twice.
inline constexpr std::size_t kWriteSliceBytes = 256 * kKiB;
// From this size on, a system call of its own costs less than copying a value into a stream's output.
inline constexpr std::size_t kSendAtOnceBytesMin = 64 * kKiB;
// Commands wait no longer for others to share a write to a link. A loop reads about 50 clients in that time.
inline constexpr auto kLinkGatherTimeMax = std::chrono::microseconds(500);
// The most that one stream may read, and write, in one loop turn, so that others are not delayed.
inline constexpr std::size_t kTurnBytesMax = kMiB;
// Steps of incoming TLS handshakes in one turn. A handshake has two.
inline constexpr std::size_t kTurnHandshakeStepsMax = 32;
// ... and their time, which ends first on a slow or crowded machine.
inline constexpr auto kTurnHandshakeTime = std::chrono::milliseconds(20);
// After this time, sessions with more work continue in a later turn (TurnShare).
inline constexpr auto kTurnTime = std::chrono::milliseconds(2);
// A larger append is split into disk requests of this size, because a log's writes wait behind them, because
// an abandoned file can be closed only after the current one, and because the threads for file operations are
// shared.
inline constexpr std::size_t kFileWriteSliceBytes = 512 * kKiB;
// TLS session tickets that one loop keeps: one per data server, with a reserve.
inline constexpr std::size_t kTlsTicketsMax = 4096;
// How long before its expiry a certificate causes a warning.
inline constexpr auto kCertificateWarning = std::chrono::hours(30 * 24);

// --- Connections ---
// Commands that edit servers.json and wait for each other at one proxy. A client has one at a time.
inline constexpr std::size_t kFileEditsMax = 64;
// How long such a command waits for the authority's decision: longer than an election, and than
// kTakeoverAfter.
inline constexpr std::chrono::seconds kEditPatience{4};
// Redis's Sentinel has about forty channels, and clients subscribe to a few.
inline constexpr std::size_t kSentinelSubscriptionsMax = 64;
// `ringhold tunnel` has a thread for each connection, and buffers about this much in each direction.
inline constexpr std::size_t kTunnelConnectionsMax = 1024;
inline constexpr std::size_t kTunnelBufferBytes = 64 * kKiB;
// Clients send a tunnel's secret at once. A connection without it must not keep its thread.
inline constexpr auto kTunnelAdmissionTimeout = std::chrono::seconds(10);
// After its program has exited, a tunnel has this long to connect and deliver the last commands.
inline constexpr auto kTunnelDrainTimeout = std::chrono::seconds(5);
inline constexpr std::uint32_t kConnectionsMax = 20000;            // --connections-max
inline constexpr std::uint32_t kConnectionsPerAddressMax = 20000;  // --connections-per-address-max
// At --health-addr, where anybody may connect: probes and a few Prometheus servers.
inline constexpr std::uint32_t kHealthConnectionsMax = 256;
inline constexpr std::uint32_t kHealthConnectionsPerAddressMax = 32;
// Links that a data server still accepts when clients have filled it: its replicas', and those of 80 proxies.
inline constexpr std::uint32_t kExtraLinksMax = 1024;
// Linux's default maximum. A connection beyond it, perhaps a link, is retried only after a second.
inline constexpr int kListenBacklog = 4096;
// Accepting so many takes a few milliseconds.
inline constexpr int kTurnAcceptsMax = 256;
// Descriptors kept free for files and for connections to data servers; accepting stops short of them.
inline constexpr int kReservedDescriptors = 64;

// The time for finishing commands in progress after SIGTERM.
inline constexpr std::chrono::milliseconds kStopTimeout = std::chrono::seconds(10);
// The same with a final backup, which may have many gigabytes: the longest time without progress.
inline constexpr std::chrono::milliseconds kStopWithBackupTimeout = std::chrono::minutes(10);

// --- Sessions (one client connection) ---
// Commands of one client that may be waiting for replies; beyond that, its stream is not read.
inline constinit Knob in_flight_commands_max = 1024;
inline constexpr std::size_t kInFlightBytesMax = 8 * kMiB;  // unless a single command is larger
// The assumed size of a new client's replies, which keeps its first burst of commands small.
inline constexpr std::size_t kReplyBytesExpected = kMiB;
// Finished replies wait in the output buffer for the rest of their pipeline, up to this size. More than this
// needs several TLS records anyway.
inline constexpr std::size_t kGatheredRepliesBytesMax = 16 * kKiB;
// They wait for at most this time, which is long enough for a commit on a fast disk, and negligible compared
// with a commit on a slow disk.
inline constexpr std::chrono::milliseconds kGatheredRepliesTimeMax{2};

// --- The C++ client library ---
// A pipeline holds its commands, and then their replies, in the memory of the program: so many that the round
// trips no longer count (they are sent 1,024 at a time anyway), few enough that the error comes before memory
// runs out.
inline constexpr std::size_t kPipelineCommandsMax = 100000;
inline constexpr std::size_t kPipelineBytesMax = 64 * kMiB;  // unless a single command is larger

// --- Peer protocol ---
// A frame carries one value of the greatest size and its key.
inline constexpr std::size_t kFrameBytesMax = kRequestBytesMax + kMiB;
// Unsent and unanswered requests to one data server, per pool; beyond that, requests fail at once.
inline constexpr std::size_t kUpstreamQueueBytesMax = 64 * kMiB;
inline constexpr std::size_t kUpstreamQueueRequestsMax = 256 * kKiB;
// A run, or a frame of replies, takes no more once it has this much. Its receiver starts only when all of it
// has come, and longer ones would save nothing.
inline constinit Knob run_commands_max = 128;
inline constinit Knob run_bytes_max = 32 * kKiB;
inline constexpr auto kReconnectDelayMin = std::chrono::milliseconds(50);
// The longest pause between two attempts to connect, so that a server is used again within 1 s of its return.
inline constexpr auto kReconnectDelayMax = std::chrono::milliseconds(400);
inline constexpr auto kPingInterval = std::chrono::milliseconds(500);
// INFO and `ringhold status` at a proxy wait so long for the data servers' present figures; of a server that
// is slower, they show the last ones.
inline constexpr auto kFreshFiguresWait = std::chrono::milliseconds(500);
// If a leader is silent for this long (two pings) although another replica can reach it, commands are relayed
// by that replica; early enough for waiting commands.
inline constexpr auto kDetourAfter = std::chrono::milliseconds(1000);
// A link that has been silent for this long, although it was pinged, is closed.
inline constexpr auto kPeerSilenceMax = std::chrono::seconds(5);
// A replica that has sent nothing for this long (three pings) is reported as dead to clients that know Redis
// Cluster.
inline constexpr auto kDeadAfter = std::chrono::milliseconds(1500);
// CLUSTER SLOTS, SHARDS and NODES wait this long for a shard that has just lost its leader: an election takes
// 0.3 to 0.7 s, and clients give up on these commands after 1 s.
inline constexpr auto kLeaderPatience = std::chrono::milliseconds(800);
// ... and check at this interval whether it has a new one.
inline constexpr auto kLeaderLookInterval = std::chrono::milliseconds(5);
// Deadlines must not interrupt the transfer of large values: a value that is being sent gets the time that it
// needs at this rate, and one that is being received gets kTransferPatience after each sign of progress.
inline constexpr std::size_t kTransferBytesPerSecondMin = 16 * kMiB;
inline constexpr auto kTransferPatience = std::chrono::seconds(2);
// How long a proxy keeps its link to a server that has left the cluster, so that the server learns about it
// even if it is unreachable for a moment.
inline constexpr auto kDepartedLinkTime = std::chrono::seconds(3);
// After a restart of a whole cluster, a proxy waits this long for missing servers before it uses the topology
// that the others have restored: a server that is lost for good must not block the others.
inline constexpr auto kRecallPatience = std::chrono::seconds(5);
// In a cluster of caches, an authority that has been down for this long can be replaced by an edit that
// removes it.
inline constexpr auto kTakeoverAfter = std::chrono::seconds(3);
// The authority names the founders of new shards. It may not reach their servers, so a proxy does it after
// this time.
inline constexpr auto kFounderPatience = std::chrono::seconds(2);
// The authority asks this many servers at a time whether they can be a founder: a cluster may have 1,000
// caches.
inline constexpr std::size_t kFounderLinks = 16;
// An edit that adds a server waits at most this long for the server to identify itself: it may already be
// listed under another spelling of its address. A server that is down can be added all the same.
inline constexpr auto kIntroductionPatience = std::chrono::seconds(1);
// How often a command may be sent again because its slot had moved or its connection broke. With a pause of
// kRetryPause before each attempt, this takes longer than the default deadline, which normally ends it first.
inline constexpr int kRetriesMax = 128;
inline constexpr auto kRetryPause = std::chrono::milliseconds(20);
// A client that waits for an element does not notice a failure of its shard that is shorter than this ...
inline constexpr auto kWaitPatience = std::chrono::seconds(15);
// ... because the shard remembers for this long which element it has taken for which client.
inline constexpr auto kTurnKnownFor = std::chrono::seconds(30);
// A command with a shorter time-out than this still looks at its keys, though it is held up by a move or by
// an earlier command of its client: it must not say nil of a list that has elements.
inline constexpr auto kFirstLookTime = std::chrono::seconds(1);
// The keys that a command on several slots may copy in a transaction: room for the largest value of a durable
// shard. Packing and unpacking them holds up two shards for about a second.
inline constexpr std::size_t kCopyBytesMax = 160 * kMiB;
// The keys that such a command may copy in an import that follows.
inline constexpr std::size_t kFollowedCopyBytesMax = 64 * kMiB;
// A transaction with more keys locks their whole slots. It would meet most slots anyway.
inline constexpr std::size_t kLockNamesMax = 10'000;
// While a connection has at most so many unanswered commands, they take effect in their order on all shards.
inline constexpr std::uint32_t kOrderedPipelineDefault = 4;
// Further input of a waiting client is received up to this size, so that a closed connection is detected at
// once.
inline constexpr std::size_t kInputWhileWaitingMax = 64 * kKiB;
// The most subscriptions of one client, of each kind.
inline constexpr std::size_t kSubscriptionsMax = 100'000;
// A client that reads its messages too slowly is disconnected: if this much is waiting, or more than the next
// limit for the time below. Redis's client-output-buffer-limit.
inline constexpr std::size_t kMessagesWaitingMax = 32 * kMiB;
inline constexpr std::size_t kMessagesWaitingHigh = 8 * kMiB;
inline constexpr auto kSlowListenerTime = std::chrono::seconds(60);
// A server that has just become responsible for a channel delays messages for this long, until the
// subscribers have registered with it.
inline constexpr auto kListenersReturn = std::chrono::milliseconds(200);
// Messages that are held back meanwhile, of one link or for one subscriber. Beyond this they are delivered at
// once. It is what 200 ms bring at 40 MB a second.
inline constinit Knob held_message_bytes_max = 8 * kMiB;
// The texts of scripts that go along with slots. They are sent while the slots are not served, and this much
// takes a few milliseconds; BullMQ's scripts have 250 KB.
inline constexpr std::size_t kMoveScriptBytesMax = 8 * kMiB;
// A reply of a scattered command, gathered from all shards.
inline constexpr std::size_t kGatherBytesMax = 512 * kMiB;

// --- Consensus ---
// If a write of the log takes longer, the disk is considered broken, and the replica gives up the leadership.
inline constexpr auto kLogSilenceMax = std::chrono::seconds(1);
// Before a replica acts on the silence of others, it reads its sockets once more, for this long.
inline constexpr auto kListenAgainTime = std::chrono::milliseconds(2);
// --election-timeout. A lease is always derived from the least value, so replicas may have different ones.
inline constexpr auto kElectionTimeoutMin = std::chrono::milliseconds(300);
inline constexpr auto kElectionTimeoutMax = std::chrono::seconds(10);
// Needless elections lengthen the time-out by this at most. With that, a failover still ends within about the
// default deadline.
inline constexpr auto kElectionBackoffMax = std::chrono::milliseconds(1500);

// --- A busy server ---
// A loop whose turn has lasted this long is busy, and says so at this interval (Stream::set_busy_signal).
// With the interval of heartbeats, that stays well below the shortest election time-out.
inline constexpr auto kBusyAfter = std::chrono::milliseconds(50);
// After this time in one turn it is taken to hang. The largest commands need some seconds.
inline constexpr auto kBusyMax = std::chrono::seconds(30);
// ... and so is one that has used no CPU time for this long: it is blocked, for instance by a disk.
inline constexpr auto kBlockedAfter = std::chrono::seconds(1);
// A server counts as busy for this long after it has said so: it needs a moment for what has piled up.
inline constexpr auto kBusyRemembered = std::chrono::seconds(1);
// When a busy server has left a request unanswered for this long, later ones wait at their sender, where
// their time does not run out.
inline constexpr auto kBusyHoldsBackAfter = std::chrono::milliseconds(100);
// The work that a link queues at a busy server: many commits' worth, and an eighth of the default deadline.
inline constexpr auto kLinkQueueTime = std::chrono::milliseconds(250);

// --- Topology ---
inline constexpr std::size_t kShardsMax = 1024;
inline constexpr std::size_t kReplicasMax = 7;
inline constexpr std::size_t kShardNameBytesMax = 128;
inline constexpr std::size_t kServersFileBytesMax = 4 * kMiB;
// servers.json: its forms nest 4 deep, have 5 members at most, and 1,024 shards of 7 replicas make 11,000
// values. Files with more are refused early.
inline constexpr std::size_t kJsonDepthMax = 16;
inline constexpr std::size_t kJsonMembersMax = 64;
inline constexpr std::size_t kJsonValuesMax = 32768;
inline constexpr std::uint32_t kRingPointsPerUnit = 160;
inline constexpr std::uint32_t kRingPointsMax = 16000;
inline constexpr std::uint32_t kWeightMax = 1000000;
inline constexpr std::size_t kTopologyBytesMax = 8 * kMiB;
// The users are a part of each topology: about 1,500 with a password and a few rules. Beyond this, rights
// can only be taken away.
inline constexpr std::size_t kUsersBytesMax = 256 * kKiB;
// That part of a topology, with the room for taking rights away: see common/acl/limits.h.
inline constexpr std::size_t kEncodedUsersBytesMax = 4 * kMiB;
// Editors write in several steps; a file is read once it has been quiet for this long.
inline constexpr auto kFileDebounce = std::chrono::milliseconds(100);
// ... or once it has been changing for this long, so that continuous writing cannot delay it for ever.
inline constexpr auto kFileDebounceMax = std::chrono::seconds(1);
// A proxy updates a file that is behind after this time, in which the same edit usually reaches all copies.
inline constexpr auto kFileUpdateDelay = std::chrono::seconds(1);
// The lists of shards that a proxy keeps to judge an edit of an old file. Beyond this it drops some, and may
// overlook a change that was made and taken back again.
inline constexpr std::size_t kFileBasisListsMax = 32;
// A durable authority can be forgotten when it has had no leader for this long: by then all that it has
// decided is known wherever it can be.
inline constexpr auto kAuthorityLostAfter = std::chrono::seconds(10);
inline constexpr std::size_t kZoneNameBytesMax = 255;  // also of a machine: a host's name

// --- Spreading leaders ---
inline constexpr auto kSpreadInterval = std::chrono::milliseconds(500);
// Leaders are spread only when none has changed, and no replica has come up, for this long: all proxies then
// see the same, and choose the same.
inline constexpr auto kSpreadCalmTime = std::chrono::seconds(2);
// Each transfer makes all proxies open new connections.
inline constexpr std::size_t kTransfersAtOnce = 32;
// A replica that lacks more of the log would keep writes waiting while it takes over.
inline constexpr std::uint64_t kTransferLagBytesMax = 4 * kMiB;
// A replica that did not take the leadership, or did not keep it for kLeaderProvenAfter, is passed over for
// twice as long each time.
inline constexpr auto kTransferPauseMin = std::chrono::seconds(10);
inline constexpr auto kTransferPauseMax = std::chrono::minutes(10);
inline constexpr auto kLeaderProvenAfter = std::chrono::seconds(15);
// A replica in a better zone gets the leadership once it has been up for this long. One that keeps failing
// would otherwise interrupt its shard each time.
inline constexpr auto kReplicaSteadyAfter = std::chrono::seconds(30);
// The status warns of a leader that has been outside the best zone for longer than a restart takes.
inline constexpr auto kLeaderAwayWarningAfter = std::chrono::minutes(5);
// The warnings in a status; it says how many more there are.
inline constexpr std::size_t kWarningsMax = 100;

// --- Between replicas ---
// One message with entries: an entry of the maximum size, with room for a higher maximum, or many small ones.
inline constexpr std::size_t kRaftFrameBytesMax = 16 * kMiB;
// Entries in one message. The core counts 64 bytes for each against 256 KiB, which makes 4,096.
inline constexpr std::size_t kRaftEntriesMax = 64 * kKiB;
// Heartbeats, votes and hellos have at most an address in them; nothing larger may delay them.
inline constexpr std::size_t kRaftSmallFrameBytesMax = kKiB;
inline constexpr std::size_t kRaftAddressBytesMax = 512;
// Unsent bytes to one replica, beyond which messages to it are dropped. For entries: twice what the core
// allows to be in flight, so that its own limit is reached first. The other channel carries 60 bytes 10 times
// a second: this is two minutes of it.
inline constexpr std::size_t kRaftUnsentBytesMax = 8 * kMiB;
inline constexpr std::size_t kRaftSmallUnsentBytesMax = 64 * kKiB;
// A replica whose wall clock differs more from the median of its shard's voters does not lead. An answer that
// took longer is ignored, because it is unknown when the clock was read.
inline constexpr auto kClockSkewMax = std::chrono::milliseconds(500);
inline constexpr auto kClockAnswerMax = std::chrono::milliseconds(200);
// The pause before connecting again to a replica that has refused this one, which usually needs an operator's
// action.
inline constexpr auto kRaftRefusedDelay = std::chrono::seconds(3);
// Pings between replicas, in addition to the more frequent heartbeats.
inline constexpr auto kRaftPingInterval = std::chrono::seconds(1);
// A link for small messages reconnects after this much silence: after a loss, TCP doubles its pause before
// each attempt, and so would notice late that the network works again. (Links with entries wait for
// kPeerSilenceMax, because an answer may be queued behind megabytes.)
inline constexpr auto kRaftSilenceMax = std::chrono::seconds(2);
// Incoming links of one process: two each from a full shard and from as many non-members, and connections
// that replace them.
inline constexpr std::size_t kRaftIncomingMax = 64;
// Connected replicas that are not members: those that were just added or removed.
inline constexpr std::size_t kRaftNonMembersMax = kReplicasMax + 1;
// Connections that one replica relays to another one: a proxy needs a few for each of its threads.
inline constexpr std::size_t kRelaysMax = 1024;
// Connections whose first frame has not arrived yet.
inline constexpr std::size_t kPeerUndecidedMax = 256;

// --- Replicas compare ---
// A replica asks the others for their digests this often, while it applies entries.
inline constexpr auto kCompareInterval = std::chrono::milliseconds(250);
// It repeats a question this often before it goes on to later entries: others may be down, or behind.
inline constexpr int kCompareTries = 8;
// The digests of so many entries are kept (512 KB): several seconds of the busiest shard.
inline constinit Knob digests_kept = 65'536;
// The digest of an entry covers the keys of so many of its commands for each millisecond since the entry
// before, and for one more. So it takes less than a hundredth of a busy replica's time, and covers all that a
// quiet one writes, up to the two maxima.
inline constexpr std::size_t kDigestCommandsPerMs = 4;
inline constexpr std::size_t kDigestCommandsMax = 32;
inline constexpr std::size_t kDigestKeysMax = 64;
// It covers this many bytes at either end of a string or an item.
inline constexpr std::size_t kDigestEndBytes = 512;
// It always covers the items of a collection with up to kDigestItemsAlways; those of a larger one so seldom
// that the average cost is the same; and beyond kDigestItemsMax only their number.
inline constexpr std::size_t kDigestItemsAlways = 8;
inline constexpr std::size_t kDigestItemsMax = 1024;
// A replica that is being refilled asks again after this time without an answer, and turns to another replica
// after so many tries.
inline constexpr auto kRefillPause = std::chrono::milliseconds(500);
inline constexpr int kRefillTries = 20;
// Meanwhile its log may grow to this multiple of the usual size before it takes a snapshot of its wrong
// state.
inline constexpr std::uint64_t kRefillLogFactor = 4;

// --- Large replies ---
// Larger replies of commands that read a large value are written in pieces of slow_reply_piece_bytes, as fast
// as the client reads them.
inline constinit Knob slow_reply_bytes_min = kMiB;
inline constinit Knob slow_reply_piece_bytes = 64 * kKiB;

// --- HTTP ---
// A page uses its ticket for a WebSocket at once, and opens one socket for each database. Beyond these
// numbers, the oldest ticket is dropped.
inline constexpr auto kSocketTicketLifetime = std::chrono::seconds(10);
inline constexpr std::size_t kSocketTicketsPerLoginMax = 32;
inline constexpr std::size_t kSocketTicketsMax = 512;
// What a proxy keeps for the dashboard's charts. The bytes last for an hour with 100 shards.
inline constexpr auto kTrafficHistoryInterval = std::chrono::seconds(10);
inline constexpr auto kTrafficHistoryAge = std::chrono::hours(1);
inline constexpr std::size_t kTrafficHistoryBytesMax = 2 * kMiB;
// A request line and its header fields: room for a key of 10 KB with every byte percent-encoded, and cookies.
inline constexpr std::size_t kHttpHeadBytesMax = 64 * kKiB;
// The first line of a chunk, with its extensions, which are ignored, and the trailer after the last chunk.
inline constexpr std::size_t kHttpChunkHeadBytesMax = 8 * kKiB;
// Further input that is accepted while a request is being answered; beyond that, the stream is not read.
inline constexpr std::size_t kHttpAheadBytesMax = 64 * kKiB;
// ... and while the client does not read its responses: hardly any client sends so many requests ahead.
inline constexpr std::size_t kHttpInputAheadBytesMax = 16 * kMiB;
// An unneeded body up to this length is read to its end; otherwise the connection is closed.
inline constexpr std::size_t kHttpSkippedBytesMax = 64 * kKiB;
// The time for a request line and its header fields, and the longest pause in a body.
inline constexpr auto kHttpRequestTimeout = std::chrono::seconds(30);
// The longest idle time of a connection: longer than usual scrape intervals and pool time-outs.
inline constexpr auto kHttpIdleTimeout = std::chrono::minutes(2);

// --- Store ---
inline constexpr std::size_t kValueBytesMax = 512 * kMiB;  // default of --value-bytes-max
// The maximum of --value-bytes-max: sizes are stored in 32 bits, and a growing string gets 50% more memory
// than it needs.
inline constexpr std::size_t kStringBytesMax = kGiB;
// Up to this size, a value and its key share one allocation; for larger values, separate ones waste less
// memory.
inline constexpr std::size_t kInlineValueBytesMax = kKiB;
// A deleted value of at least this size is freed in a slice of its own time rather than by the command.
inline constinit Knob free_later_bytes_min = 64 * kKiB;
// The most keys that one SCAN visits, regardless of COUNT; the client then gets another cursor.
inline constinit Knob scan_keys_max = 100000;
// The length of a glob pattern. Real ones have dozens of characters, and a longer one would take too long to
// parse.
inline constexpr std::size_t kPatternBytesMax = 64 * kKiB;
// Characters in its parts between stars that contain ? or []: each 64 of them cost one more step per byte of
// a name.
inline constexpr std::size_t kPatternSearchMax = 1024;
// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER with a negative count return that many members however few there
// are.
inline constexpr std::size_t kRandomPicksMax = 4 * kMiB;
// Elements that one SORT may read, which takes a few seconds.
inline constexpr std::size_t kSortElementsMax = 4'000'000;
// Elements times GET options of one SORT.
inline constexpr std::size_t kSortItemsMax = 32'000'000;
// LCS: the table of intermediate lengths, four bytes for each pair of bytes. Redis's limit by default.
inline constexpr std::size_t kLcsTableBytesMax = 512 * kMiB;
// The interval of a data server's periodic work, which is done in one turn, because waking up costs more than
// the work when there is little to do.
inline constexpr auto kHousekeepingInterval = std::chrono::milliseconds(100);
// Active expiry visits this many keys in one slice (about 0.2 ms), with a pause between slices while more
// have expired.
inline constinit Knob expiry_slice_keys = 2000;
inline constexpr auto kExpiryPause = std::chrono::milliseconds(2);
// A leaf of a large hash, set or sorted set is split when it is full with at least so many buckets, which
// takes some 0.2 ms.
inline constinit Knob member_leaf_buckets_max = 2048;
// Deleted keys (FLUSHALL, slots that moved) are freed in slices of this many (about 0.2 ms), several in one
// turn, with a pause between turns.
inline constinit Knob free_slice_entries = 500;
inline constexpr int kFreeSlicesPerTurn = 8;
inline constexpr auto kFreeTimePerTurn = std::chrono::milliseconds(1);
inline constexpr auto kFreePause = std::chrono::milliseconds(1);

// The most items that CONFIG SET allows for a packed collection, which counts them in 16 bits, two for each
// pair.
inline constexpr std::int64_t kPackedItemsMax = 16383;
// The latest deadline of a hash's field, in the year 4199. It is Redis's, which refuses files with later
// ones.
inline constexpr std::int64_t kFieldDeadlineMax = (std::int64_t{1} << 46U) - 1;
// A command on single fields removes all due fields of its hash if there are at most this many (about 1 ms).
inline constexpr std::size_t kDueFieldsAtOnce = 1000;
// Entries of a stream share their field names once it has had this many; fewer would save little.
inline constexpr std::size_t kStreamPlainEntries = 16;
// A stream has at most this many lists of names, of this size: XADD searches them, and a reader copies them.
// Other entries keep their own names, as do those that are too large to be packed on the stack.
inline constexpr std::size_t kStreamSchemasMax = 64;
inline constexpr std::size_t kStreamSchemaBytesMax = 512;
inline constexpr std::size_t kStreamPackedBytesMax = 4 * kKiB;
// Eviction removes this many keys in one slice (about 2 ms), before a command or between two turns.
inline constexpr std::size_t kEvictKeysPerSlice = 2000;
// If memory exceeds its limit by more than 1/16, commands wait until eviction has caught up.
inline constexpr std::uint64_t kOverMemoryPart = 16;
// What plain writes add to the store is at most so many times their size in the log: a set's member of four
// bytes takes about 60.
inline constexpr std::uint64_t kGrowthPerByte = 16;
// ... and this, when a write makes a table of a packed collection, or makes kFewElements pending.
inline constexpr std::uint64_t kUnpackedBytesMax = 48 * kKiB;
// A command that pops or delivers no more elements than this takes little memory.
inline constexpr std::size_t kFewElements = 100;
// The idempotent IDs that one stream remembers. A backup copies them within one turn.
inline constexpr std::size_t kProducedEntriesMax = 1'000'000;
// XCLAIM can make an entry idle at any time, and wakes nobody. Clients that wait with CLAIM look so often.
inline constexpr std::chrono::milliseconds kIdleEntriesLookInterval{100};
// Of GEOSEARCH BYPOLYGON: each place near it is compared with each of them.
inline constexpr std::size_t kPolygonVerticesMax = 10'000;
// A command of a tenant may hold twice its ceiling, or return as much; but at least this.
inline constexpr std::size_t kTenantScratchBytesMin = 16 * kMiB;
// What a handler holds for each of its arguments, at most. It matters in commands with thousands.
inline constexpr std::size_t kScratchBytesPerWord = 128;
// Slices of eviction or expiry in a row, where a batch of commands needs the room at once: up to 100 ms.
inline constexpr int kSlicesInOneStep = 64;
// While more than this waits to be freed, a command frees as much as it allocates: a transaction or a batch
// can replace a large value many times before the next slice.
inline constinit Knob free_backlog_bytes = 16 * kMiB;

// --- Scripts ---
// Scripts pause for other work after this time, however many they are and whatever they do ...
inline constexpr auto kScriptSliceTime = std::chrono::milliseconds(10);
// ... and one script after this many steps, which take about as long. See lua::StepBudget.
inline constinit Knob script_slice_steps = 100'000;
// Commands wait this long for a running script, and are then refused: Redis's busy-reply-threshold.
inline constexpr auto kScriptPatience = std::chrono::seconds(5);
// A tenant's script is ended after this time if somebody else needs the shard: tenant-script-time-limit.
inline constexpr auto kTenantScriptTime = kScriptPatience;
// For as long again, that tenant's scripts get only this part of the time, and once so many have been ended,
// none runs. So a pipeline of endless scripts holds up others for 6 s, however long it is.
inline constexpr int kTenantProbationShare = 50;
inline constexpr int kTenantScriptEndsMax = 10;
// A script that a busy leader has had for this long is not sent to the next leader. Ordinary scripts take
// milliseconds, also behind one that has paused a few times.
inline constexpr auto kScriptLongAfter = std::chrono::seconds(1);
// The leaders that may be lost while they have one script. The first loss is most likely a coincidence, which
// clients must not notice; a second within one deadline is not.
inline constexpr int kScriptLeadersMax = 2;
// Lua's memory for all scripts together: a value of the maximum size, and room to work on it.
inline constinit Knob script_memory_bytes_max = 2 * kGiB;
// Scripts of EVAL that are kept by their SHA-1. BullMQ has 141 with 250 KB; if a client generates new scripts
// for each call, the least recently used ones are dropped.
inline constinit Knob scripts_max = 10'000;
inline constexpr std::size_t kScriptTextBytesMax = 64 * kMiB;
// Scripts of SCRIPT LOAD, which are never dropped: further ones are refused. Only a client that generates its
// scripts gets this far.
inline constinit Knob loaded_scripts_max = 100'000;
inline constexpr std::size_t kLoadedScriptBytesMax = 64 * kMiB;
// The code of all libraries of functions: it goes along with slots that move, in one piece.
inline constexpr std::size_t kFunctionBytesMax = 8 * kMiB;
// Lua functions can call each other through C functions up to 200 levels deep, with buffers of 8 KB. Only the
// used part takes memory.
inline constexpr std::size_t kScriptStackBytes = 4 * kMiB;

// --- Backups ---
// A chunk of small keys: large enough that its head costs nothing, small enough to be a slice of work.
inline constinit Knob backup_chunk_bytes = 16 * kKiB;
// The size of one write to disk.
inline constexpr std::size_t kBackupAppendBytes = 2 * kMiB;
// Longer chunks are not compressed, because that would delay other work.
inline constexpr std::size_t kBackupCompressedBytesMax = kMiB;
// A chunk has at least one item, or a field with its value, regardless of their size. Its length has 32 bits.
inline constexpr std::size_t kBackupChunkBytesMax = 2 * kGiB;
// A reader refuses larger chunks of whole keys, and parts with more items: the ones that are written are far
// smaller.
inline constexpr std::size_t kBackupEntriesBytesMax = 16 * kMiB;
inline constexpr std::size_t kBackupPartItemsMax = kMiB;
inline constinit Knob backup_read_bytes = kMiB;
// A check of a backup builds at most this much of one value at a time, so that it needs no second copy of a
// huge one. It overlooks a member that comes twice with more than this in between.
inline constinit Knob checked_value_bytes_max = 16 * kMiB;
// Chunks that are read back in one turn (about 1 ms) while somebody waits for the backup; else it is one.
inline constexpr int kReadBackStepsInHurry = 8;
// A value of more than this is written in parts, over several slices.
inline constinit Knob backup_part_bytes = 256 * kKiB;
// The number of keys in one slice of a backup (about 0.01 ms), and in one that only clears marks. After a
// number of slices there is a pause if clients are active; if that is unknown, after more slices.
inline constinit Knob backup_slice_entries = 24;
inline constexpr int kBackupSlicesInRow = 3;
inline constexpr int kBackupSlicesUnwatched = 40;
inline constexpr std::size_t kBackupClearEntries = 10000;
// The final backup of a process is tried this many times, with a pause in between.
inline constexpr int kLastBackupAttempts = 5;
inline constexpr auto kLastBackupPause = std::chrono::seconds(1);
inline constexpr auto kProgressInterval = std::chrono::seconds(1);
inline constexpr auto kBackupPause = std::chrono::milliseconds(1);

// --- Loads and archives, at a data server (those of ringhold-transfer: transfer/base/limits.h) ---
// What a loader stores with its job. A position has about 70 bytes for each master of a Redis Cluster.
inline constexpr std::size_t kLoadNoteBytesMax = 128 * kKiB;
// Large values that are being loaded at the same time. A source has one or two open.
inline constexpr std::size_t kLoadOpenValuesMax = 1024;
// The jobs that a shard has open or remembers: more than there are databases. One more displaces the oldest
// that has ended.
inline constexpr std::size_t kLoadJobsMax = 64;
// A loader that has nothing to send to a shard sends an empty step this often. Its job counts as stalled
// after the second time, which outlasts a connection that has to be made anew.
inline constexpr auto kLoadHeartbeat = std::chrono::seconds(2);
inline constexpr auto kLoadSilenceMax = std::chrono::seconds(15);
// Archives for which a shard keeps its log, and snapshots that are being read. One more displaces the one
// that has been silent longest.
inline constexpr std::size_t kArchiveClaimsMax = 16;
// A claim on the log ends after so long a silence: of a single backup, and of one that follows the log.
inline constexpr auto kArchiveClaimTime = std::chrono::hours(1);
inline constexpr auto kArchiveFollowClaimTime = std::chrono::hours(7 * 24);
// A snapshot that nobody reads for so long is given up. It outlasts the retries of one upload.
inline constexpr auto kArchiveIdleMax = std::chrono::seconds(120);
// The same for a cache, whose own backups have to wait meanwhile.
inline constexpr auto kArchiveStreamIdleMax = std::chrono::seconds(30);
// One reply to an archiver. Clients' replies share its link, and wait for about 1 ms behind it.
inline constinit Knob archive_read_bytes = 512 * kKiB;
// Default of --archive-log-max.
inline constexpr std::uint64_t kArchiveLogBytesMax = 2 * kGiB;
// --keep-flushed: an accident in the evening is noticed by the next morning.
inline constexpr std::chrono::milliseconds kKeepFlushedTime = std::chrono::hours(24);

// --- A replica's state ---
// The largest command and the largest reply of a trial (dataserver/commands/trial.h). The reply may have to
// be kept for a retry.
inline constexpr std::size_t kTrialBytesMax = 64 * kKiB;
// When one link holds more than this in large replies to writes that changed nothing, its further writes go
// through the log (RefusedWrites). That is room for 16 of the largest replies of trials.
inline constexpr std::size_t kRefusedWritesBytesMax = kMiB;
// The payload of one log entry; larger ones are split. Small enough that other commands do not wait long for
// one.
inline constinit Knob entry_payload_bytes = 512 * kKiB;
// The size of a string or an element on a durable shard. Each replica copies it several times, while other
// clients wait.
inline constinit Knob durable_value_bytes_max = 128 * kMiB;
// The size of a command or transaction on a durable shard: that much in values, and room for their keys and
// for the lengths of millions of arguments.
inline std::size_t durable_command_bytes_max() {
  return durable_value_bytes_max + (durable_value_bytes_max / 4 > kMiB ? durable_value_bytes_max / 4 : kMiB);
}
// The size of a command that every durable shard takes, whatever its level and its --buffer-memory. It also
// bounds a kept reply, of which many commands may hold one at once.
// Applying a log goes by it, so it cannot change without a level.
inline constinit Knob ordinary_command_bytes_max = 16 * kMiB;
// The log grows by this, or by the size of the store if that is more, before the next snapshot. A restart
// reads this much in about a second.
inline constexpr std::uint64_t kSnapshotLogBytes = 256 * kMiB;
// A snapshot travels in chunks. The window fills 125 MB/s at round trips of 30 ms, and fits
// kRaftUnsentBytesMax.
inline constinit Knob snapshot_chunk_bytes = kMiB;
inline constexpr std::size_t kSnapshotWindowChunks = 8;
// A replica that loads a received snapshot answers its leader and its probes between slices of this length.
inline constexpr auto kSnapshotLoadSliceTime = std::chrono::milliseconds(20);
// A start that loads for longer logs its progress at this interval.
inline constexpr auto kSnapshotLoadLogInterval = std::chrono::seconds(10);
// A leader slows down writes so that each follower's lag stays within this fraction of the above, and its
// entries are still in memory.
inline constexpr std::uint64_t kNearFollowerShare = 16;
// But not for a follower that makes no progress for this long ...
inline constexpr auto kStuckFollowerPatience = std::chrono::milliseconds(500);
// ... or that slows down writes and needs longer than this for that amount.
inline constexpr auto kSlowFollowerPatience = std::chrono::seconds(1);
// Bytes that are proposed and not committed; beyond that, commands wait. The core's own limit is eight times
// as much.
inline constexpr std::size_t kProposedBytesMax = 16 * kMiB;
// The slots that are recorded for a command over several slots, while it is being written to the log. With
// more, it counts as a command on all slots.
inline constinit Knob touched_slots_max = 4096;
// Keys are sent to another shard in pieces of about this size, each an entry in its log. Larger ones would be
// faster, but delay clients more.
inline constinit Knob move_piece_bytes = 32 * kKiB;
// Slots, and their bytes, that are handed over together. Each hand-over makes a new topology, which must be
// sent to every process and every client that knows Redis Cluster; but more bytes would delay snapshots that
// are taken meanwhile.
inline constinit Knob move_slots_max = 4096;
inline constinit Knob move_bytes_max = 16 * kMiB;
// If the clocks of two shards seem to differ by no more than this, they are equal: a message takes so long.
// Otherwise several messages are compared, since one may have waited in a busy process.
inline constexpr auto kSameClockMax = std::chrono::milliseconds(40);
inline constexpr int kClockComparisons = 5;
// Of a value that is larger than this, the edits are sent when it changes during a move; a smaller one is
// sent again. Following a value takes about 200 bytes.
inline constinit Knob move_edited_bytes_min = 4 * kKiB;
// A piece has up to this many times move_piece_bytes of edits: they must leave faster than clients make them.
inline constexpr std::size_t kMoveEditPieces = 8;
// While the last changed keys are sent, the slots are not served: this many keys take a few milliseconds.
inline constinit Knob move_changed_max = 500;
inline constinit Knob move_changed_bytes_max = kMiB;
// If writes keep changing more keys than that, they are slowed down this long after every key was sent once.
inline constexpr auto kMovePatience = std::chrono::seconds(5);
// A restarted server asks the shard that decides what has become of its slots. If there is no answer for this
// long, it serves them as it knew them.
inline constexpr auto kNewsPatience = std::chrono::seconds(1);
// Slots are not served while they are being handed over. If the target shard does not answer for this long,
// the old one serves them again. Longer than the election of a leader.
inline constexpr auto kFencePatience = std::chrono::seconds(1);
// Unacknowledged entries are sent again after this time. Broken links are detected earlier; this is for
// undetected losses.
inline constexpr auto kResendAfter = std::chrono::seconds(3);
// A replica is shown as down when its leader has not heard from it for this long.
inline constexpr auto kPeerHeardOfLate = std::chrono::seconds(1);
// The interval of a leader's heartbeats. A lease lasts 270 ms, so it survives the loss of one.
inline constexpr auto kHeartbeatInterval = std::chrono::milliseconds(100);
// A replica repeats its request to join at this interval, until it is a member, and a leader compares its
// members with the topology. A multiple of kHousekeepingInterval.
inline constexpr auto kJoinInterval = std::chrono::milliseconds(200);
// Members that were removed from servers.json remain for this long if their replacements do not answer, so
// that the shard does not lose replicas without getting new ones.
inline constexpr auto kNewMemberPatience = std::chrono::seconds(30);
// If a transfer of leadership has not succeeded within this time, another member is tried. Longer than an
// election time-out.
inline constexpr auto kSuccessorPatience = std::chrono::milliseconds(800);
// A leader that is stopping waits up to this long for another one to take over.
inline constexpr auto kHandOverPatience = std::chrono::milliseconds(1500);

// --- A replica's log ---
// The size of a segment. It is preallocated, so this much can still be written when the disk is full. Larger
// ones would delay compaction, which removes whole segments; smaller ones cost more renames and saves of the
// vote.
inline constexpr std::size_t kLogSegmentBytes = 16 * kMiB;
// Waiting requests are written together up to this size: a write of 4 MB takes a few milliseconds on a fast
// disk.
inline constexpr std::size_t kLogWriteBytesMax = 4 * kMiB;
// The pause before a failed write of the log is tried again.
inline constexpr auto kLogRetryPause = std::chrono::seconds(1);
// The largest record that a reader accepts; real entries are far smaller.
inline constexpr std::size_t kLogRecordBytesMax = kGiB;
// The distance of marks in the log's index; entries between two marks are found by reading. A log of 1 GB has
// 16,000 marks.
inline constexpr std::size_t kLogMarkBytes = 64 * kKiB;
// The pieces in which a log is read: at the start, and between two marks for a replica that is behind.
inline constexpr std::size_t kLogStartReadBytes = 256 * kKiB;
inline constexpr std::size_t kLogReadBytes = 128 * kKiB;

// --- Server ---
// CLIENT SETNAME and SETINFO: a name for people, kept for as long as the connection lives.
inline constexpr std::size_t kClientAttributeBytesMax = 4 * kKiB;
inline constexpr std::size_t kSlowlogEntriesMax = 1024;
inline constexpr std::size_t kSlowlogArgumentsMax = 32;       // as in Redis
inline constexpr std::size_t kSlowlogArgumentBytesMax = 128;  // as in Redis
// BUSYKEYS: one of so many commands on keys is sampled, on average. Each loop keeps the latest ones, so that
// a key with 1% of the load is in the sample about ten times.
inline constexpr std::uint32_t kKeySampleEvery = 64;
inline constexpr std::size_t kKeySampleUses = 1024;
inline constexpr std::size_t kKeySampleKeyBytesMax = 256;
// The log names so many calls of one command by administrators in this time, and counts the others.
inline constexpr std::size_t kAuditLinesMax = 10;
inline constexpr auto kAuditPeriod = std::chrono::seconds(10);
inline constexpr std::size_t kAuditArgumentsMax = 16;
inline constexpr auto kDebugSleepMax = std::chrono::seconds(60);
inline constexpr std::size_t kPasswordFileBytesMax = kMiB;
// --config: a line for each flag. A larger file is something else: a backup, a log.
inline constexpr std::size_t kConfigFileBytesMax = kMiB;
// Distinct words in front of error replies that INFO counts one by one (Redis: 128); all others count in the
// total only. Scripts can invent words, so those of the server itself are counted beyond this.
inline constexpr std::size_t kErrorWordsMax = 128;
// A longer first word of an error reply is not counted as a kind of error.
inline constexpr std::size_t kErrorWordBytesMax = 32;
// Rates ("per second") are means over the last samples: 16 samples of 100 ms, as in Redis.
inline constexpr std::size_t kRateSamples = 16;
inline constexpr auto kRateSampleInterval = kHousekeepingInterval;
// SLOWLOG entries kept by default (slowlog-max-len); kSlowlogEntriesMax is the most that may be set.
inline constexpr std::size_t kSlowlogEntriesDefault = 128;
inline constexpr std::int64_t kSlowlogThresholdUsDefault = 10000;
// The system's clock ticks 100 times a second at least. Commands that end within a tick were not slow.
inline constexpr std::chrono::microseconds kClockTickMax = std::chrono::milliseconds(10);
// So many save nearly all of the time that reading the clock takes.
inline constexpr std::size_t kCommandsTimedTogether = 16;

// --- The client ---
// The lines in the history; the file is shortened when it has twice as many.
inline constexpr std::size_t kHistoryLinesMax = 1000;
// Longer lines are not saved, because they are pasted data.
inline constexpr std::size_t kHistoryLineBytesMax = 16 * kKiB;
// The most that is read of the history file: many times the size of the usual lines.
inline constexpr std::size_t kHistoryFileBytesMax = 4 * kMiB;
// The longest line that can be typed or pasted in a terminal; use a pipe for more.
inline constexpr std::size_t kTypedLineBytesMax = 16 * kMiB;

}  // namespace ringhold::limits
