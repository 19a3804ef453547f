// admit(): decides what becomes of a command that this server may answer: it leads, or may read as a
// follower, and it serves the keys. The same rules apply to direct clients and to those of proxies.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/raft/types.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/command/lookup_error.h"
#include "common/resp/error_kinds.h"
#include "dataserver/shard/call.h"

namespace ringhold {

inline constexpr std::string_view kNoStamps =
    "ERR this shard is not durable, so it cannot deduplicate commands: send the command without a stamp";

inline constexpr std::string_view kTooManyWords =
    "ERR not all replicas of this shard accept so many words yet: upgrade the others first";

inline constexpr std::string_view kNoDirectory =
    "MISCONF the data directory of this shard's only replica was deleted, so it takes no writes; see its log";
inline constexpr std::string_view kNoVoters =
    "CLUSTERDOWN this shard is new, and takes writes once a majority of its replicas has joined it";
inline constexpr std::string_view kShuttingDown =
    "CLUSTERDOWN this cache is shutting down; the command was not executed";
inline constexpr std::string_view kOtherTenant =
    "NOPERM this server does not know the tenant of this connection";

enum class Action : std::uint8_t {
  kRun,        // execute it now
  kRunScript,  // execute it now, in slices; the reply may come later
  kLog,        // submit it to the log
  kWait,       // hold it until an element, a message or a replica's acknowledgement arrives
  kArchive,    // answer it from the shard's snapshots and log
  kRefuse,
};

struct Verdict {
  Action action = Action::kRun;
  std::string error;  // for kRefuse
};

// The shard's state, as far as it concerns one command.
struct AdmissionFacts {
  bool is_busy = false;       // a script has been running for too long, and the command cannot pass it
  bool deduplicates = false;  // see LocalShard
  bool needs_log = false;     // likewise; the facts below matter only if this is true
  ReleaseLevel level = kOwnLevel;
  bool has_room = true;  // in memory; or it needs none, because it was executed before
  bool has_directory = true;
  bool has_voters = true;
  raft::DiskRoom disk = raft::DiskRoom::kEnough;
};

// Whether a replica of that level could not decode the command from the log.
inline bool has_too_many_words(const Call& call, ReleaseLevel level) {
  constexpr std::size_t kWordsOfWakeup = 2;  // in front of a command that has waited
  return level < kLevelOfBounds &&
         call.args.size() + (call.row->has(kBlocking) ? kWordsOfWakeup : 0) > limits::kArgumentsMax;
}

// The error for an entry that the disks have no room for; empty if they have.
inline std::string_view why_disk_refuses(raft::DiskRoom room, bool may_add_data) {
  if (room == raft::DiskRoom::kNone) return kDiskReserveIsUsedUp;
  return room == raft::DiskRoom::kReserve && may_add_data ? kDiskIsFull : std::string_view();
}

// The error for a command that the log cannot take; empty if it can.
std::string why_not_logged(const Call& call, const AdmissionFacts& facts);

// A pure function. Precondition: `call.encoded` is set if the command needs the log.
[[gnu::always_inline]] inline Verdict admit(const Call& call, const AdmissionFacts& facts) {
  const CommandRow& row = *call.row;
  if (facts.is_busy) return {Action::kRefuse, std::string(is_transaction(row) ? kTransactionBusy : kBusy)};
  // Every shard deduplicates blocking commands, and the numbered parts of a flush.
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
