// LoadJob: what a shard knows of the restore or import that is filling it, or that filled it last. It is part
// of the shard's state, so it is in snapshots and in a cache's backups. README.md has the rules and the
// encoding.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/base/database.h"
#include "common/wire/codec.h"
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
  std::uint64_t name = 0;  // the same for each repetition of one command line
  std::uint64_t run = 0;   // random; a loader that has to begin from nothing draws another
  DatabaseSet databases;
  LoadMode mode = LoadMode::kClose;
  bool has_commands = false;   // so keys must not expire by themselves
  bool has_functions = false;  // so clients must not change these, and no unit may move
  std::string title;           // for people: "import redis://old:6379"
  std::string note;            // for the loader that goes on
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
  bool is_held = false;      // see Store::set_loading
  bool is_complete = false;  // this shard has had its last step
  std::uint64_t next_step = 0;
  std::string position;  // in the source, behind the last step
  std::string error;     // why a step has failed; no further ones are applied
  UnixMs changed_at = 0;
  LoadCounts counts;
  FinishRequest finish;
  std::map<NamedKey, std::uint64_t> open_values;  // temporary keys, with their items so far

  bool is_open() const { return phase != LoadPhase::kDone && phase != LoadPhase::kAborted; }
  bool closes() const { return is_open() && spec.mode == LoadMode::kClose; }
};

void write_job(WireWriter& out, const LoadJob& job);
// Nullopt if it is malformed.
std::optional<LoadJob> read_job(WireReader& in);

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
  std::optional<LoadJob> job;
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
// LoadJob::error after an eviction or a flush in a merge. Loading again helps.
inline constexpr std::string_view kLoadValueLost = "a large value was removed while its parts were arriving";

}  // namespace ringhold
