// The level of a release: which log entries, snapshots and messages of other servers it supports.
//
//   1  all that the releases write which say no level
//   2  slots that move with their keys: entries of the log (PayloadKind::kFence, kArrival), topologies of
//      format 3; snapshots of backup format 3
//   3  whole databases, and transactions: commands in the log that name their database, topologies of format
//      4; snapshots of backup format 4
//   4  scripts: what one has written, as one command in the log; texts that a caller says before it names
//      them
//   5  commands that wait, and their turns in the log; HyperLogLogs; streams, in snapshots too;
//      SET with IFEQ
//   6  geo commands; RESTORE; functions
//   7  bounds on what applying an entry may cost; the counts of WATCH begin anew
//      one order for all sets of a slot; edits of values that move, and their times
//      digests that replicas compare; pongs that name their ping; the message Busy
//      stamps that the parts of a command share
//   8  LOAD, and its job in snapshots; archives' acknowledgements in the log; a hand-over's archive time
//      RESTORE of streams, and of the payloads of Redis 7.2 and later
//   9  revisions: topologies of format 5; the messages Transfer and Drain; a takeover from a durable
//      authority; the messages Run and Replies; stamps in the log that follow the one before
//  10  users: topologies of format 6; the rules of a script's caller
//      client-side caching: flags of commands, and events without requests; MONITOR
//      deadlines on hash fields; the commands and options of Redis 7.2 and later; eviction policies
//      tenants: databases 17 to 48, and their channels and scripts
//  11  kept reads: reads with a stamp, whose replies are kept; kept replies that move ahead of a fence
//  12  the bound on replies in the head of a batch; steps of a load that fail for lack of memory; patterns
//      of SORT with the key's hash tag; topologies whose users have more than 256 KB; several jobs of loads
//      at a shard; the users that a restore has left out; a removed shard that stays for the archive
//  13  the message Events; pongs with the server's usage and the progress of transfers
//      transactions across shards: ATOMIC; their steps in the log; locks and outcomes in snapshots
//  14  JSON documents; the writes of Redis 8.8 and Valkey 9.1, with which streams have producers and released
//      entries; snapshots of backup format 7
//  15  refusals for a lock are kept, and clients' stamped writes mark their slots; a LOCK's room and clock,
//      and a part's share of the reply; geo results without libm; what a load or a dropped tenant deletes is
//      kept; JSON filters on scalars, indexes before the first element, exact packed floats; XSETID, a
//      group's lag and HEXPIRE's errors as in Redis 7.4; every Welcome has the advertised address
//      topologies that place the database one-redis; pongs with the largest slots
//      one OFFER for several keys of a shard; the steps of a JSON path follow the size of its document
//      a follower queues the chunks of a snapshot
//      a shard of a cluster refuses a transaction with a command on all keys of database 0
//      groups of transactions: outcomes with several members, group parts; the status kQueued
//  16  the parts of a transaction across shards name the time at which they run; a LOCK's answer says when
//      watched keys expire; the series of a command, and the statuses kLateEndsSeries and kSeriesEnded
//      a command says that it is the first attempt with its stamp; a WATCH in the log lasts longer
//  17  a transaction or script that reaches a limit is rolled back; LMOVE refuses an element that its reply cannot hold
//      the cluster's settings: topologies of format 7, edits of settings, and a note on them in Raft's pings
//      a blocking write names the time by which it must arrive
//      an export names itself when it closes a shard; LOAD DIGEST also reports memory
//      database 0 is an unsharded database while one shard has all slots
//      commands that gave the results of Redis 7.0 give those of Redis 7.4
//      values, commands and transactions of up to 128 MB
//      locks on keys and on unsharded databases; a flush in a part; COPY with a read; ATOMIC_ALL and marked reads
//
// Servers are upgraded one at a time, and a replica cannot skip an entry that it does not understand. So a
// release that writes something new raises kOwnLevel by one, and describes it above. It writes it to a log
// only once Replica::log_level() has reached that level, and sends it only to peers that support it:
// PeerLink::peer_level() of a server, PeerConnection::level of a proxy, PongMessage::log_level of a whole
// shard. A new field at the end of a message needs no level if older releases can ignore it.
//
// The names of the levels up to kOldestPeerLevel are in old_levels.h, because only old data needs them.
#pragma once

#include <cstdint>

namespace ringhold {

using ReleaseLevel = std::uint8_t;

inline constexpr ReleaseLevel kFirstLevel = 1;
// A transaction or script that reaches a limit of Ringhold's own is rolled back.
inline constexpr ReleaseLevel kLevelOfWholeResults = 17;
// No copy of a command takes effect after the command has been answered.
inline constexpr ReleaseLevel kLevelOfFinalAnswers = 17;
// Settings such as the eviction policy belong to the cluster.
inline constexpr ReleaseLevel kLevelOfClusterSettings = 17;
// A closed shard tells an export from a load, and LOAD DIGEST also reports the memory of the keys.
inline constexpr ReleaseLevel kLevelOfCompleteExports = 17;
// While one shard has all slots, a command in database 0 may use any keys there.
inline constexpr ReleaseLevel kLevelOfOneShard = 17;
// Commands that gave the results of Redis 7.0 give those of Redis 7.4.
inline constexpr ReleaseLevel kLevelOfSameResults = 17;
// A value, command or transaction may be larger than one entry of the log.
inline constexpr ReleaseLevel kLevelOfLargeCommands = 17;
// A transaction across shards locks keys instead of slots, or all keys. Reads across shards are checked by marks.
inline constexpr ReleaseLevel kLevelOfKeyLocks = 17;

inline constexpr ReleaseLevel kOwnLevel = 17;

// The level of release 0.4.0. Handshakes refuse older peers. The log of a new shard begins at kFirstLevel, but
// a leader raises every log to at least this level before it serves. Data of every level is still read.
inline constexpr ReleaseLevel kOldestPeerLevel = 16;
inline constexpr const char* kPeerIsTooOld =
    "runs a release before 0.4.0, which this release cannot work with: upgrade the cluster to 0.4.0 first, "
    "or stop the whole cluster and start it with this release";
// A leader of release 0.4.0 raises its log only once it has heard from all its replicas. Until then, migrations,
// transactions across shards and the transfer tools wait for that shard.
inline constexpr const char* kLogIsTooOld =
    "has a replica that has not run release 0.4.0 yet: start it with 0.4.0, or stop the whole cluster and "
    "start it with this release";

}  // namespace ringhold
