#include "dataserver/dispatch/admission.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/raft_io/disk_room.h"
#include "common/base/limits.h"
#include "common/command/envelopes.h"
#include "common/command/scatter_traits.h"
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

bool is_lone_flush(const Call& call) {
  const CommandRow* row = without_atomic(*call.row, call.args).row;
  return row != nullptr && is_flush(*row);
}

// The payload of RESTORE is a little larger than its value, which the handler checks.
bool has_too_large_value(const Call& call) {
  const auto is_too_large = [](std::string_view arg) { return arg.size() > limits::durable_value_bytes_max; };
  bool is_found = false;
  for_each_command(*call.row, call.args, [&](const CommandRow& row, Envelope::Args args) {
    if (row.id == CommandId::kRestore || row.has(kInternal)) return;
    is_found = is_found || std::ranges::any_of(args, is_too_large);
  });
  return is_found;
}

std::string too_large_command_error(std::size_t bytes_max) {
  return fmt::format("ERR a command to a shard with --data-dir is limited to {} MB",
                     bytes_max / limits::kMiB);
}

// The extra megabyte is for keys and options.
std::string why_too_large(const Call& call, ReleaseLevel level) {
  const std::size_t bytes = call.encoded.size();
  if (call.row->id == CommandId::kLoadStep) {
    const std::size_t bytes_max = durable_step_bytes_max(level);
    return bytes > bytes_max + limits::kMiB ? too_large_command_error(bytes_max) : std::string();
  }
  if (bytes > limits::durable_value_bytes_max && has_too_large_value(call))
    return fmt::format("ERR a value on a shard with --data-dir is limited to {} MB",
                       limits::durable_value_bytes_max / limits::kMiB);
  if (bytes > limits::durable_command_bytes_max())
    return too_large_command_error(limits::durable_command_bytes_max());
  if (level < kLevelOfLargeCommands && bytes > limits::ordinary_command_bytes_max + limits::kMiB)
    return too_large_command_error(limits::ordinary_command_bytes_max) +
           " until all its replicas are upgraded";
  return {};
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
  if (facts.disk != raft::DiskRoom::kEnough && !is_lone_flush(call)) {
    if (const std::string_view why = why_disk_refuses(facts.disk, may_add_to_disk(call)); !why.empty())
      return std::string(why);
  }
  if (std::string why = why_too_large(call, facts.level); !why.empty()) return why;
  return facts.has_room ? std::string() : std::string(no_room_error(row));
}

}  // namespace ringhold
