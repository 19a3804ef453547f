// UpstreamRequest: one command, or a Run of them, that is sent to one shard, until its reply.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/topology.h"
#include "cluster/upstream/delivery.h"
#include "cluster/upstream/run.h"
#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/base/slot.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "common/command/key_reach.h"
#include "common/command/lookup_error.h"
#include "common/command/marked_reads.h"
#include "common/command/scatter_traits.h"
#include "common/resp/reply_writer.h"
#include "common/session/outcome.h"

namespace ringhold {

class Sender;
class ShardUpstream;
class Stamps;
struct UpstreamRequest;

// Whether a command on all keys concerns one shard only: the keys of a whole database are on one shard.
inline bool is_of_one_shard(const CommandRow& row, Database database) {
  return database.is_whole() && row.id != CommandId::kFlushall && !changes_functions(row);
}

// Whether the command goes to the owner of its keys, and has one reply that does not wait for other clients.
// Only such a command can be part of a chain.
inline bool is_plain_on_keys(const CommandRow& row) {
  return (row.routing == Routing::kKeys || row.routing == Routing::kSplit) &&
         (row.flags & (kBlocking | kPubSub | kAcrossShards)) == 0;
}

// Whether the command uses more than one link: it is for all shards, or a transaction across them.
inline bool is_barrier(const CommandRow& row) {
  return row.routing == Routing::kScatter || row.has(kAcrossShards);
}
// Whether a command on keys has to be sent in an ATOMIC, if these may be on different shards. `is_one_slot`:
// of the row's own keys.
inline bool needs_atomic(const CommandRow& row, std::span<const std::string_view> args, bool is_one_slot) {
  if (!is_one_slot) return row.routing == Routing::kKeys && is_plain_on_keys(row) && !is_marked_read(row);
  return row.has(kInternal) && runs_scripts(row) && named_slots(row, args).size() > 1;
}

// Receives a reply, exactly once for each command that was submitted, unless it was cancelled, then never.
class ReplySink {
 public:
  virtual ~ReplySink() = default;
  // `arguments` are the command's, as encode_arguments() wrote them, or empty if it was too large to be kept
  // until now. They and the reply are valid during the call only.
  virtual void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) = 0;
  // Replaces on_reply for the commands of a run, from the one at `first` on: see ClientCommand::may_join_run.
  virtual void on_run_replies(const UpstreamRequest& /*request*/, std::size_t /*first*/,
                              std::span<const std::string_view> /*replies*/) {}
  // The shard has accepted a waiting command, for the first time or after a change of leader. The command
  // sees all events from now on.
  virtual void on_waiting(std::uint64_t /*tag*/) {}
  // It has lost its place there, and will be sent again. This must not use the sender.
  virtual void on_interrupted(std::uint64_t /*tag*/) {}
  // A waiting command has an event, and keeps waiting.
  virtual void on_event(std::uint64_t /*tag*/, std::string_view /*channel*/, std::string_view /*text*/) {}
  // The same, but there was no memory for the event.
  virtual void on_event_skipped(std::uint64_t /*tag*/) {}
  // Replaces on_reply for a blocking command on several slots, once these may be on several shards. The sink
  // has to wait for the keys in another way. By default, the command ends as if its time were over.
  virtual void on_slots_spread(const UpstreamRequest& request);
};

// Decodes the arguments that a ReplySink was given, into views.
std::vector<std::string_view> sink_arguments(std::string_view arguments);

// Precondition: its command has keys.
std::string first_key_of(const UpstreamRequest& request);

// As the deadline of a stamp: each attempt gets limits::kPutBackKnownFor, by the time of its shard.
inline constexpr UnixMs kDeadlineSetByLink = -1;

// Slots in ascending order. Empty stands for all slots.
using SlotSpan = std::span<const Slot>;

// The client's settings that a shard needs for a command. The commands of a run share them.
struct ClientContext {
  RespVersion resp = RespVersion::k2;
  Role role = Role::kClient;
  Database database;
  std::uint8_t tracking = 0;  // TrackingFlags
  bool no_touch = false;      // CLIENT NO-TOUCH
  bool operator==(const ClientContext&) const = default;
};

// All of a request that can be copied: a command that leaves a run inherits it.
struct RequestState {
  struct Origin {
    Sender* sender = nullptr;
    ReplySink* sink = nullptr;
    std::uint64_t tag = 0;
    std::uint64_t order = 0;  // among its sender's commands
    TenantId tenant = kNoTenant;
  };
  struct Target {
    Slot slot = {};  // of its first key
    bool many_slots = false;
    bool locks_all_keys = false;   // an ATOMIC that reaches beyond the keys that it names
    bool uses_marks = false;       // an ATOMIC that a MarkedRead tries first, or a part of that read
    bool is_first_run = false;     // of a script that may turn out to need all keys
    bool is_part = false;          // of a command for all shards
    TopologyVersion version = {};  // says which slots such a part covers; none if that does not matter
  };
  // Where it was last sent.
  struct Attempt {
    ShardUpstream* upstream = nullptr;  // null unless it is parked, in flight or blocked there
    std::uint64_t number = 0;           // on the link
    std::uint64_t head = 0;             // of the link's SendWindow at that time
    MonoTime sent_at{};
    std::uint32_t lane = 0;
    std::uint16_t shard_index = 0;  // in the topology of that time
    StampSharing chain = StampSharing::kNone;
  };

  const CommandRow* row = nullptr;
  ClientContext context;
  RequestPlace place = RequestPlace::kNew;
  bool may_begin_run = false;         // until it is first written to a link
  bool names_unknown_script = false;  // when it was held; a later command of its client may bring the text
  Origin origin;
  Target target;
  Attempt attempt;
  Delivery delivery;
  Stamp stamp;               // a durable write without one gets it when it is first written to a link
  Stamps* stamps = nullptr;  // the source of a stamp that the router has given
};

// Owned by the Router, which reuses it. It is in its sender's Backlog until it ends.
struct UpstreamRequest : RequestState {
  std::uint64_t id = 0;  // changes with each reuse; 0 while it is free
  UpstreamRequest* previous = nullptr;
  UpstreamRequest* next = nullptr;
  std::size_t queue_index = 0;              // in Backlog::queue
  std::uint64_t queue_ticket = 0;           // ascends as requests enter that queue
  std::string shard;                        // if not empty, it goes there instead of to its slot's owner
  ByteBuffer arguments;                     // encode_arguments, for each command
  Run run;                                  // if there is one, the state is that of its first command
  std::uint64_t scripts = 0;                // ScriptScopes::id_of, if it runs scripts
  mutable std::vector<Slot> several_slots;  // computed by slots(), when that is first needed

  // With thousands of requests under way, none stays in the processor's cache until it is needed again.
  void prefetch() const {
    constexpr std::size_t kCacheLineBytes = 64;
    for (std::size_t at = 0; at < sizeof(*this); at += kCacheLineBytes)
      __builtin_prefetch(reinterpret_cast<const char*>(this) + at);
  }

  bool is_run() const { return !run.commands().empty(); }
  std::size_t commands() const { return is_run() ? run.commands().size() : 1; }
  bool has_reads() const { return row->is_read_only() || run.has_reads(); }
  bool has_writes() const { return row->is_write() || run.has_writes(); }
  bool holds_back_pushes() const { return is_run() ? run.holds_back_pushes() : row->holds_back_pushes(); }
  bool is_message() const { return row->id == CommandId::kSendMessage; }
  // Returns true if the request is a script or a transaction that may send a Pub/Sub message.
  bool may_publish() const;
  bool is_plain() const { return is_plain_on_keys(*row) && shard.empty(); }
  bool is_queued() const { return place == RequestPlace::kHeld || place == RequestPlace::kRetry; }
  bool is_at_link() const { return place == RequestPlace::kParked || place == RequestPlace::kInFlight; }
  bool has_left() const { return is_at_link() || place == RequestPlace::kInParts; }
  bool is_outstanding() const { return place == RequestPlace::kRouting || is_at_link(); }
  bool is_barrier() const { return ringhold::is_barrier(*row) || target.is_first_run; }
  // Whether it is a read across shards that takes no locks, or a part of one.
  bool is_marked_read() const { return target.uses_marks && row->is_read_only(); }
  bool has_client_stamp() const { return stamp.sharing == StampSharing::kSame && is_stamped(); }
  // Whether the two may concern the same key or hash tag. Not for runs.
  bool shares_keys_with(const UpstreamRequest& other) const;
  // The slots of its keys. Not for runs.
  SlotSpan slots() const;
  // Whether one of its unanswered commands, or reads, concerns one of these slots.
  bool uses_any_of(SlotSpan others, bool only_reads) const;
  // The time that the slowest supported network needs for it.
  std::chrono::milliseconds transfer_time() const {
    return std::chrono::milliseconds(arguments.size() / (limits::kTransferBytesPerSecondMin / 1000));
  }
  // What a retry gets in addition to its deadline, after an attempt that has come back from a queue.
  std::chrono::milliseconds time_after_late_attempt() const;
  bool is_stamped() const { return stamp.session != 0; }
  // Whether it may have been executed under a stamp that the router has given.
  bool is_in_doubt() const { return stamps != nullptr && delivery.may_have_run; }
  // Lets the next attempt get a stamp with a later deadline. Precondition: it was not executed.
  void forget_stamp();
  // Whether its client waits for nothing else.
  bool is_alone() const { return previous == nullptr && next == nullptr; }
  bool may_wait() const { return row->has(kBlocking); }
};

}  // namespace ringhold
