// LoadJob: what a shard knows of a restore or import that is filling it, or has filled it. It is part
// of the shard's state, so it is in snapshots and in a cache's backups. README.md has the rules and the
// encoding.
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
#include "common/base/job_status.h"
#include "common/wire/codec.h"
#include "dataserver/load/existing_keys.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The values of these two are stored.
enum class LoadMode : std::uint8_t {
  kClose,      // the databases are closed, cleared and filled
  kKeep,       // clients go on; a key that exists stays
  kOverwrite,  // clients go on; a key that exists is replaced
};
enum class LoadPhase : std::uint8_t {
  kBegun,     // nothing has been changed yet
  kLoading,   // what the databases held is gone
  kReadable,  // an import follows its source: clients may read
  kDone,
  kAborted,
};

// What the loader says of its job. All shards get the same.
struct LoadSpec {
  static constexpr std::uint64_t kRunOwnBits = 0xffff'ffff;

  std::uint64_t name = 0;  // the same for each repetition of one command line
  std::uint64_t run = 0;   // random; a loader that has to begin from nothing draws another
  DatabaseSet databases;
  LoadMode mode = LoadMode::kClose;
  bool has_commands = false;   // so keys must not expire by themselves
  bool has_functions = false;  // so clients must not change these, and no unit may move
  std::string title;           // for people: "import redis://old:6379"
  std::string note;            // for the loader that goes on

  // Whether the two cannot be open at the same time.
  bool conflicts_with(const LoadSpec& other) const;
  // The units that must not move while it is open.
  SlotSet pinned() const;
  // The FlushRecord::id of what it deletes. A run in place of an open one has the same upper half, since each
  // of them may clear only some of the shards.
  std::uint64_t flush_id() const { return run | kRunOwnBits; }
  // A short form of the name, for --job.
  std::string id() const;
  // The keys of the source, for `ringhold status`; 0 if the note does not say. Unless the job has commands,
  // that is the fourth u64 of the note.
  std::uint64_t total_keys() const;
};

struct LoadCounts {
  std::uint64_t keys = 0;     // written
  std::uint64_t kept = 0;     // left out because they existed
  std::uint64_t expired = 0;  // left out because their time was over
  std::uint64_t commands = 0;
};

// `ringhold import --finish` talks to the importer through the job.
struct FinishRequest {
  std::uint64_t number = 0;  // 0: nobody is asking
  bool is_forced = false;
  bool is_answered = false;
  std::string refusal;  // the answer; empty: the importer is finishing
};

struct LoadJob {
  LoadSpec spec;
  std::uint64_t token = 0;  // of the process that may send steps
  LoadPhase phase = LoadPhase::kBegun;
  bool is_held = false;      // see Store::set_held
  bool is_complete = false;  // this shard has had its last step
  std::uint64_t next_step = 0;
  std::string position;  // in the source, behind the last step
  std::string error;     // why a step has failed; no further ones are applied
  UnixMs changed_at = 0;
  LoadCounts counts;
  FinishRequest finish;
  std::map<NamedKey, std::uint64_t> open_values;  // temporary keys, with their items so far
  // These two serve only the loader's report. They are not stored, and nothing that is applied depends on
  // them.
  ExistingKeys existing = {};
  std::map<NamedKey, std::uint64_t> open_bytes = {};  // of the open values of a merge

  bool is_open() const { return phase != LoadPhase::kDone && phase != LoadPhase::kAborted; }
  bool closes() const { return is_open() && spec.mode == LoadMode::kClose; }
  // Whether its databases have only a part of their keys.
  bool is_half_loaded() const { return closes() && phase == LoadPhase::kLoading; }
};
// The jobs of a shard, in the order in which they began. No two have the same name.
using LoadJobs = std::vector<LoadJob>;

// The units that a resize has yet to move.
SlotSet units_wanted_elsewhere(const Topology& topology);
// Null if there is none of that name.
const LoadJob* find_job(const LoadJobs& jobs, std::uint64_t name);
// The only job that loaders before kLevelOfSeveralJobs see: the oldest open one, or else the last. Null if
// there is none.
const LoadJob* foremost_job(const LoadJobs& jobs);

void write_job(WireWriter& out, const LoadJob& job);
// Nullopt if it is malformed.
std::optional<LoadJob> read_job(WireReader& in);
// All jobs of a shard, and the users that one has left out. False if they are malformed.
void write_jobs(WireWriter& out, const LoadJobs& jobs, LeftOutUsers left_out);
bool read_jobs(WireReader& in, LoadJobs& jobs, LeftOutUsers& left_out);

// The last argument of LOAD BEGIN.
struct LoadBegin {
  LoadSpec spec;
  std::uint64_t expected_token = 0;  // as LOAD STATUS has shown it: a BEGIN that comes late must fail
  TopologyVersion version;           // by which the loader sorts keys
};
std::string encode_load_begin(const LoadBegin& begin);
std::optional<LoadBegin> decode_load_begin(std::string_view bytes);

// The reply to LOAD STATUS.
struct LoadStatus {
  LoadJobs jobs;
  bool takes_several_jobs = false;  // the shard's log has kLevelOfSeveralJobs
  LeftOutUsers left_out_users = LeftOutUsers::kNone;
  std::array<std::uint64_t, kWholeDatabases + 1> keys{};  // by database
  std::array<std::uint64_t, kWholeDatabases + 1> bytes{};
};
std::string encode_load_status(const LoadStatus& status);
std::optional<LoadStatus> decode_load_status(std::string_view bytes);

// The first words of the errors of LOAD that a loader reacts to.
inline constexpr std::string_view kLoadDisplaced = "DISPLACED";  // the job is not, or no longer, the sender's
inline constexpr std::string_view kLoadOutOfOrder = "ORDER";     // an earlier step is missing
inline constexpr std::string_view kLoadMoving = "MOVING";        // BEGIN: the topology is changing
inline constexpr std::string_view kLoadFailed = "FAILED";        // LoadJob::error

}  // namespace ringhold
