#include "dataserver/dispatch/admission.h"

#include <fmt/format.h>

#include "dataserver/commands/memory_bound.h"

#include "dataserver/load/load_step.h"

namespace ringhold {

std::string why_not_logged(const Call& call, const AdmissionFacts& facts) {
  const CommandRow& row = *call.row;
  if (needs_level_above(facts.level, call)) {
    const std::string what = runs_scripts(row)         ? "scripts"
                             : row.level > facts.level ? fmt::format("'{}'", row.name)
                             : call.database.is_whole() && facts.level < kLevelOfDatabases
                                 ? "numbered databases"
                                 : "these commands or options";
    return fmt::format("ERR not all replicas of this shard know {} yet: upgrade the others first", what);
  }
  if (!facts.has_directory && !row.is_read_only()) return std::string(kNoDirectory);
  if (!facts.has_voters && !row.is_read_only()) return std::string(kNoVoters);
  if (has_too_many_words(call, facts.level)) return std::string(kTooManyWords);
  // The extra megabyte is for the key and the options of the largest value.
  const std::size_t bytes_max =
      row.id == CommandId::kLoadStep ? durable_step_bytes_max() : limits::kReplicaCommandBytesMax;
  if (call.encoded.size() > bytes_max + limits::kMiB)
    return fmt::format("ERR a command to a shard with --data-dir is limited to {} MB",
                       bytes_max / limits::kMiB);
  return facts.has_room ? std::string() : std::string(no_room_error(row));
}

}  // namespace ringhold
