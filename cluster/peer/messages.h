// The messages of ringhold-peer/1, the protocol between Ringhold's processes.
//
// A link opens with Hello and Welcome (or Refusal); after that either side may send Ping and Topology at any
// time, the connecting side Commands and Edit, the accepting side Reply, EditResult, Pong and, behind its
// Welcome, Remembered. Frames: common/wire/frame.h. Every message can be answered on its own; replies may
// arrive in any order.
//
// A server of a durable shard reports the shard's leader behind its Welcome and whenever it changes. Commands
// are sent only to the leader, with the term that the sender knows.
//
// A link between two replicas of a shard opens with RaftHello instead; what follows is described in
// cluster/raft_io/handshake.h and message_codec.h.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/base/byte_buffer.h"
#include "common/base/database.h"
#include "common/base/ids.h"
#include "common/base/release_level.h"
#include "common/base/stamp.h"
#include "common/reactor/long_wait.h"
#include "common/resp/reply_writer.h"
#include "common/status/flush_figures.h"
#include "common/status/job_status.h"
#include "common/status/leader_zones.h"
#include "common/status/server_usage.h"
#include "common/status/slot_size.h"
#include "common/wire/codec.h"

namespace ringhold {

enum class PeerMessage : std::uint8_t {
  kHello = 1,
  kWelcome = 2,
  kRefusal = 3,
  kPing = 4,
  kPong = 5,
  kTopology = 6,
  kCommand = 7,
  kReply = 8,
  kEdit = 9,
  kEditResult = 10,
  kGoodbye = 11,
  kRemembered = 12,
  // Between two replicas of a shard.
  kRaftHello = 13,
  kRaftWelcome = 14,
  kRaftPing = 15,
  kRaftPong = 16,
  kVoteRequest = 17,
  kVoteReply = 18,
  kAppendRequest = 19,
  kAppendReply = 20,
  kHeartbeat = 21,
  kHeartbeatReply = 22,
  kTimeoutNow = 23,
  kSnapshotChunk = 24,
  kSnapshotReply = 25,
  // For durable shards.
  kLeader = 26,
  kJoin = 27,
  kInvite = 28,
  kVia = 29,
  kScript = 30,
  kEndWait = 31,
  kEvent = 32,
  kCheck = 33,       // between replicas
  kBusySignal = 34,  // also between replicas
  kTransfer = 35,
  kDrain = 36,
  // See command_reader.h and reply_frames.h.
  kRun = 37,
  kReplies = 38,
  kEvents = 39,
  kLeaderZones = 40,
};

// Opens a link. A link keeps its random id when it reconnects, with a higher generation each time. The
// accepting side then drops the older connections without reading further: so a command from a broken
// connection can never take effect after one that was sent on the next connection.
struct HelloMessage {
  std::uint64_t link = 0;
  std::uint64_t link_generation = 0;
  std::string name;  // the caller, for the log: "proxy 127.0.0.1:9443"
  Id128 cluster;     // none: the caller has no topology
  TopologyVersion version;
  ReleaseLevel level = kOwnLevel;     // what the caller supports
  std::uint64_t reply_bytes_max = 0;  // the largest reply to a write that it can pass on; 0: unknown
};

// HelloMessage::name of a data server that forwards commands.
inline constexpr std::string_view kDataServerCaller = "data server";
// HelloMessage::name of a proxy's worker. The proxy's control loop adds its address.
inline constexpr std::string_view kWorkerCaller = "proxy";

// The leader of a shard, as far as one of its replicas knows.
struct LeaderMessage {
  std::uint64_t term = 0;  // 0: a cache, which has no log and is its own leader
  std::string leader;      // HOST:PORT; empty: none known
  Id128 shard;             // none: a cache, or a server without a shard
  std::string trouble;     // why the server cannot serve the shard that lists it; empty if it can
  bool operator==(const LeaderMessage&) const = default;
};

// Comes before the Hello if the caller cannot reach another replica of this server's shard: the server relays
// everything that follows to that replica (Relay).
struct ViaMessage {
  std::string address;  // HOST:PORT, as in the shard's log
};

struct WelcomeMessage {
  std::string shard_name;  // the shard's name by --name or the topology; may be empty
  Id128 cluster;  // if there is no version: the server has restored a topology, and is about to show it
  TopologyVersion version;
  UnixMs log_time = 0;  // of the accepting side, now
  LeaderMessage leadership;
  ReleaseLevel level = kOwnLevel;  // what the accepting side supports
  std::string address = {};        // the one that it advertises
};

// Asks to add the sender to `shard`, for which it has a data directory. Only the leader acts on it; the
// sender repeats it until the log lists it as a member.
struct JoinMessage {
  Id128 shard;
  Id128 replica;
  std::string address;
  ReleaseLevel level = kOwnLevel;
};

// Asks a server without a shard to join the sender's shard, as if started with --join.
struct InviteMessage {
  std::string address;  // where the sender accepts links
};

// Asks the leader of that term to hand the leadership to another replica.
struct TransferMessage {
  std::uint64_t term = 0;
  std::string address;
};

// Marks the server as one that should not lead, until it restarts; or takes the mark away. It only reports
// the mark, and proxies move the leaders.
struct DrainMessage {
  bool is_draining = true;
};

// CONFIG SET leader-zones at a proxy, which must reach followers too.
struct LeaderZonesMessage {
  LeaderZones zones;
};

// Gives a script to a data server, so that later commands can refer to it by its SHA-1.
struct ScriptMessage {
  std::string_view text;
  bool is_loaded = false;  // by SCRIPT LOAD
  TenantId tenant = kNoTenant;
};

// The client has stopped waiting for a command that was answered with kWaits. A final answer still follows.
struct EndWaitMessage {
  std::uint64_t request = 0;
};

struct RefusalMessage {
  std::string reason;  // for the log and `ringhold status`
};

// The accepting side is stopping: it has not executed, and never will, what it has not answered before this.
// The connecting side may send it to ask for that.
struct GoodbyeMessage {
  bool is_renewal = false;  // only the connection ends, and the next one may follow at once
};

// "Alive, and busy": from a server that computes, or waits for replicas that do. The receiver keeps the
// connection and postpones deadlines.
struct BusyMessage {};
// The same as a frame, for Stream::set_busy_signal.
std::string busy_frame();

struct PingMessage {
  TopologyVersion version;
  std::uint64_t number = 0;  // The Pong repeats this number. It is 0 if the ping has none.
};

// Counters of what happened to keys since the server's start.
struct KeyFigures {
  std::uint64_t hits = 0;  // reads that found their key
  std::uint64_t misses = 0;
  std::uint64_t expired = 0;
  std::uint64_t evicted = 0;
  std::uint64_t expired_fields = 0;  // sent only with PongMessage::usage
  bool operator==(const KeyFigures&) const = default;
};

// How much of the leader's log is still missing at another member.
struct FollowerLag {
  Id128 replica;
  std::uint64_t bytes = 0;
  bool votes = true;  // by a committed membership (raft::Core::is_settled_voter)
  bool operator==(const FollowerLag&) const = default;
};

// A member of a durable shard, by the last membership in the sender's log.
struct MemberFigures {
  Id128 replica;
  std::string address;  // HOST:PORT
  bool is_voter = true;
  bool operator==(const MemberFigures&) const = default;
};

// What a shard knows of its backups, and of the restores and imports that fill it.
struct TransferFigures {
  UnixMs backup_at = 0;      // the newest moment that a backup can restore, by the archiver's clock; 0: none
  bool is_followed = false;  // an archive is meant to get every write
  std::vector<JobStatus> jobs = {};  // the open ones; at most limits::kLoadJobsMax
  LeftOutUsers left_out_users = LeftOutUsers::kNone;
  std::optional<CopyProgress> copy = {};  // nullopt: no backup is reading a snapshot
  bool operator==(const TransferFigures&) const = default;
};

// Another replica of the shard has connected from a new IP address, which name servers may not know yet.
struct Sighting {
  std::string address;  // HOST:PORT, as it advertises
  std::string ip;
  bool operator==(const Sighting&) const = default;
};

// Where a server runs, and how it is there.
struct SiteFigures {
  std::string machine;  // empty: the host of its address
  std::string zone;     // empty: the machine
  bool is_draining = false;
  bool has_lost_directory = false;
  // The space on the disk that holds its data. Only answers to numbered pings have these two.
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_size_bytes = 0;
  std::uint64_t unlisted_members = 0;  // of a leader: the members that its topology no longer lists
  std::vector<Sighting> sightings;
  LeaderZones leader_zones = {};
  // It has a wrong clock or a full disk, rebuilds its state, or hears no leader. Sent only with
  // `leader_zones`.
  bool cannot_lead = false;
  bool operator==(const SiteFigures&) const = default;
};

// What a cache says about its keys, so that no edit of servers.json leaves them behind.
struct CacheFigures {
  bool has_backup_file = false;
  Id128 shard;  // the shard whose keys it holds, at whatever address it runs; none if it has not had a shard
  // The last topology that it has applied, which may be the one from its backup.
  Id128 cluster;
  TopologyVersion version;
  bool has_loaded_file = false;  // its start has found a backup or a journal
  bool serves_alone = false;     // it has no topology, and takes writes in all slots
  bool operator==(const CacheFigures&) const = default;
};

struct PongMessage {
  TopologyVersion version;
  UnixMs log_time = 0;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;  // used by the store
  std::uint64_t ops = 0;    // commands executed since start
  KeyFigures figures;
  // The identity of a server with a data directory; `shard` is none if it has no shard yet.
  Id128 replica;
  Id128 shard;
  // Index of the last log entry that is applied to its keys. A new leader sends 0 until it has applied its
  // whole log: before that, its number of keys means nothing.
  std::uint64_t applied = 0;
  std::vector<FollowerLag> followers;  // of a leader; at most kReplicasMax - 1
  std::uint64_t expires = 0;           // keys with a deadline
  std::uint64_t average_ttl_ms = 0;    // of those
  // The level of its shard's log, which all replicas support.
  ReleaseLevel log_level = kFirstLevel;
  std::string waits = {};  // why the slots of its shard that should move do not; empty if they do
  std::vector<DatabaseFigures> databases = {};  // whole ones that have keys
  // The store's limit in bytes (0: none) and the eviction policy in Redis's words. Empty if unknown.
  std::uint64_t max_memory = 0;
  std::string eviction = {};
  // A script takes long: what needs the keys waits for it, and is to be waited for.
  bool is_busy = false;
  // What it refuses at the moment: all commands on keys, because a script takes too long, or those that need
  // memory.
  bool refuses_keys = false;
  bool refuses_data = false;
  // Its keys differ from those of other replicas; how often that was found since its start.
  bool differs = false;
  std::uint64_t differences = 0;
  // The number of the Ping that it answers, if that has one; then also the resident memory of the process.
  std::uint64_t ping = 0;
  std::uint64_t resident_bytes = 0;
  TransferFigures transfers = {};
  SiteFigures site = {};
  std::vector<LongWait> long_waits = {};  // at most limits::kLongWaitsMax
  FlushStats flushes = {};
  // Nullopt if the server cannot measure it. The keys of jobs and TransferFigures::copy are sent only with it.
  std::optional<ServerUsage> usage = {};
  // Sent only with `usage`, as are the timed hashes of `databases`. Only a leader counts its functions.
  std::uint64_t timed_hashes = 0;
  std::uint64_t libraries = 0;
  std::uint64_t functions = 0;
  std::uint64_t freeing_bytes = 0;         // the part of `bytes` that waits to be freed
  std::vector<SlotSize> large_slots = {};  // only in a leader's answer to a numbered ping
  // Sent only with `usage`.
  std::optional<CacheFigures> cache = {};
  std::vector<MemberFigures> members = {};  // sent like `cache`
  // True if a script has used an undeclared key of database 0 here within the last day.
  bool has_undeclared_keys = false;
};

struct TopologyMessage {
  Id128 cluster;
  TopologyVersion version;
  std::string_view payload;  // encode_topology; decoded only if it is newer
};

// A restarted server shows the topology that it has restored from its backup. It uses it only after it has
// been shown the same or a newer one.
struct RememberedMessage {
  TopologyMessage topology;
};

// One command of a client. `deadline` is in the receiver's log time: after it the command must not be
// executed any more.
struct CommandMessage {
  std::uint64_t request = 0;
  RespVersion resp = RespVersion::k2;
  Role role = Role::kClient;  // of the client, never of the sender
  std::uint64_t client = 0;   // unique within the link's process
  std::uint64_t session = 0;  // the stamp for exactly-once execution; zero: none
  std::uint64_t sequence = 0;
  std::uint64_t acknowledged_below = 0;
  UnixMs deadline = 0;
  TopologyVersion version;     // the topology by which the sender chose this receiver
  std::uint64_t term = 0;      // the receiver's term that the sender knows; 0: a cache
  std::string_view arguments;  // encode_arguments
  Database database = {};
  // For how long the client has waited already, in ms.
  std::uint64_t waited = 0;
  StampSharing sharing = StampSharing::kNone;
  std::uint8_t tracking = 0;  // The bits are TrackingFlags.
  // Only with a database for tenants: the one that the sender takes to be its owner.
  TenantId tenant = kNoTenant;
  // The number of the client's series (cluster/upstream/README.md#late-commands), or 0.
  std::uint32_t series = 0;
  // It has never been executed, and its sender will retry it with a new deadline if it is late.
  bool may_end_series = false;
  // The sender has made the stamp for this message, so no other copy of the command exists yet.
  bool is_first_attempt = false;
  // The command does not count as a use of its keys. Only for servers of kLevelOfSameResults.
  bool no_touch = false;
};

enum class ReplyStatus : std::uint8_t {
  kDone = 0,  // executed; `reply` is RESP in the version that was asked for
  // Not executed: the shard does not own the slot, or did not at the sender's version, or has newer users.
  kNotOwner = 1,
  kTooLate = 2,  // not executed now: the deadline had passed
  // Not executed now: the receiver does not lead its shard in the term of the command. A stamped command that
  // was sent before may have been executed then.
  kNotLeader = 3,
  // The command is waiting for an element; its answer follows in another message. `reply`, if any, is the
  // command as it must be sent to the next server, with `$` replaced by an ID (XREAD ... $).
  kWaits = 4,
  // Never executed, now or before: the command in front of it in its chain has no kept reply.
  kChainBroken = 5,
  // An ATOMIC has not been executed, and needs more time in its home's queue. Unless its client gave the
  // stamp, that is used up. It is to come again, and say how long it has waited.
  kQueued = 6,
  // Never executed, because the deadline had passed. The rest of its series gets kSeriesEnded.
  kLateEndsSeries = 7,
  // Not executed now, because an earlier command of its series was late.
  kSeriesEnded = 8,
};

// What both sides add to --deadline for an ATOMIC that comes again after kQueued.
std::chrono::milliseconds extra_time_after_queue(std::uint64_t waited_ms);

struct ReplyMessage {
  std::uint64_t request = 0;
  ReplyStatus status = ReplyStatus::kDone;
  std::string_view reply;
};

// A message for clients that listen to a channel or pattern; their commands keep waiting. Without
// requests, `text` has invalidations of keys that were read on this connection with kTracksReads.
struct EventMessage {
  std::vector<std::uint64_t> requests;  // the clients' commands that were answered with kWaits
  std::string_view channel;
  std::string_view text;
};

// Events of the cluster (cluster/events/README.md), between a proxy's control link and a data server. The
// proxy sends the first.
struct EventsMessage {
  std::optional<std::uint64_t> digest;  // of all the sender's events; nullopt: more of them follow
  std::string_view records;
};

// What an EditMessage asks for. The values 1 to 3 are not in use.
enum class EditAsk : std::uint8_t {
  kEdit = 0,
  kMovingEdit = 4,  // as kEdit, with what the sender knows about the servers whose keys may have to move
  kHandOver = 5,    // to the shard that decides: `payload` is a HandOver
  kArrival = 6,  // to a shard that is to get slots: `payload` is an entry for its log (PayloadKind::kArrival)
  // To the shard that decides: `payload` is from encode_users_change. Without one, any shard answers with the
  // level that its replicas and callers support.
  kUsers = 7,
  // From kLevelOfClusterSettings on. To the shard that decides: `payload` is from ClusterSettings::encode, and is
  // accepted if its number follows the present one. Without one, any shard answers kApplied once it has stored
  // the topology `expected`.
  kSettings = 8,
};

// An operator's edit of servers.json: "if the topology is still `expected`, make it say this".
struct EditMessage {
  std::uint64_t request = 0;
  TopologyVersion expected;  // none: found the cluster
  // The authority is dead and the edit removes it: the smallest-named shard that stays decides in its place.
  bool takeover = false;
  std::string_view servers;  // format_servers_file
  // The founders of new shards: servers with a data directory that the sender has chosen. Also the caches
  // that bring their keys to a new address or a new cluster.
  std::vector<ShardFounder> founders;
  EditAsk ask = EditAsk::kEdit;
  std::string_view payload = {};  // of kHandOver and the later asks, which have no servers
  // For kMovingEdit: as in ShardNews, and whether slots are to go on moving.
  std::vector<std::string> caches = {};
  std::string forgotten = {};
  enum class Pace : std::uint8_t { kAsBefore = 0, kPause = 1, kResume = 2 };
  Pace pace = Pace::kAsBefore;
  bool know_databases = false;                  // as in ShardNews
  std::string first_users = {};                 // of a cluster that is founded
  std::vector<std::string> absent_caches = {};  // as in ShardNews
};

enum class EditStatus : std::uint8_t {
  kApplied = 0,   // or there was nothing to change
  kConflict = 1,  // the topology is not `expected`; the current one is sent with the result
  kRefused = 2,   // the edit is not possible; `message` says why
  kNotAuthority = 3,
  // The values 4 and 5 are not in use.
  kNotReady = 6,  // ask again in a moment; `message` says why
};

struct EditResultMessage {
  std::uint64_t request = 0;
  EditStatus status = EditStatus::kApplied;
  std::string message;
  // The `ask` of the EditMessage, as the receiver understood it: kEdit if it does not know that value.
  EditAsk ask = EditAsk::kEdit;
  // In answers to kArrival: what all replicas of the answering shard support. To kUsers without a payload:
  // what they and the shard's callers support.
  ReleaseLevel level = kFirstLevel;
};

void write_message(ByteBuffer& out, const HelloMessage& message);
void write_message(ByteBuffer& out, const WelcomeMessage& message);
void write_message(ByteBuffer& out, const LeaderMessage& message);
void write_message(ByteBuffer& out, const ViaMessage& message);
void write_message(ByteBuffer& out, const JoinMessage& message);
void write_message(ByteBuffer& out, const InviteMessage& message);
void write_message(ByteBuffer& out, const TransferMessage& message);
void write_message(ByteBuffer& out, const DrainMessage& message);
void write_message(ByteBuffer& out, const LeaderZonesMessage& message);
void write_message(ByteBuffer& out, const ScriptMessage& message);
void write_message(ByteBuffer& out, const EndWaitMessage& message);
void write_message(ByteBuffer& out, const RefusalMessage& message);
void write_message(ByteBuffer& out, const GoodbyeMessage& message);
void write_message(ByteBuffer& out, const BusyMessage& message);
void write_message(ByteBuffer& out, const PingMessage& message);
void write_message(ByteBuffer& out, const PongMessage& message);
void write_message(ByteBuffer& out, const TopologyMessage& message);
void write_message(ByteBuffer& out, const RememberedMessage& message);
void write_message(ByteBuffer& out, const CommandMessage& message);
// All of the frame but the arguments, which must follow.
void write_command_head(ByteBuffer& out, const CommandMessage& message);
void write_message(ByteBuffer& out, const ReplyMessage& message);
// A reply that is written in place: inside an open frame of type kReply, this, then the RESP reply itself.
// The status is set when it is known; the result of write_reply_head is where it stands.
std::size_t write_reply_head(ByteBuffer& out, std::uint64_t request);
void set_reply_status(ByteBuffer& out, std::size_t at, ReplyStatus status);
void write_message(ByteBuffer& out, const EventMessage& message);
// All of the frame but the text, which must follow.
void write_event_head(ByteBuffer& out, const EventMessage& message);
void write_message(ByteBuffer& out, const EventsMessage& message);
void write_message(ByteBuffer& out, const EditMessage& message);
void write_message(ByteBuffer& out, const EditResultMessage& message);

// False if the body is malformed. Views point into `body`. Later releases may append fields, so bytes after
// the known fields are ignored, and missing new fields get defaults.
bool read_message(std::string_view body, HelloMessage& message);
bool read_message(std::string_view body, WelcomeMessage& message);
bool read_message(std::string_view body, LeaderMessage& message);
bool read_message(std::string_view body, ViaMessage& message);
bool read_message(std::string_view body, JoinMessage& message);
bool read_message(std::string_view body, InviteMessage& message);
bool read_message(std::string_view body, TransferMessage& message);
bool read_message(std::string_view body, DrainMessage& message);
bool read_message(std::string_view body, LeaderZonesMessage& message);
bool read_message(std::string_view body, ScriptMessage& message);
bool read_message(std::string_view body, EndWaitMessage& message);
bool read_message(std::string_view body, RefusalMessage& message);
bool read_message(std::string_view body, GoodbyeMessage& message);
bool read_message(std::string_view body, PingMessage& message);
bool read_message(std::string_view body, PongMessage& message);
bool read_message(std::string_view body, TopologyMessage& message);
bool read_message(std::string_view body, RememberedMessage& message);
bool read_message(std::string_view body, CommandMessage& message);
bool read_message(std::string_view body, ReplyMessage& message);
bool read_message(std::string_view body, EventMessage& message);
bool read_message(std::string_view body, EventsMessage& message);
bool read_message(std::string_view body, EditMessage& message);
bool read_message(std::string_view body, EditResultMessage& message);

// The encoding of slots for peers and logs.
void write_slots(WireWriter& out, const SlotSet& slots);
SlotSet read_slots(WireReader& in);
void write_version(WireWriter& out, const TopologyVersion& version);
TopologyVersion read_version(WireReader& in);
std::string encode_hand_over(const HandOver& hand_over);
// Nullopt if the bytes are malformed.
std::optional<HandOver> decode_hand_over(std::string_view encoded);

// "If the users are still `expected`, make them these."
std::string encode_users_change(std::string_view expected, std::string_view users);
// The users after that change; nullopt if `present` are not the expected ones, or the bytes are malformed.
std::optional<std::string_view> users_after_change(std::string_view encoded, std::string_view present);

// A command's arguments: a count, then each with its length.
void encode_arguments(ByteBuffer& out, std::span<const std::string_view> args);
ByteBuffer encoded_arguments(std::span<const std::string_view> args);
// False unless `encoded` is exactly that, with at least one argument. Reads whatever encode_arguments writes.
bool decode_arguments(std::string_view encoded, std::vector<std::string_view>& args);
// Reads the arguments of one command from `in`, and appends them to `args`. False if they are malformed.
bool read_arguments(WireReader& in, std::vector<std::string_view>& args);
// A command's name and the three arguments after it; empty ones where it has none, or the bytes are
// malformed.
std::array<std::string_view, 4> first_arguments(std::string_view encoded);

}  // namespace ringhold
