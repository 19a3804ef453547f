#include "dataserver/load/shard_loader.h"

#include <fmt/core.h>

#include <utility>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/scatter_traits.h"
#include "dataserver/load/load_queries.h"
#include "dataserver/load/step_runner.h"

namespace ringhold {

namespace {

constexpr const char* kMalformedLoad = "ERR the arguments of LOAD are malformed";

constexpr const char* kTenantDropped = "a tenant that it loads was dropped: give the job up with --abort";

std::string displaced() {
  return fmt::format("{} the job has ended, or another process has taken it over", kLoadDisplaced);
}

// A shard that gets its first unit takes over the functions of that moment, and would miss later ones.
SlotSet units_to_pin(const LoadSpec& spec) {
  return spec.has_functions ? ~SlotSet() : units_of(spec.databases);
}

bool is_any_moving(const SlotSet& pinned, const ShardUnits& units) {
  const Topology* topology = units.topology;
  if (topology == nullptr) return false;
  const SlotSet wanted_elsewhere = units_where(topology->units(), [topology](std::uint32_t unit) {
    return topology->wanted_of_unit(unit) != topology->owner_of_unit(unit);
  });
  // The units of other shards may be pinned there, and then never move.
  return (((wanted_elsewhere & units.served) | units.unsettled) & pinned).any();
}

}  // namespace

void ShardLoader::execute(const CommandRow& row, CommandContext& context, const ShardUnits& units) {
  if (row.is_read_only()) return answer_load_query(row, context, job_, units.served);
  const std::string error = row.id == CommandId::kLoadBegin    ? begin(context, units)
                            : row.id == CommandId::kLoadEnd    ? end(context)
                            : row.id == CommandId::kLoadFinish ? ask_to_finish(context)
                                                               : step(context, units);
  store_.note_change();
  if (!error.empty()) return context.reply.error(error);
  context.reply.ok();
}

std::string ShardLoader::begin(const CommandContext& context, const ShardUnits& units) {
  const std::optional<std::uint64_t> token = parse_uint64(context.args[3]);
  const std::optional<LoadBegin> begin = decode_load_begin(context.args[4]);
  if (!token || !begin) return kMalformedLoad;
  const bool is_same_run = job_ && job_->spec.run == begin->spec.run;
  if (is_same_run && job_->token == *token) return job_->is_open() ? std::string() : displaced();
  if ((job_ ? job_->token : 0) != begin->expected_token || (is_same_run && !job_->is_open()))
    return displaced();
  if (job_ && job_->is_open() && job_->spec.name != begin->spec.name)
    return fmt::format("ERR another job is open: {}", job_->spec.title);
  if (!is_same_run) {
    if (std::string why = begin_run(*begin, units); !why.empty()) return why;
  }
  job_->token = *token;
  job_->finish = {};
  job_->changed_at = context.now;
  update_restrictions();
  return {};
}

std::string ShardLoader::begin_run(const LoadBegin& begin, const ShardUnits& units) {
  LoadJob job{.spec = begin.spec};
  // What an earlier run has loaded stays closed, and an abort removes it.
  if (job_ && job_->closes() && job_->phase != LoadPhase::kBegun) {
    job.phase = LoadPhase::kLoading;
    job.spec.databases.add(job_->spec.databases);
  }
  const TopologyVersion version = units.topology == nullptr ? TopologyVersion() : units.topology->version;
  // Units that an open job has pinned cannot have begun to move.
  const SlotSet unpinned = units_to_pin(job.spec) & ~(job.phase == LoadPhase::kBegun ? SlotSet() : pinned_);
  if (version != begin.version || is_any_moving(unpinned, units))
    return fmt::format("{} slots are moving, or the topology has changed", kLoadMoving);
  if (job_) drop_open_values(*job_, store_);
  job_ = std::move(job);
  return {};
}

std::string ShardLoader::step(CommandContext& context, const ShardUnits& units) {
  // A step may be larger than --value-bytes-max, which bounds each argument.
  const auto pieces = context.args.subspan(3);
  std::string joined;
  if (pieces.size() > 1) {
    for (const std::string_view piece : pieces) joined += piece;
  }
  StepReader step(pieces.size() > 1 ? joined : pieces.front());
  const StepHead& head = step.head();
  if (!step.ok()) return kMalformedLoad;
  if (!job_ || !job_->is_open() || (head.token != job_->token && !broken(Bug::kOldRunAccepted)))
    return displaced();
  if (job_->error.empty()) {
    if (head.number < job_->next_step && !broken(Bug::kStepAppliedTwice)) return {};
    if (head.number > job_->next_step && !broken(Bug::kStepAfterHole))
      return fmt::format("{} step {} is missing", kLoadOutOfOrder, job_->next_step);
    const Result<void> done = run_step(step, *job_, units.served, context);
    if (!done) job_->error = done.error().message;
    job_->next_step = head.number + 1;
    job_->position = head.position;
    job_->changed_at = context.now;
  }
  return job_->error.empty() ? std::string() : fmt::format("{} {}", kLoadFailed, job_->error);
}

bool ShardLoader::is_run(std::string_view number) const {
  return job_ && parse_uint64(number) == job_->spec.run;
}

std::string ShardLoader::end(const CommandContext& context) {
  const bool is_done = equals_ignore_case(context.args[4], "done");
  if (!is_done && !equals_ignore_case(context.args[4], "abort")) return kMalformedLoad;
  const LoadPhase last = is_done ? LoadPhase::kDone : LoadPhase::kAborted;
  if (!is_run(context.args[3])) return displaced();
  if (!job_->is_open()) return job_->phase == last ? std::string() : displaced();
  if (is_done && (!job_->is_complete || !job_->error.empty()))
    return fmt::format("{} the last step is missing", kLoadOutOfOrder);
  drop_open_values(*job_, store_);
  if (!is_done && job_->closes() && job_->phase != LoadPhase::kBegun)
    job_->spec.databases.for_each([this](Database database) { store_.flush(database); });
  job_->phase = last;
  job_->is_held = false;
  job_->position.clear();
  job_->changed_at = context.now;
  update_restrictions();
  return {};
}

std::string ShardLoader::ask_to_finish(const CommandContext& context) {
  const std::optional<std::uint64_t> number = parse_uint64(context.args[4]);
  if (!number) return kMalformedLoad;
  if (!is_run(context.args[3]) || !job_->is_open()) return displaced();
  if (job_->finish.number != *number)
    job_->finish = {.number = *number, .is_forced = equals_ignore_case(context.args[5], "force")};
  return {};
}

std::string_view ShardLoader::refusal(const CommandRow& row, Database database) const {
  if (changes_functions(row)) return job_->spec.has_functions ? kLoadInProgress : std::string_view();
  const bool is_about_keys =
      row.routing != Routing::kScatter || (row.group != CommandGroup::kScripting && !row.has(kAdminFlag));
  if (!job_->closes() || !is_about_keys) return {};
  if (row.id == CommandId::kFlushall) {
    const DatabaseSet loaded = job_->spec.databases;
    const bool is_apart = database.is_for_tenants() ? !loaded.meets(store_.tenants().flushed_with(database))
                                                    : (loaded.any() || job_->error == kTenantDropped) &&
                                                          !loaded.meets(DatabaseSet::shared());
    return is_apart ? std::string_view() : kLoadInProgress;
  }
  if (!job_->spec.databases.has(database)) return {};
  if (job_->phase != LoadPhase::kReadable) return kLoadInProgress;
  return row.is_read_only() || row.id == CommandId::kWatch ? std::string_view() : kImportFollows;
}

void ShardLoader::give_up(Database database) {
  if (!restricts_ || !job_->spec.databases.has(database)) return;
  drop_open_values(*job_, store_);
  job_->spec.databases.remove(database);
  job_->error = kTenantDropped;
  update_restrictions();
}

void ShardLoader::set_job(std::optional<LoadJob> job) {
  job_ = std::move(job);
  update_restrictions();
}

void ShardLoader::update_restrictions() {
  restricts_ = job_ && job_->is_open();
  pinned_ = restricts_ ? units_to_pin(job_->spec) : SlotSet();
  store_.set_loading(restricts_ && job_->closes() ? job_->spec.databases : DatabaseSet(),
                     restricts_ && job_->is_held);
}

}  // namespace ringhold
