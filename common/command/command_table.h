// The one description of every command: server, proxy, client, COMMAND replies and docs read the same row.
//
// A row is chosen by name and number of arguments, so that Ringhold's short forms (`SET key value 60`,
// `TTL key 60`, `SIZE`) are rows of their own, which name the full command that they are rewritten to.
// Unknown means write: code that asks "is it a read?" gets false unless the row says so.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/release_level.h"
#include "common/base/result.h"
#include "common/command/command_group.h"
#include "common/command/command_id.h"

namespace ringhold {

// Which component answers a command, and how the proxy routes it.
enum class Routing : std::uint8_t {
  kConnection,  // by the client's session (PING, HELLO, CLIENT, COMMAND); common/session
  kProcess,     // by the process the client is connected to, about itself (INFO, CONFIG, SLOWLOG)
  kCluster,     // by that process, about the cluster (CLUSTER)
  kMember,      // by that process, about a shard's replicas (MEMBER)
  kKeys,        // by the shard that owns the slot of its keys, all in one slot
  kSplit,       // like kKeys, but its keys may be of several slots: split by shard and gathered
  kScatter,     // by every shard, and merged (DBSIZE, KEYS, FLUSHALL, SCAN, RANDOMKEY)
  kShard,       // by the leader of the shard that it names (LOAD, ARCHIVE): see rows_transfer.h
};

// How the replies to a split or scattered command become one.
enum class Gather : std::uint8_t {
  kNone,
  kInOrder,  // one element per key, put back into the order of the keys (MGET)
  kSum,      // integers added (DEL, EXISTS, UNLINK, TOUCH, DBSIZE)
  kAllOk,    // +OK if all say so, else the first error (MSET, FLUSHALL)
  kConcat,   // arrays concatenated (KEYS)
  kScan,     // the cursor decides what is asked (SCAN)
  kRandom,   // one of the answers, weighted by the shards' sizes (RANDOMKEY)
  kSame,     // all shards say the same (SCRIPT LOAD)
  kMost,     // an array of integers: each the most that a shard says (SCRIPT EXISTS)
  kAnyOk,    // +OK if one says so, else the first error (SCRIPT KILL)
  kWords,    // one word per key, with blanks between them, put back into the order of the keys (WATCH)
};

using CommandFlags = std::uint64_t;

// Redis's command flags, as COMMAND INFO shows them; those from kRandomOutput on are shown elsewhere, or not
// at all.
enum CommandFlag : CommandFlags {
  kWrite = 1U << 0U,
  kReadOnly = 1U << 1U,
  kDenyOom = 1U << 2U,  // refused when memory is at the bound and nothing may be evicted
  kAdminFlag = 1U << 3U,
  kNoAuth = 1U << 4U,  // allowed before AUTH
  kFast = 1U << 5U,
  kLoading = 1U << 6U,
  kStale = 1U << 7U,
  kNoMulti = 1U << 8U,
  kMovableKeys = 1U << 9U,
  kBlocking = 1U << 10U,
  kPubSub = 1U << 11U,
  kSkipSlowlog = 1U << 12U,
  kNoScript = 1U << 13U,
  kNoAsyncLoading = 1U << 14U,
  kAllowBusy = 1U << 15U,  // also while a script takes long
  kSkipMonitor = 1U << 16U,
  kNoMandatoryKeys = 1U << 17U,

  kRandomOutput = 1U << 18U,  // a tip: the same call may give another reply
  kRandomOrder = 1U << 19U,   // a tip: the elements of the reply come in no particular order
  kDangerous = 1U << 20U,     // an ACL category: costly or destructive, though not for administrators alone
  kInternal = 1U << 21U,      // what sessions make of other commands: clients know no such command
  kNotOnKeys = 1U << 22U,     // it changes none, and may be sent again
  kMayBlock = 1U << 23U,      // shown as `blocking`: it waits if its arguments say BLOCK (asks_to_wait)

  // A tenant may use only the commands that have one of these.
  kTenant = 1U << 24U,          // it reaches nothing but the client's connection and database
  kTenantFiltered = 1U << 25U,  // its handler confines it to the tenant

  // For its Effects (effects.h).
  kCostly = 1U << 26U,        // the memory that it takes follows from its keys: its handler asks CommandRoom
  kNeverAdds = 1U << 27U,     // it updates its key and adds a few bytes to it once at most: XACK, EXPIRE
  kMayStore = 1U << 28U,      // it only reads unless it says STORE; then its `twin` is executed
  kAcrossShards = 1U << 29U,  // ATOMIC and its steps: the Dispatcher does not execute them

  // These flags decide which commands of a pipeline wait for each other (cluster/upstream/order.h).

  // The command sends a Pub/Sub message, or runs a script that is allowed to send one.
  kMayPublish = 1U << 30U,
  // The command adds an element to a list or an entry to a stream, which a worker may take immediately.
  kPush = 1U << 31U,
  // A later push does not wait for this write. The pops, trims and expiry commands that often follow each push
  // have this flag. Otherwise a pipeline over many lists would need one commit for each list.
  kPassedByPushes = CommandFlags{1} << 32U,
};

// What the log says when a client has sent a command (AuditLog).
enum class Audit : std::uint8_t {
  kDefault,    // its name if it is for administrators alone, else nothing
  kName,       // who sent it, and its name
  kArguments,  // ... and its arguments, which never hold data or secrets
  kFirst,      // ... and its first argument
  kSettings,   // ... and every second argument: the names of settings, without their values
  kNever,      // nothing: it is one of thousands, between two commands that are recorded
};

// What a command does to a key: one of RO, RW, OW, RM, and how (Redis's key specifications).
enum KeyFlag : std::uint16_t {
  kKeyRo = 1U << 0U,
  kKeyRw = 1U << 1U,
  kKeyOw = 1U << 2U,
  kKeyRm = 1U << 3U,
  kKeyAccess = 1U << 4U,
  kKeyUpdate = 1U << 5U,
  kKeyInsert = 1U << 6U,
  kKeyDelete = 1U << 7U,
  kKeyVariableFlags = 1U << 8U,
  kNotKey = 1U << 9U,  // it has a slot like a key, and is none
};

// Where the keys stand. first = 0: none. last < 0 counts from the end (-1 is the last argument).
struct KeySpec {
  std::int16_t first = 0;
  std::int16_t last = 0;
  std::int16_t step = 0;
  // If > 0: args[numkeys_at] says how many keys follow it (LMPOP, ZUNION, ...).
  std::int16_t numkeys_at = 0;
  std::uint16_t flags = 0;  // KeyFlag
  // The flags of all keys after the first, where those are used differently (RENAME, SUNIONSTORE,
  // ZUNIONSTORE).
  std::uint16_t second_flags = 0;
  // If not 0: the argument behind the word STORE is a key, too (SORT).
  std::uint16_t store_flags = 0;
  // There may be patterns that lead to further keys, which nobody knows beforehand (SORT).
  bool patterns = false;
  std::string_view notes = {};    // shown by COMMAND INFO
  std::int16_t numkeys_step = 1;  // 2: a value follows each of those keys
  // If > 0: from this argument on there is the word STREAMS; the first half of what follows it are keys.
  std::int16_t streams_from = 0;
  // The first argument that may be that word STORE.
  std::int16_t store_from = 2;
};

struct CommandRow;
struct Effects;
// Adjusts the row's own effects to these arguments, by the parser that the handler uses.
using AdjustEffects = void (*)(const CommandRow& row, std::span<const std::string_view> args,
                               Effects& effects);

// For CommandRow::event.
inline constexpr std::string_view kHandlerEvents = "*";  // its handler calls tell_key_event
inline constexpr std::string_view kNoEvent = "-";        // there are only the store's: `set`, `del`, `new`

struct CommandRow {
  std::string_view name;  // lower case; "config|get" for a subcommand
  CommandId id = CommandId::kCount;
  // Redis's: positive = exactly, negative = at least; counts the name (and subcommand).
  std::int16_t arity = 0;
  CommandFlags flags = 0;
  KeySpec keys;
  Routing routing = Routing::kProcess;
  Gather gather = Gather::kNone;
  Role role = Role::kClient;  // the least role that may use it
  // A short form that shares its arity with the full command: counts only if this argument is a bare number.
  std::uint8_t number_at = 0;
  CommandGroup group = CommandGroup::kNone;
  std::string_view since;    // Redis version, or "ringhold 0.1.0" for our own
  std::string_view syntax;   // for HELP and hints, in the grammar of syntax.h: "key value [NX | XX] [GET]"
  std::string_view summary;  // one line
  std::string_view complexity;
  std::string_view deprecated_since;
  std::string_view replaced_by;
  std::string_view rewrite;  // short forms: "SET $1 $2 EX $3", $* for all; empty for full commands
  // The level of the first release that supports it. It must not enter a shard's log until all replicas have
  // that level.
  ReleaseLevel level = kFirstLevel;
  Audit audit = Audit::kDefault;
  // The keyspace notification that a write sends for its first key, if it has changed something.
  std::string_view event;
  AdjustEffects effects = nullptr;
  // The row that is executed in its place if the arguments say BLOCK (kMayBlock) or lack STORE (kMayStore).
  CommandId twin = CommandId::kCount;

  bool is_write() const { return (flags & kReadOnly) == 0 && (flags & kWrite) != 0; }
  // Whether a shard executes it while a script is running: SCRIPT KILL, for instance.
  bool passes_scripts() const { return (flags & kAllowBusy) != 0 && (flags & kNotOnKeys) != 0; }
  bool is_read_only() const { return (flags & (kReadOnly | kNotOnKeys)) != 0; }
  bool holds_back_pushes() const { return is_write() && (flags & (kPush | kPassedByPushes)) == 0; }
  // Every command is for shards, for the process that the client is connected to, or for its connection.
  bool is_for_shards() const {
    return routing == Routing::kKeys || routing == Routing::kSplit || routing == Routing::kScatter ||
           routing == Routing::kShard;
  }
  bool is_for_process() const {
    return routing == Routing::kProcess || routing == Routing::kCluster || routing == Routing::kMember;
  }
  bool is_open_to_tenants() const { return (flags & (kTenant | kTenantFiltered)) != 0; }
  bool names_event() const { return !event.empty() && event != kHandlerEvents && event != kNoEvent; }
  bool is_short_form() const { return !rewrite.empty(); }
  bool is_subcommand() const { return name.find('|') != std::string_view::npos; }
  bool has(CommandFlag flag) const { return (flags & flag) != 0; }
  bool is_audited() const { return audit == Audit::kDefault ? role >= Role::kAdmin : audit != Audit::kNever; }
  // Keys that come in groups to the end (MSET key value ...) must come in whole groups.
  bool arity_ok(std::size_t args) const {
    const bool fits =
        arity >= 0 ? args == static_cast<std::size_t>(arity) : args >= static_cast<std::size_t>(-arity);
    return fits && (keys.step <= 1 ||
                    (args - static_cast<std::size_t>(keys.first)) % static_cast<std::size_t>(keys.step) == 0);
  }
};

// Whether it is what EXEC becomes.
inline bool is_transaction(const CommandRow& row) {
  return row.id == CommandId::kTransact || row.id == CommandId::kTransactFree ||
         row.id == CommandId::kTransactRo || row.id == CommandId::kTransactScripts;
}

inline bool waits_for_copies(const CommandRow& row) {
  return row.id == CommandId::kWait || row.id == CommandId::kWaitaof;
}

// EVAL and its kin.
inline bool is_script(const CommandRow& row) {
  return row.id == CommandId::kEval || row.id == CommandId::kEvalRo || row.id == CommandId::kEvalsha ||
         row.id == CommandId::kEvalshaRo || row.id == CommandId::kFcall || row.id == CommandId::kFcallRo;
}

// EVALSHA with what cannot be a name. Redis looks at that first.
inline bool names_no_script(const CommandRow& row, std::span<const std::string_view> args) {
  constexpr std::size_t kNameBytes = 40;
  return (row.id == CommandId::kEvalsha || row.id == CommandId::kEvalshaRo) && args[1].size() != kNameBytes;
}

// What they become, alone or in a transaction.
inline bool runs_scripts(const CommandRow& row) {
  return row.id == CommandId::kCallScript || row.id == CommandId::kCallScriptRo ||
         row.id == CommandId::kTransactScripts || row.id == CommandId::kAtomicScripts ||
         row.id == CommandId::kAtomicAll;
}
// Whether it is what a command on keys of several slots becomes.
inline bool is_atomic(const CommandRow& row) {
  return row.has(kAcrossShards) && row.id != CommandId::kTransactStep;
}

// PUBLISH and its kin, as clients say them.
inline bool is_message(const CommandRow& row) {
  return row.id == CommandId::kPublish || row.id == CommandId::kSpublish;
}

// ACL SETUSER and the like.
inline bool changes_users(const CommandRow& row) {
  return row.is_for_process() && row.name.starts_with("acl|");
}

// The subcommands of ARCHIVE that a shard's leader answers from its files, without the log.
inline bool is_archive_request(const CommandRow& row) {
  return row.routing == Routing::kShard && row.has(kNotOnKeys);
}

// Where a command of Routing::kShard has the shard's id in hex, or kOnlyShard if there is no topology.
inline constexpr std::size_t kShardArgument = 2;
inline constexpr std::string_view kOnlyShard = "-";
// For ARCHIVE FLUSHES and FLUSHED: the data server that gets the command, whether it leads or not.
inline constexpr std::string_view kThisServer = "here";
inline bool is_about_flushes(const CommandRow& row) {
  return row.id == CommandId::kArchiveFlushes || row.id == CommandId::kArchiveFlushed;
}

// All rows; containers ("config") come before their subcommands ("config|get").
std::span<const CommandRow> command_rows();
const CommandRow& command_row(CommandId id);
// The rows of a container's subcommands; empty for every other row.
std::span<const CommandRow> subcommands_of(const CommandRow& row);

// The outcome of looking a request up.
struct CommandLookup {
  const CommandRow* row = nullptr;  // null: refuse with `error`
  std::string error;  // Redis's text: unknown command, unknown subcommand, wrong number of arguments
  const CommandRow* rejected = nullptr;  // of the latter: whose number of arguments it was
};

// Chooses the row for a request (args is not empty). Never slower than a hash look-up for known commands, no
// allocation on success. Takes a row by name and arity, short forms included; a container's subcommand where
// there is one.
CommandLookup find_command(std::span<const std::string_view> args);
// The same row, without the reason why there is none.
const CommandRow* find_command_row(std::span<const std::string_view> args);

// By full name ("config|get", any case) without regard to arity; null if there is none.
const CommandRow* find_row(std::string_view name);

// For a short form (row.rewrite not empty): the arguments of the full command, views into `args` and the row;
// look its row up with find_command. Precondition: the row was chosen by find_command for `args`.
void rewrite_short_form(const CommandRow& row, std::span<const std::string_view> args,
                        std::vector<std::string_view>& rewritten);

// find_command, and for a short form its full command: then `args` are changed to a view of `rewritten`.
CommandLookup find_full_command(std::span<const std::string_view>& args,
                                std::vector<std::string_view>& rewritten);

// Returns the words after the last key. When a command is split (Routing::kSplit), each part repeats them.
inline std::span<const std::string_view> words_behind_keys(const CommandRow& row,
                                                           std::span<const std::string_view> args) {
  return args.last(static_cast<std::size_t>(-1 - row.keys.last));
}
// The same command for each of its keys alone, in their order.
std::vector<std::vector<std::string_view>> split_by_key(const CommandRow& row,
                                                        std::span<const std::string_view> args);

// The positions of the keys in `args`, ascending. An error where numkeys makes no sense (Redis's text).
// Clears `positions` first; reuses its memory.
Result<void> key_positions(const CommandRow& row, std::span<const std::string_view> args,
                           std::vector<std::uint32_t>& positions);

}  // namespace ringhold
