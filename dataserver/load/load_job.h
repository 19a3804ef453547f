// LoadJob is a shard's record of a restore or import, in progress or finished. The record is part of the
// shard's state, so it is included in snapshots and in a cache's backups. README.md describes the rules and
// the encoding. The "loader" is the process that runs the job. It sends the data in numbered batches, called
// "steps".
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/slot_set.h"
#include "cluster/topology/topology.h"
#include "common/base/database.h"
#include "common/status/job_status.h"
#include "common/wire/codec.h"
#include "dataserver/load/existing_keys.h"
#include "dataserver/store/store.h"

namespace ringhold {

// These two enums are written to disk, so do not renumber them.
enum class LoadMode : std::uint8_t {
  kClose,      // The databases are closed to clients, cleared and filled.
  kKeep,       // Clients keep working, and an existing key is kept.
  kOverwrite,  // Clients keep working, and an existing key is replaced.
};
enum class LoadPhase : std::uint8_t {
  kBegun,     // Nothing has been changed yet.
  kLoading,   // The previous contents of the databases are gone.
  kReadable,  // An import is replicating the writes of its source, and clients may read.
  kDone,
  kAborted,
};

// Describes a restore or import, as the process that runs it has defined it. All shards receive the same
// description.
struct LoadSpec {
  // The bits of `run` that change when an unfinished job is restarted.
  static constexpr std::uint64_t kRunOwnBits = 0xffff'ffff;

  // Identifies the job. It is the same each time the same command line is run.
  std::uint64_t name = 0;
  // A random number that identifies one try at the job. The number changes when the job must start again from
  // the beginning.
  std::uint64_t run = 0;
  DatabaseSet databases;
  LoadMode mode = LoadMode::kClose;
  // True if the job replays commands from its source. Keys must then not expire by themselves.
  bool has_commands = false;
  // True if the job loads function libraries. Clients must then not change libraries, and no slot or database
  // may migrate.
  bool has_functions = false;
  // A human-readable description, such as "import redis://old:6379".
  std::string title;
  // Opaque data of the process that runs the job. A later process uses this data to resume the job.
  std::string note;

  // Returns true if the two jobs cannot be open at the same time.
  bool conflicts_with(const LoadSpec& other) const;
  // Returns the slots and unsharded databases that must not migrate until the job has ended.
  SlotSet pinned() const;
  // Returns the id (FlushRecord::id) under which the keys that the job deletes are kept for undo-flush. If an
  // unfinished job is restarted, its new `run` keeps the upper 32 bits, and so the id stays the same. This is
  // needed because each try may have cleared only some shards.
  std::uint64_t flush_id() const { return run | kRunOwnBits; }
  // Returns a short form of the name, which users pass to --job.
  std::string id() const;
  // Returns the number of keys in the source, for `ringhold status`, or 0 if it is unknown. For a job without
  // commands, the number is the fourth u64 of `note`.
  std::uint64_t total_keys() const;
};

// Counts what a restore or import has done at one shard.
struct LoadCounts {
  std::uint64_t keys = 0;     // The number of keys that were written.
  std::uint64_t kept = 0;     // The number of keys that were skipped because they existed.
  std::uint64_t expired = 0;  // The number of keys that were skipped because they had expired.
  // The number of the source's commands that were replayed.
  std::uint64_t commands = 0;
};

// `ringhold import --finish` stores this request in the job, where the running importer finds and answers it.
struct FinishRequest {
  std::uint64_t number = 0;  // Identifies the request. It is 0 if there is no request.
  // True if the import must finish even if it cannot catch up with its source.
  bool is_forced = false;
  bool is_answered = false;
  std::string refusal;  // The importer's reason to refuse. It is empty if the importer is finishing.
};

struct LoadJob {
  LoadSpec spec;
  // Identifies the process that currently runs the job. Only that process may send data.
  std::uint64_t token = 0;
  LoadPhase phase = LoadPhase::kBegun;
  // True if expiry is suspended for the job's databases. See Store::set_held.
  bool is_held = false;
  // True if this shard has applied the job's last batch of data.
  bool is_complete = false;
  // The number of the batch that this shard expects next.
  std::uint64_t next_step = 0;
  // The position in the backup or the Redis source up to which this shard has applied the data.
  std::string position;
  // The reason why a batch of the job has failed, or empty. No batch is applied after a failure.
  std::string error;
  // When the job last changed at this shard.
  UnixMs changed_at = 0;
  LoadCounts counts;
  // The latest request of `ringhold import --finish`.
  FinishRequest finish;
  // The temporary keys of incomplete large values, each with the number of its items so far.
  std::map<NamedKey, std::uint64_t> open_values;
  // The keys that existed already. This field and the next serve only the final report to the user. They are
  // not stored, and they never affect the keys.
  ExistingKeys existing = {};
  // The number of bytes received so far for each incomplete large value. They are counted only when the job
  // merges into existing data.
  std::map<NamedKey, std::uint64_t> open_bytes = {};

  // Returns true if the job has neither finished nor been aborted.
  bool is_open() const { return phase != LoadPhase::kDone && phase != LoadPhase::kAborted; }
  // Returns true if the job currently keeps clients out of its databases.
  bool closes() const { return is_open() && spec.mode == LoadMode::kClose; }
  // Returns true if the job's databases contain only a part of their keys.
  bool is_half_loaded() const { return closes() && phase == LoadPhase::kLoading; }
};
// The jobs of a shard, in the order in which they began. Their names are unique.
using LoadJobs = std::vector<LoadJob>;

// Returns the slots and unsharded databases that a resize has yet to move.
SlotSet units_wanted_elsewhere(const Topology& topology);
// Returns null if there is no job with that name.
const LoadJob* find_job(const LoadJobs& jobs, std::uint64_t name);
// Returns the one job that tools of release 0.1.0 were shown, and whose token their BEGINs in old logs name. This is the
// oldest unfinished job, or else the last job. Returns null if there are no jobs.
const LoadJob* job_for_old_loaders(const LoadJobs& jobs);

void write_job(WireWriter& out, const LoadJob& job);
// Returns nullopt if the bytes are malformed.
std::optional<LoadJob> read_job(WireReader& in);
// These functions write and read all jobs of a shard, and whether a restore has left out users. read_jobs()
// returns false if the bytes are malformed.
void write_jobs(WireWriter& out, const LoadJobs& jobs, LeftOutUsers left_out);
bool read_jobs(WireReader& in, LoadJobs& jobs, LeftOutUsers& left_out);

// The last argument of LOAD BEGIN.
struct LoadBegin {
  LoadSpec spec;
  // The job's token (LoadJob::token), as LOAD STATUS has reported it to the sender. If the token has changed
  // since then, this BEGIN is outdated and fails.
  std::uint64_t expected_token = 0;
  // The version of the topology that the sender uses to assign keys to shards.
  TopologyVersion version;
};
std::string encode_load_begin(const LoadBegin& begin);
std::optional<LoadBegin> decode_load_begin(std::string_view bytes);

// The reply to LOAD STATUS.
struct LoadStatus {
  LoadJobs jobs;
  // Says whether a restore has left out the users of its backup.
  LeftOutUsers left_out_users = LeftOutUsers::kNone;
  // The number of keys in each database, indexed by database.
  std::array<std::uint64_t, kWholeDatabases + 1> keys{};
  // The memory of each database's keys, indexed by database.
  std::array<std::uint64_t, kWholeDatabases + 1> bytes{};
};
std::string encode_load_status(const LoadStatus& status);
std::optional<LoadStatus> decode_load_status(std::string_view bytes);

// The following constants are the codes at the start of the errors that LOAD returns.
//
// Another process has taken over the job, or the job never belonged to the sender.
inline constexpr std::string_view kLoadDisplaced = "DISPLACED";
// The batch has arrived out of order: an earlier batch is missing.
inline constexpr std::string_view kLoadOutOfOrder = "ORDER";
// BEGIN was refused because the topology is changing.
inline constexpr std::string_view kLoadMoving = "MOVING";
// A batch of the job has failed. See LoadJob::error.
inline constexpr std::string_view kLoadFailed = "FAILED";

}  // namespace ringhold
