// The content of CLUSTER STATUS: the cluster as one process sees it, as a JSON document for `ringhold
// status`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/admin/tenant_status.h"
#include "cluster/topology/topology.h"
#include "common/base/database.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/reactor/long_wait.h"
#include "common/status/flush_figures.h"
#include "common/status/job_status.h"
#include "common/status/leader_zones.h"
#include "common/status/server_usage.h"
#include "common/status/slot_size.h"

namespace ringhold {

struct ReplicaStatus {
  std::string addr;   // HOST:PORT
  std::string role;   // "leader", "follower", "learner"; "unknown" where nobody answers
  std::string state;  // "up", "down", "connecting", "joining", "unknown"; with a reason behind a colon where
                      // one is known
  std::int64_t lag = 0;  // log entries behind the leader; 0 for a cache
  // Bytes of the leader's log that it has not received yet, as reported by the leader (LagWatch::missing).
  // `lag` and `lag_bytes` are measured at different moments, so one may be 0 before the other.
  std::uint64_t lag_bytes = 0;
  std::uint64_t term = 0;   // the latest term that it knows of; 0 for a cache
  std::uint64_t match = 0;  // the last log entry that it has applied
  // Its keys differ from those of other replicas; how often that was found since its start.
  bool differs = false;
  std::uint64_t differences = 0;
  // As it has last said; empty if it has never been heard.
  std::string machine = {};
  std::string zone = {};
  LeaderZones leader_zones = {};
  bool cannot_lead = false;  // see SiteFigures
  bool is_draining = false;
  bool has_lost_directory = false;
  // A cache that had so many keys has lately started without its backup file.
  std::uint64_t unloaded_keys = 0;
  // The space on the disk that holds its data. Both are 0 if it stores nothing, or has not reported.
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_size_bytes = 0;
  struct Usage {
    ServerUsage process;
    std::uint64_t used_bytes = 0;  // by its keys
    std::uint64_t max_bytes = 0;   // --max-memory; 0: no bound
  };
  std::optional<Usage> usage = {};  // nullopt: it has not reported
  // Whether the shard's majority is counted with it. This is assumed while the members are not known.
  bool is_voter = true;
  bool is_leaving = false;      // servers.json no longer lists it, but it is still a member
  bool has_other_data = false;  // the server at this address does not have the member's data directory

  bool is_down() const { return state.starts_with("down"); }
  // Whether it votes, and has so much of the log that it could take over at once.
  bool is_fit_to_lead() const {
    return state == "up" && (role == "leader" || role == "follower") && !differs &&
           lag_bytes <= limits::kTransferLagBytesMax;
  }
};

// The continuous backup that is furthest behind, or else the newest backup (ArchiveClaims::coverage).
struct ArchiveStatus {
  std::optional<std::int64_t> age_ms;  // of the newest moment that it can restore; nullopt: there is none
  bool follows = false;                // an archive is meant to get every write
  UnixMs until = 0;                    // that moment
};
// `backup_at`: 0 if there has been no backup.
ArchiveStatus archive_status(UnixMs backup_at, bool follows, UnixMs now);

// The part of its room above which a shard that cannot evict gets a warning.
inline constexpr double kNearlyFull = 0.9;

struct ShardMemory {
  std::uint64_t room = 0;           // the smallest --max-memory of its replicas; 0: none, or not known
  std::uint64_t freeing_bytes = 0;  // the part of ShardStatus::bytes that waits to be freed
  bool evicts = false;
  bool is_current = false;  // its leader has the running topology, and has answered the last numbered ping
  std::vector<SlotSize> large_slots = {};
  std::string advice = {};  // what to do if it is nearly full; empty: not known
};

struct ShardStatus {
  std::string name;
  std::uint32_t weight = 1;
  std::uint32_t slots = 0;
  // Nullopt (in JSON null) while the shard does not answer.
  std::optional<std::uint64_t> keys;
  std::optional<std::uint64_t> bytes;
  std::optional<std::uint64_t> max_bytes;  // --max-memory; 0: no bound
  std::optional<double> ops;               // commands per second
  // Since the server's start; unset like the above.
  struct Use {
    std::uint64_t hits = 0;  // reads that found their key
    std::uint64_t misses = 0;
    std::uint64_t expired = 0;
    std::uint64_t evicted = 0;
  };
  std::optional<Use> use;
  std::vector<ReplicaStatus> replicas;
  // When the last failover was, and for how long the shard had no leader; nullopt if there was none since the
  // start.
  struct Failover {
    std::int64_t ago_ms = 0;
    std::int64_t took_ms = 0;
  };
  std::optional<Failover> last_failover;
  // How far the shard's log time, by which keys expire, is ahead of the real time because a clock was wrong;
  // normally 0.
  std::int64_t time_ahead_ms = 0;
  // The release level that all its replicas support (common/base/release_level.h).
  ReleaseLevel release_level = kFirstLevel;
  std::vector<DatabaseFigures> databases = {};  // whole ones that have keys
  ArchiveStatus archive = {};
  std::vector<JobStatus> jobs = {};
  LeftOutUsers left_out_users = LeftOutUsers::kNone;
  std::int64_t leader_away_ms = 0;  // for how long it has had no leader in the best of its leader zones
  bool is_occupied = false;         // with work that holds back a transfer of its leadership
  bool leaves = false;              // servers.json no longer lists it
  // Members that were taken off its list, and have not left yet; nullopt: no leader has said.
  std::optional<std::uint64_t> unlisted_replicas = {};
  std::optional<CopyProgress> copy = {};
  ShardMemory memory = {};
  // At a proxy: the members that are leaving. A data server has all members in `replicas`.
  std::vector<ReplicaStatus> leaving_replicas = {};
  // False: no replica has reported its members, so there may be leaving ones that are not shown.
  bool knows_members = true;
  // The whole databases that the topology places here. Unlike `databases`, they are known while it is down.
  std::vector<Database> placed = {};

  // `replicas`, and then `leaving_replicas`.
  std::vector<const ReplicaStatus*> servers() const;
  std::uint64_t live_bytes() const {
    return std::max(bytes.value_or(0), memory.freeing_bytes) - memory.freeing_bytes;
  }
  // The part of its room that is in use; 0 without a limit.
  double fill() const {
    return memory.room == 0 ? 0 : static_cast<double>(live_bytes()) / static_cast<double>(memory.room);
  }
  bool is_nearly_full() const { return !memory.evicts && fill() > kNearlyFull; }
};

// Slots that still have to move from one shard to another, with their keys.
struct MoveStatus {
  std::string from;
  std::string to;
  std::uint32_t slots = 0;
  std::uint64_t keys = 0;                   // an estimate: see memory_forecast.h
  std::uint64_t bytes = 0;                  // likewise
  std::vector<std::string> databases = {};  // the whole ones among them that have keys
};

// A removed shard that has handed over all its slots.
struct LeftShard {
  std::string name;
  std::vector<std::string> replicas;  // that can be stopped
  UnixMs keeps_flush_until = 0;       // 0: it has no keys of a flush
};

// A removed shard whose last slots went to others without their keys, because its servers were gone.
struct GivenUpShard {
  std::string name;
  std::vector<std::string> replicas;
  std::optional<std::uint64_t> keys;  // that it had when it was last heard of; nullopt: not known
};

// A change of servers.json that is not applied.
struct PendingEdit {
  std::string file;
  std::string error;  // why it was refused; empty while it is being applied
  std::string note;   // what it would change, or what to do
};

// A long wait, and the process that has it.
struct WaitStatus {
  std::string addr;   // HOST:PORT
  std::string shard;  // empty at a proxy, and at a server that no shard lists
  LongWait wait;
};

struct ClusterStatus {
  std::string cluster;  // hex
  std::uint64_t epoch = 0;
  std::uint64_t generation = 0;
  std::string authority;  // the name of the shard that decides topologies
  std::vector<ShardStatus> shards;
  std::optional<ShardStatus> lone_cache;  // a cache without a topology, which is no shard
  std::vector<MoveStatus> moves;
  bool paused = false;             // no further slot starts moving until CLUSTER RESUME
  std::vector<std::string> waits;  // why slots do not move, though they are to
  std::vector<LeftShard> left;
  std::vector<GivenUpShard> given_up;
  std::vector<std::string> lost;  // see LostShard::encode()
  std::optional<PendingEdit> pending;
  std::optional<PendingEdit> behind;  // the file lacks edits that were made elsewhere: `note` says which
  std::uint64_t revision = 0;
  ClusterSettings settings;
  std::string users_warning;                         // about --acl-file; empty: none
  LeftOutUsers missing_users = LeftOutUsers::kNone;  // see still_left_out()
  std::vector<TenantStatus> tenants;
  std::vector<WaitStatus> long_waits;  // the longest first
  FlushStats flushes;                  // of all replicas
  std::uint64_t slots_of_move = 0;     // that had to move at its beginning; 0: not known
};

// Fills in what the topology says; the caller adds figures and states. `topology` may be null.
ClusterStatus status_of_topology(const Topology* topology);
// Adds the long waits of one process. The limits::kWarningsMax longest ones are kept.
void add_long_waits(ClusterStatus& status, const std::string& addr, const std::string& shard,
                    const std::vector<LongWait>& waits);
// The cluster's backup is as old as that of the shard that is furthest behind. Shards without one do not
// count: the keys of a shard that was added later are in the backup of the others.
ArchiveStatus archive_of(const std::vector<ShardStatus>& shards);
std::uint32_t slots_in(const std::vector<MoveStatus>& moves);

// One line of JSON; README.md describes it. Text that is not UTF-8 is shown with replacement characters.
std::string cluster_status_json(const ClusterStatus& status);

}  // namespace ringhold
