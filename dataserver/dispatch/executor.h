// Runs commands against the store, and decides which of them this server may run.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_commands.h"
#include "common/base/large_bytes.h"
#include "common/base/result.h"
#include "common/command/command_table.h"
#include "common/command/lookup_error.h"
#include "common/resp/reply_source.h"
#include "common/resp/reply_writer.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/node.h"

namespace ringhold {

// One command as its session has understood it: worked out once, and handed on.
struct Call {
  const CommandRow* row = nullptr;
  std::span<const std::string_view> args;
  Database database;
  // Where its keys stand in `args`; none of one that concerns all keys, or no key. Valid until its executor
  // reads the next one.
  std::span<const std::uint32_t> keys;
  std::optional<Slot> slot;  // that all its keys are in; none: they are in several, or it concerns all keys
};

inline constexpr std::string_view kNoStamps =
    "ERR this shard is not durable, so it cannot deduplicate commands: send the command without a stamp";

inline constexpr std::string_view kTooManyWords =
    "ERR not all replicas of this shard accept so many words yet: upgrade the others first";

class Executor {
 public:
  explicit Executor(Node& node) : node_(node) {}

  // An error (Redis's text) where the arguments do not say which keys are meant.
  Result<Call> read(const CommandRow& row, std::span<const std::string_view> args, Database database);
  // Whether all its keys are this server's, now; or by topology `version` already, by which it was sent.
  bool owns(const Call& call) const;
  bool owned_since(const Call& call, const TopologyVersion& version) const;
  // Whether the command must go through the log. Every write does; a read does if the same sender has a write
  // to its slot in flight, or if one of its keys has expired and the log does not record that yet. Leader
  // only.
  bool goes_by_log(const Call& call, std::uint64_t sender);
  // The stamp as it stands in the log: shared only where that matters, and all replicas support it.
  Stamp logged_stamp(const Call& call, Stamp stamp) const;
  // As ReplicaCommand wants them; valid until the next call.
  std::string_view encode(std::span<const std::string_view> args);
  // Why a command that has to go by the log cannot be taken; empty: it can. `bytes` are its arguments'.
  std::string refused(const Call& call, std::size_t bytes, const Stamp& stamp);
  // Whether some replica of the shard could not decode it from the log: kTooManyWords.
  bool has_too_many_words(const Call& call) const {
    constexpr std::size_t kWordsOfTurn = 2;  // in front of a command that has waited
    return call.args.size() + (call.row->has(kBlocking) ? kWordsOfTurn : 0) > limits::kArgumentsMax &&
           node_.is_durable() && node_.log_level() < kLevelOfBounds;
  }
  // For ReplicaCommand.
  Growth growth(const Call& call) const {
    return node_.options.max_memory == 0 ? Growth::kNone : growth_of(*call.row, call.args);
  }
  // Writes exactly one reply, or returns what will write it. Precondition: the row's routing is kKeys, kSplit
  // or kScatter (then: this server's keys only).
  struct Caller {
    BytesOwner* owner = nullptr;  // of the arguments; see CommandContext
    bool takes_slow_replies = false;
    MonoTime now{};                       // read after the command came; none: when this turn began
    const Stamp* shared_stamp = nullptr;  // of a flush on a cache
  };
  std::unique_ptr<ReplySource> run(const Call& call, ReplyWriter& reply, const Caller& caller);
  // SCAN as the proxy needs it to merge: [next cursor, [key, position, ...]], where a key's position is the
  // cursor that a scan would find it at. See cluster/upstream/merge.h.
  void run_scan_with_positions(const Call& call, ReplyWriter& reply);
  // RANDOMKEY likewise: [key or null, number of keys].
  void run_randomkey_with_size(const Call& call, ReplyWriter& reply);

  // What CLUSTER … sees of this server.
  ClusterCommandContext cluster_context(const CommandRow& row, std::span<const std::string_view> args,
                                        ReplyWriter& reply);

 private:
  // False: it would add to a store that is full; it is answered with kOutOfMemory.
  bool has_room(const Call& call) {
    return node_.options.max_memory == 0 || !needs_room(*call.row, call.args) || node_.make_room(call.args);
  }
  // Whether a read of all keys may meet one that is due now, and was not at the log's time.
  bool may_see_due_keys(UnixMs logged, UnixMs now);

  Node& node_;
  std::vector<std::uint32_t> positions_;  // Call::keys
};

}  // namespace ringhold
