#include "dataserver/dispatch/admission.h"

#include <fmt/core.h>

#include "common/command/lookup_error.h"
#include "dataserver/commands/memory_bound.h"

namespace ringhold {

namespace {

[[gnu::cold]] Verdict refusal(std::string_view error) {
  return {Action::kRefuse, std::string(error)};
}

[[gnu::cold]] Verdict refuse_as_too_new(const CommandRow& row, ReleaseLevel level) {
  const std::string what = runs_scripts(row)   ? "scripts"
                           : row.level > level ? fmt::format("'{}'", row.name)
                                               : "numbered databases";
  return refusal(
      fmt::format("ERR not all replicas of this shard know {} yet: upgrade the others first", what));
}

[[gnu::cold]] Verdict refuse_as_too_large() {
  return refusal(fmt::format("ERR a command to a shard with --data-dir is limited to {} MB",
                             limits::kReplicaCommandBytesMax / limits::kMiB));
}

}  // namespace

Verdict admit(const Call& call, const AdmissionFacts& facts) {
  const CommandRow& row = *call.row;
  if (facts.is_busy) return refusal(is_transaction(row) ? kTransactionBusy : kBusy);
  // Every shard deduplicates the numbered parts of a flush.
  if (call.stamp->session != 0 && !facts.deduplicates && !row.is_read_only() &&
      call.stamp->sharing != StampSharing::kNumbered)
    return refusal(kNoStamps);
  if (facts.needs_log) {
    if (level_of(call) > facts.level) return refuse_as_too_new(row, facts.level);
    if (has_too_many_words(call, facts.level)) return refusal(kTooManyWords);
    // The extra megabyte is for the key and the options of the largest value.
    if (call.encoded.size() > limits::kReplicaCommandBytesMax + limits::kMiB) return refuse_as_too_large();
    if (!facts.has_room) return refusal(no_room_error(row));
  }
  if (row.has(kBlocking)) return {Action::kWait, {}};
  if (facts.needs_log) return {Action::kLog, {}};
  return {runs_scripts(row) ? Action::kRunScript : Action::kRun, {}};
}

}  // namespace ringhold
