// admit() decides what happens to a command. The caller has already checked that this server serves the keys,
// and that it is the leader or may read as a follower. The same rules apply to direct clients and to the
// clients of proxies.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/raft/types.h"
#include "common/base/release_level.h"
#include "common/command/lookup_error.h"
#include "common/resp/error_kinds.h"
#include "dataserver/shard/call.h"

namespace ringhold {

inline constexpr std::string_view kNoStamps =
    "ERR this shard is not durable, so it cannot deduplicate commands: send the command without a stamp";

inline constexpr std::string_view kNoDirectory =
    "MISCONF the data directory of this shard's only replica was deleted, so it takes no writes; see its log";
inline constexpr std::string_view kNoVoters =
    "CLUSTERDOWN this shard is new, and takes writes once a majority of its replicas has joined it";
inline constexpr std::string_view kShuttingDown =
    "CLUSTERDOWN this cache is shutting down; the command was not executed";
inline constexpr std::string_view kOtherTenant =
    "NOPERM this server does not know the tenant of this connection";

enum class Action : std::uint8_t {
  kRun,        // Execute the command now.
  kRunScript,  // Execute the command now, in time slices. The reply may come later.
  kLog,        // Submit the command to the log.
  kWait,       // Hold the command until an element, a message or a replica's acknowledgement arrives.
  kArchive,    // Answer the command from the shard's snapshots and log.
  kRefuse,
};

// The decision of admit() about one command.
struct Verdict {
  Action action = Action::kRun;
  std::string error;  // Set only for Action::kRefuse.
};

// The parts of the shard's state that admit() needs to decide about one command.
struct AdmissionFacts {
  // True if a script has been running for too long, and the command would have to wait for the script.
  bool is_busy = false;
  // True if the shard recognises retries by their stamps. See LocalShard::deduplicates.
  bool deduplicates = false;
  // True if the command has to go through the log. The fields below matter only if this field is true.
  bool needs_log = false;
  // The release level of the shard's log.
  ReleaseLevel level = kOwnLevel;
  // True if there is enough memory, or if the command needs none because it was executed before.
  bool has_room = true;
  // False if the server's data directory was deleted while the server was running.
  bool has_directory = true;
  // False if the shard is new, and too few of its replicas can vote yet.
  bool has_voters = true;
  // How much free disk space a majority of the replicas has.
  raft::DiskRoom disk = raft::DiskRoom::kEnough;
};

// Returns the error for a log entry that does not fit on the disks, or an empty string if the entry fits.
inline std::string_view why_disk_refuses(raft::DiskRoom room, bool may_add_data) {
  if (room == raft::DiskRoom::kNone) return kDiskReserveIsUsedUp;
  return room == raft::DiskRoom::kReserve && may_add_data ? kDiskIsFull : std::string_view();
}

// Returns why the log cannot accept the command, or an empty string if the log can accept it.
std::string why_not_logged(const Call& call, const AdmissionFacts& facts);

// Returns what to do with the command. Has no side effects. Precondition: `call.encoded` is set if the
// command needs the log.
[[gnu::always_inline]] inline Verdict admit(const Call& call, const AdmissionFacts& facts) {
  const CommandRow& row = *call.row;
  if (facts.is_busy) return {Action::kRefuse, std::string(is_transaction(row) ? kTransactionBusy : kBusy)};
  // Even a cache deduplicates blocking commands, and the requests into which a FLUSHDB or FLUSHALL was split.
  if (call.stamp->session != 0 && !facts.deduplicates && !row.is_read_only() && !row.has(kBlocking) &&
      call.stamp->sharing != StampSharing::kNumbered)
    return {Action::kRefuse, std::string(kNoStamps)};
  if (facts.needs_log) {
    if (std::string why = why_not_logged(call, facts); !why.empty()) return {Action::kRefuse, std::move(why)};
  }
  if (row.has(kBlocking)) return {Action::kWait, {}};
  if (facts.needs_log) return {Action::kLog, {}};
  if (is_archive_request(row)) return {Action::kArchive, {}};
  return {runs_scripts(row) ? Action::kRunScript : Action::kRun, {}};
}

}  // namespace ringhold
