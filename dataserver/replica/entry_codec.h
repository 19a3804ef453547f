// The payloads in a shard's log: of entries with raft::EntryKind::kCommand.
//
//   commands   u8 1 | varint wall clock, ms | u64 seed | u64 origin | u8 flags (1: there is a topology)
//              | varint value_bytes_max | varint reply_bytes_max, if 2 is added to the flags
//              | command ... to the end
//   topology   u8 2 | varint generation, varint epoch of the one that it follows | an encoded topology
//   part       u8 3 | bytes      a payload that is larger than an entry may be comes in parts, one behind the
//   last part  u8 4 | bytes      other and with nothing between them; of another term, they are forgotten
//   level      u8 5 | u8 level   the level needed to read the log from here on (ReleaseLevel)
//   fence      u8 6 | attempt | varints: generation, epoch of the number | slots
//   arrival    u8 7 | u8 step | 16 bytes: the shard that the slots come from | version of its topology
//              | attempt | varint place: 0, 1, 2 ... in this attempt | what the step says:
//     open     u8 1 | version: the number | varint log time there | varint log time here | slots
//              | for each of them, u64: the seed of its hash order
//     keys     u8 2 | u8 1: nothing that came before counts | varint count, bytes ...: keys that are gone
//              | bytes: entries | bytes: a part (bodies of backup_records.h; empty: none)
//              | if there are any: varint count, u8 database and bytes ...: likewise, of whole databases
//              | if there are any: bytes: functions
//              | bytes: edits (apply_edits.h), which old logs lack
//     end      u8 3 | varint log time there | bytes: replies to writes that may be sent again
//              | the last keys, as in that step | unless the log is old, behind all of their fields:
//              varint archive time there
//              Optionally, behind the archive time (0 in a step of keys):
//              u8 1: the functions are those of an earlier step | varint count, bytes ...: arrival payloads
//              with keys that come before this step's
//              | in a step of keys: varint log time there, bytes: replies
//   archived   u8 8 | varint archive time | u8 ArchiveAck::Kind | 16 bytes: the archive | u64 token
//              | u8 1 if it follows the log | varint last entry that it has
//              | varint time of its newest backup
//
//   attempt    varint term | varint count
//   slots      varint 2048 | a bit for each slot; or varint 2050 | ... and for each whole database
//
//   command    u8 RESP version, + 4 if it has a stamp, + 8 if it has a database, + 32 times its SessionKind,
//              - 2 if it does not count as a use of its keys
//              | stamp | u8 database | varint length | arguments (encode_arguments)
//   stamp      u64 session | varint sequence | varint acknowledged below | varint deadline, ms of log time
//              | u8 StampSharing, if 128 is added to the command's first byte.
//              If 16 is added, it is left out: it is the batch's last stamp with the next sequence
//
// Commands of one entry take effect together, in order, at one log time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "cluster/topology/topology.h"
#include "common/base/byte_buffer.h"
#include "common/base/database.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/base/stamp.h"
#include "common/resp/reply_writer.h"
#include "common/wire/codec.h"

namespace ringhold {

// Values are part of the log's format.
enum class PayloadKind : std::uint8_t {
  kCommands = 1,
  kTopology = 2,
  kPart = 3,
  kLastPart = 4,
  kLevel = 5,
  kFence = 6,
  kArrival = 7,
  kArchiveAck = 8,
};

struct BatchHead {
  UnixMs wall_ms = 0;
  std::uint64_t seed = 0;    // for random picks
  std::uint64_t origin = 0;  // a random number by which the proposer recognises its own batch
  bool clustered = false;
  // The leader's bounds. They decide whether a write is refused, so all replicas go by them.
  std::uint64_t value_bytes_max = 0;
  std::uint64_t reply_bytes_max = limits::kRequestBytesMax;
};

// The kind of sender that numbers a session's commands. The values stand in logs and snapshots.
enum class SessionKind : std::uint8_t {
  kProxy = 0,   // a proxy or a data server, for its clients' writes
  kClient = 1,  // the client itself: CLIENT STAMP
  kWakeup = 2,  // a proxy or a data server, for one client's commands that wait
};
inline constexpr std::size_t kSessionKinds = 3;

struct BatchCommand {
  RespVersion resp = RespVersion::k2;
  Stamp stamp;
  std::string_view arguments;
  Database database = {};
  SessionKind session_kind = SessionKind::kProxy;
  bool no_touch = false;  // CLIENT NO-TOUCH; only from kLevelOfSameResults on

  // For the next leader, which tells a client's own stamp by its sharing.
  Stamp stamp_as_sent() const {
    Stamp sent = stamp;
    if (session_kind == SessionKind::kClient) sent.sharing = StampSharing::kSame;
    return sent;
  }
};

// The arguments of a command that repeats these writes, and has this reply.
ByteBuffer encode_outcome(std::string_view key, std::string_view reply, std::string_view writes);

// Makes the payload of one entry.
class BatchWriter {
 public:
  // `head` is written first; commands follow.
  void begin(const BatchHead& head);
  void add(const BatchCommand& command);
  // Replaces the time in the head. Precondition: not empty.
  void set_time(UnixMs wall_ms);
  std::size_t bytes() const { return payload_.size(); }
  std::size_t commands() const { return commands_; }
  bool empty() const { return payload_.empty(); }
  std::string take();

 private:
  void append(std::string_view bytes);

  std::string payload_;
  ByteBuffer head_;  // the head of the command that is being added
  std::size_t commands_ = 0;
  Stamp next_stamp_;  // which can be left out
};

// Reads a batch. Results are views into `payload`, which begins with PayloadKind::kCommands.
class BatchReader {
 public:
  explicit BatchReader(std::string_view payload);
  const BatchHead& head() const { return head_; }
  // False at the end and on malformed bytes; in that case ok() is false, too.
  bool next(BatchCommand& command);
  bool ok() const { return in_.ok(); }

 private:
  WireReader in_;
  BatchHead head_;
  Stamp last_stamp_;
};

// The shard stops serving these slots until a topology settles the hand-over with this number.
struct Fence {
  MoveAttempt attempt;
  TopologyVersion number;  // Shard::settled
  SlotSet slots;
};

// One step in the transfer of slots from another shard.
struct Arrival {
  enum class Step : std::uint8_t { kOpen = 1, kKeys = 2, kEnd = 3 };
  Step step = Step::kOpen;
  Id128 from;
  TopologyVersion version;
  MoveAttempt attempt;
  std::uint64_t place = 0;
  UnixMs log_time = 0;       // of the other shard, in all steps that need it
  UnixMs log_time_here = 0;  // of kOpen: when it came; the receiving leader fills it in
  TopologyVersion number;    // of kOpen, like the slots
  SlotSet slots;
  std::vector<std::uint64_t> seeds;  // of kOpen, for each of the slots: Store::seed
  bool begins_again = false;         // of kKeys and kEnd, like the next four
  struct Gone {
    Database database;
    std::string_view name;
  };
  std::vector<Gone> gone;
  std::string_view entries;
  std::string_view part;
  std::string_view edits;
  // Payloads of kKeys, of which only the keys count. They come before these.
  std::vector<std::string_view> earlier;
  // Of kEnd, or of kKeys, and then they count from kEnd on. Empty: none.
  std::string_view replies;          // as ReplyRecords writes them
  std::string_view functions;        // as FunctionLibraries writes them
  bool has_functions_ahead = false;  // of kEnd: the functions are those that came last
  UnixMs archive_time = 0;           // of kEnd, of the other shard; 0: not said
};

// An archiver says how much of the log it has stored: dataserver/archive/README.md.
struct ArchiveAck {
  enum class Kind : std::uint8_t {
    kClaim,    // the archive is this token's from now on
    kRenew,    // counts only with the claim's token
    kRelease,  // likewise; or with token 0
  };
  UnixMs time = 0;  // later entries have at least this archive time
  Kind kind = Kind::kClaim;
  Id128 archive;
  std::uint64_t token = 0;
  bool follows = false;
  std::uint64_t stored = 0;  // replicas keep the entries after this one
  UnixMs backup_at = 0;  // the newest moment that the archive can restore, by the archiver's clock; 0: none
};

std::string encode_payload(const ArchiveAck& ack);
std::string encode_payload(const Fence& fence);
std::string encode_payload(const Arrival& arrival);
// Nullopt if the payload is malformed. Views point into `payload`.
std::optional<Fence> decode_fence(std::string_view payload);
std::optional<Arrival> decode_arrival(std::string_view payload);
// If `rest` is given, it receives the bytes that follow the acknowledgement.
std::optional<ArchiveAck> decode_archive_ack(std::string_view payload, std::string_view* rest = nullptr);

// The time that a whole payload brings; 0 if it has none. An entry's archive time is the highest of these so
// far.
UnixMs time_brought_by(std::string_view payload);

// PayloadJoiner: puts payloads together that came in parts.
struct PayloadJoiner {
  // The payload that `entry` completes; empty if it completes none. The result may be a view into `scratch`.
  std::string_view peek(const raft::Entry& entry, std::string& scratch) const;
  // The same, and goes on behind the entry.
  std::string_view take(const raft::Entry& entry, std::string& scratch);

  std::string parts;
  raft::Term term;  // of the last entry. What an earlier leader did not get to the end of will not come.
};

std::string encode_topology_payload(TopologyVersion expected, std::string_view topology);
// False if the payload is malformed.
bool decode_topology_payload(std::string_view payload, TopologyVersion& expected, std::string_view& topology);

// The topology that such a payload puts in force in a log that has `present`; null if it has no effect.
TopologyPtr topology_after(std::string_view payload, TopologyVersion present);

std::string encode_level_payload(ReleaseLevel level);
// Nullopt if the payload is malformed.
std::optional<ReleaseLevel> decode_level_payload(std::string_view payload);

// Splits a payload into parts of at most `bytes_max`, if it is larger.
std::vector<std::string> split_payload(std::string_view payload, std::size_t bytes_max);

}  // namespace ringhold
