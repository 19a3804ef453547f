// The commands about a process, which data server and proxy answer in the same way (Routing::kProcess): INFO,
// CONFIG GET, SET, RESETSTAT; ROLE; TIME; SLOWLOG GET, LEN, RESET; MEMORY STATS, DOCTOR; DEBUG ERROR and
// PROTOCOL; CLIENT LIST and KILL; BUSYKEYS.
//
// They work only on values: the caller collects the process's state in a ProcessSnapshot, and afterwards
// carries out the ServerEffects. At a data server that is one loop's own state. A proxy first asks every
// worker for its WorkerSnapshot, merges them, calls on the worker that holds the client, and posts the
// effects to all workers:
//
//   server_command_needs(row) → gather → execute_server_command → apply the effects on every loop
//
// Not here: SHUTDOWN and DEBUG SLEEP (the dispatcher's, they are not answered at once), MEMORY USAGE (the
// store's), CLUSTER (cluster/admin), the HELP subcommands (connection_commands.h).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/command/command_table.h"
#include "common/process/backup_state.h"
#include "common/process/client_state.h"
#include "common/process/config_table.h"
#include "common/process/key_sample.h"
#include "common/process/process_probe.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/process/user_directory.h"
#include "common/reactor/network.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// Figures of the store; at a proxy the totals reported by the shards, or zero.
struct StoreFigures {
  std::uint64_t keys = 0;
  std::uint64_t expires = 0;            // keys with a deadline
  std::uint64_t avg_ttl_ms = 0;         // of those; 0 if unknown
  std::uint64_t used_bytes = 0;         // exact accounting: keys, values, tables
  std::uint64_t overhead_bytes = 0;     // of used_bytes: what is neither key nor value
  std::uint64_t max_memory = 0;         // --max-memory; 0: no bound
  std::string eviction = "noeviction";  // in Redis's words: allkeys-lru, volatile-ttl, ...
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  std::uint64_t expired = 0;  // expired keys
  std::uint64_t evicted = 0;
  std::uint64_t scripts = 0;                    // stored scripts
  std::uint64_t script_bytes = 0;               // of their texts
  std::uint64_t lua_bytes = 0;                  // memory of the interpreter
  std::vector<DatabaseFigures> databases = {};  // the part of `keys` that is in whole databases
  bool is_durable = false;                      // writes go through a log; at a proxy, those of all shards
  // At a proxy only: the resident memory of the shards' leaders, and the most that used_bytes has been.
  std::uint64_t resident_bytes = 0;
  std::uint64_t peak_bytes = 0;

  std::uint64_t timed_hashes = 0;  // see DatabaseFigures
  std::uint64_t expired_fields = 0;
  std::uint64_t relocated = 0;  // blocks, by compaction
  bool is_compacting = false;
  std::uint64_t libraries = 0;
  std::uint64_t functions = 0;
  std::string leader_zones = {};  // at a proxy only: the list that a leader reports
};

// The whole databases that have keys, and in front of them database 0, which has the rest.
std::vector<DatabaseFigures> all_databases(const StoreFigures& store);

// The figures of one loop. Copyable, because it is passed between workers.
struct WorkerSnapshot {
  ServerStats stats;
  std::vector<ClientState> clients;   // with input_bytes and output_bytes filled in
  std::vector<SlowlogEntry> slowlog;  // newest first
  std::vector<KeySample::Use> key_uses;
  std::size_t connected_clients = 0;
  std::size_t tracked_keys = 0;
  std::size_t tracked_items = 0;  // pairs of a key and a client
  NetworkFigures network;
  // slowlog-max-len, the limit for merged logs; 0: unknown, no limit.
  std::size_t slowlog_length_max = 0;

  void add(WorkerSnapshot other);  // merges another worker's
};

// Which parts of a WorkerSnapshot a command reads.
struct ServerNeeds {
  bool stats = false;  // more than the peak of memory
  bool clients = false;
  bool slowlog = false;
  bool keys = false;
  // The other parts of a data server's ProcessSnapshot.
  bool store = false;
  bool replication = false;
  bool shard = false;  // all of them

  bool none() const { return !stats && !clients && !slowlog && !keys; }
};
ServerNeeds server_command_needs(const CommandRow& row, std::span<const std::string_view> args = {});

// Copies what is needed; the caller adds the clients.
WorkerSnapshot take_snapshot(ServerNeeds needs, const ServerStats& stats, const Slowlog& slowlog,
                             const KeySample& keys);

// Facts that never change while the process is running.
struct ProcessFacts {
  std::string kind = "dataserver";  // or "proxy"
  std::string version;              // of Ringhold
  std::string build_id;
  std::string run_id;  // 40 hex digits, random for each start
  std::string shard;   // its name; empty at a proxy, and at a data server without a shard
  Address addr;        // listened on, with the real port
  Address advertise;
  MonoTime started_at{};
  UnixMs started_wall_ms = 0;
  std::uint32_t threads = 1;  // loops that serve clients
  std::uint32_t clients_max = 0;
  std::string zone = {};  // --zone
};

// The cluster's figures for INFO.
struct ClusterFigures {
  bool enabled = false;    // a topology is known (always so at a proxy): Redis Cluster's commands work
  bool is_whole = false;   // all slots are served here: clients need not know Redis Cluster
  std::string cluster_id;  // hex
  std::uint64_t generation = 0;
  std::uint64_t epoch = 0;
  std::uint64_t shards = 0;
  std::uint64_t slots_owned = 0;  // by this process's shard
};

// A replica's place in its shard, for INFO and ROLE. Offsets count log entries.
struct ReplicationFigures {
  bool follows = false;
  Address leader;             // of a follower; no host: no known leader
  std::uint64_t applied = 0;  // its own offset
  // The followers. Leader only.
  struct Follower {
    Address address;
    std::uint64_t offset = 0;
  };
  std::vector<Follower> followers = {};
};

// The referenced objects must exist during the call.
struct ProcessSnapshot {
  const ProcessFacts& facts;
  const WorkerSnapshot& workers;  // merged; what server_command_needs() did not ask for may be empty
  const StoreFigures& store;
  const ClusterFigures& cluster;
  const ProcessProbe& probe;
  UnixMs wall_ms = 0;
  MonoTime now{};
  // More lines for INFO's section "ringhold": the caller's own figures (upstream pools, forwarded commands).
  std::span<const std::pair<std::string, std::string>> extra = {};
  BackupState backup = {};
  ReplicationFigures replication = {};
  Database first_database = {};    // ClientState::first_database, of the calling client
  bool is_of_tenant = false;       // see TenantView
  const Tenant* tenant = nullptr;  // set with is_of_tenant, like the next
  TenantMeter::Stats tenant_use = {};
  AclLog::Counts denials = {};
  std::int64_t microseconds = 0;  // what TIME adds to wall_ms
};

// What the caller must do after the call, on every loop of the process, before the client's next command.
struct ServerEffects {
  bool reset_stats = false;  // CONFIG RESETSTAT; the store's hits, misses, ... too
  bool reset_slowlog = false;
  std::optional<TenantId> slowlog_of;       // see Slowlog::reset
  std::vector<std::uint64_t> kill_clients;  // ids: abort these connections. The asking client is never among
                                            // them: its own close_after_reply is set instead
  struct Unblocked {
    std::uint64_t client = 0;  // its id
    bool with_error = false;
  };
  std::optional<Unblocked> unblock;  // CLIENT UNBLOCK
  // Changes that `config` has accepted; a proxy passes them to its other workers' tables (ConfigTable::set).
  std::vector<ConfigPair> config_changes;
};

struct ServerCommandContext {
  const CommandRow& row;
  std::span<const std::string_view> args;
  ReplyWriter& reply;
  ClientState& client;  // the calling client
  const ProcessSnapshot& process;
  ConfigTable& config;  // of the loop that the call is made on
  const UserDirectory& users;
  ServerEffects effects = {};
};

// Precondition: row.is_for_process() and the row is one of those named above; arity and role were
// checked. Writes exactly one reply; a row that is not among those gets an error.
void execute_server_command(ServerCommandContext& context);

// INFO's text: `sections` as the client named them (any case; empty: the default ones). For tests, and for
// the dashboard to come.
std::string info_text(const ProcessSnapshot& process, std::span<const std::string_view> sections);
// Whether these sections have the number of keys, or their memory.
bool info_shows_keys(std::span<const std::string_view> sections);

}  // namespace ringhold
