// The interface of command handlers: what they get, and how they are found.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/command/command_id.h"
#include "common/resp/reply_source.h"
#include "common/resp/reply_writer.h"
#include "dataserver/commands/seed.h"

namespace ringhold {

class BytesOwner;
class ChangeMarks;
class ChangedKeys;
class CommandWrites;
class FunctionLibraries;
class ScriptRunner;
struct SentMessage;
class Store;
class SubscriberCounter;

// What a command may cost. The commands within a transaction or script have the bounds of the whole.
struct CostBounds {
  // MemoryBound::ceiling() of the store and of the selected database; 0: there is none. Replicas count their
  // memory differently, so these are set only where one server decides: on a cache, for a read, and on a
  // leader that runs ahead of its log.
  std::uint64_t memory_ceiling = 0;
  std::uint64_t quota_ceiling = 0;
  // BatchHead::reply_bytes_max, by which all replicas go; outside a log, the peers' bound. 0: the usual one.
  std::size_t logged_reply_bytes_max = 0;
  // The bound on the reply to a command that was executed before under another one; 0: the usual bound.
  std::size_t recorded_reply_bytes_max = 0;

  bool has_ceiling() const { return memory_ceiling != 0 || quota_ceiling != 0; }
};

// Everything that a command on keys can use. Its effect must depend on nothing else, because every replica
// executes the same log entry at a different time.
struct CommandContext {
  // In the full form (short forms were rewritten); the arity was checked.
  std::span<const std::string_view> args;
  ReplyWriter& reply;  // gets exactly one reply, unless slow_reply is set
  Store& store;
  UnixMs now;  // the shard's log time: "now" for deadlines
  Seed seed;   // for random picks
  // Whether there is a topology, so that other keys may be on other shards, where SORT cannot look them up.
  bool clustered = false;
  // Called by a script, which should not see a random order.
  bool in_script = false;
  // A Redis has executed it, perhaps an older one that refuses less.
  bool is_imported = false;
  // What TIME adds to `now`: see MicrosecondClock.
  std::uint32_t microseconds = 0;
  // Records changes for WATCH; null: every key counts as changed.
  ChangedKeys* changed = nullptr;
  // Runs scripts; null: none can run here.
  ScriptRunner* scripts = nullptr;
  // For scripts: acl::User::caller_text. Null or empty: their calls need no check.
  const std::string_view* caller = nullptr;
  // The shard's; null: there can be none here.
  FunctionLibraries* functions = nullptr;
  // Collects the writes of scripts and of other commands in their transaction; null: not needed.
  CommandWrites* writes = nullptr;
  // Collects the messages that transactions and scripts publish; null: another replica sends them.
  std::vector<SentMessage>* messages = nullptr;
  // For the replies to those PUBLISH commands; null: they count nobody.
  const SubscriberCounter* subscribers = nullptr;
  CostBounds bounds = {};
  // Can hand on the arguments' memory; may be null.
  BytesOwner* owner = nullptr;
  // Up to this size, the handler may set slow_reply, a reply that the caller writes later.
  std::size_t slow_reply_bytes_max = 0;
  std::unique_ptr<ReplySource> slow_reply = nullptr;
  // For marked reads; null: they are refused.
  ChangeMarks* marks = nullptr;
};

using Handler = void (*)(CommandContext&);

// By CommandId: the rows of handler_tables.h.
extern const std::array<Handler, kCommandCount> kStoreHandlers;

// The handler of a command on keys or on the whole keyspace (DBSIZE, KEYS, SCAN, FLUSHALL, RANDOMKEY); null
// for other commands. Not for initialisers of global variables.
inline Handler store_handler(CommandId id) {
  return kStoreHandlers[static_cast<std::size_t>(id)];
}

}  // namespace ringhold
