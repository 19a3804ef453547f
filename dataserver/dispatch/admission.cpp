#include "dataserver/dispatch/admission.h"

#include <fmt/format.h>

#include "cluster/raft_io/disk_room.h"
#include "common/base/limits.h"
#include "common/command/envelopes.h"
#include "dataserver/commands/memory_bound.h"

#include "dataserver/load/load_step.h"

namespace ringhold {

namespace {

// The writes of a script are not known in advance, so any script that may write is assumed to add data.
bool may_add_to_disk(const Call& call) {
  bool adds = call.encoded.size() > limits::kDiskStepBytes;
  for_each_command(*call.row, call.args, [&adds](const CommandRow& row, Envelope::Args args) {
    adds = adds || (is_script(row) ? !row.is_read_only() : effects_of(row, args).growth.adds);
  });
  return adds;
}

}  // namespace

std::string why_not_logged(const Call& call, const AdmissionFacts& facts) {
  const CommandRow& row = *call.row;
  if (needs_level_above(facts.level, row, call.args)) {
    const std::string what =
        row.level > facts.level ? fmt::format("'{}'", row.name) : "these commands or options";
    return fmt::format("ERR not all replicas of this shard know {} yet: upgrade the others first", what);
  }
  if (!facts.has_directory && !row.is_read_only()) return std::string(kNoDirectory);
  if (!facts.has_voters && !row.is_read_only()) return std::string(kNoVoters);
  // A flush is always accepted, because it is the last way to free disk space and needs only one sector.
  if (facts.disk != raft::DiskRoom::kEnough && row.id != CommandId::kFlushall &&
      row.id != CommandId::kFlushdb) {
    if (const std::string_view why = why_disk_refuses(facts.disk, may_add_to_disk(call)); !why.empty())
      return std::string(why);
  }
  // The extra megabyte is for the key and the options of the largest value.
  const std::size_t bytes_max =
      row.id == CommandId::kLoadStep ? durable_step_bytes_max() : limits::replica_command_bytes_max;
  if (call.encoded.size() > bytes_max + limits::kMiB)
    return fmt::format("ERR a command to a shard with --data-dir is limited to {} MB",
                       bytes_max / limits::kMiB);
  return facts.has_room ? std::string() : std::string(no_room_error(row));
}

}  // namespace ringhold
