#include "dataserver/load/shard_loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/scatter_traits.h"
#include "dataserver/load/export_jobs.h"
#include "dataserver/load/load_queries.h"
#include "dataserver/load/step_runner.h"

namespace ringhold {

namespace {

constexpr const char* kMalformedLoad = "ERR the arguments of LOAD are malformed";

constexpr const char* kTenantDropped = "a tenant that it loads was dropped: give the job up with --abort";

constexpr std::string_view kClosedByExport =
    "LOADING an export has closed the cluster: switch to the exported keys, or open it with `ringhold export "
    "--abort`";

std::string displaced() {
  return fmt::format("{} the job has ended, or another process has taken it over", kLoadDisplaced);
}

template <typename Matches>
LoadJob* first_job_that(LoadJobs& jobs, Matches matches) {
  const auto found = std::ranges::find_if(jobs, matches);
  return found != jobs.end() ? &*found : nullptr;
}

std::uint64_t token_of_job(const LoadJob* job) {
  return job != nullptr ? job->token : 0;
}

bool is_any_moving(const SlotSet& pinned, const ShardUnits& units) {
  if (units.topology == nullptr) return false;
  // Consider only this shard's slots and databases. The job may already have begun on another shard, whose
  // pending migrations then wait until the job has ended.
  return (((units_wanted_elsewhere(*units.topology) & units.served) | units.unsettled) & pinned).any();
}

}  // namespace

void ShardLoader::execute(const CommandRow& row, CommandContext& context, const ShardUnits& units) {
  if (row.is_read_only()) return answer_load_query(row, context, jobs_, left_out_users_, units.served);
  const std::string error = row.id == CommandId::kLoadBegin    ? begin(context, units)
                            : row.id == CommandId::kLoadEnd    ? end(context)
                            : row.id == CommandId::kLoadFinish ? ask_to_finish(context)
                                                               : step(context, units);
  store_.note_change();
  if (!error.empty()) return context.reply.error(error);
  context.reply.ok();
}

LoadJob* ShardLoader::job_replaced_by(const LoadSpec& spec) {
  return first_job_that(
      jobs_, [&](const LoadJob& job) { return !takes_several_jobs() || job.spec.name == spec.name; });
}

LoadJob* ShardLoader::job_with_run_id(std::string_view number) {
  return first_job_that(jobs_,
                        [run = parse_uint64(number)](const LoadJob& job) { return run == job.spec.run; });
}

LoadJob* ShardLoader::open_job_with_token(std::uint64_t token) {
  return first_job_that(jobs_, [token](const LoadJob& job) {
    return job.is_open() && (job.token == token || broken("old-run-accepted"));
  });
}

std::string ShardLoader::begin(const CommandContext& context, const ShardUnits& units) {
  const std::optional<std::uint64_t> token = parse_uint64(context.args[3]);
  const std::optional<LoadBegin> begin = decode_load_begin(context.args[4]);
  if (!token || !begin) return kMalformedLoad;
  LoadJob* job = job_replaced_by(begin->spec);
  const bool is_same_run = job != nullptr && job->spec.run == begin->spec.run;
  if (is_same_run && job->token == *token) return job->is_open() ? std::string() : displaced();
  // A BEGIN in an old log may name the token of the job that job_for_old_loaders() returns.
  const bool is_expected = begin->expected_token == token_of_job(job) ||
                           begin->expected_token == token_of_job(job_for_old_loaders(jobs_));
  if (!is_expected || (is_same_run && !job->is_open())) return displaced();
  for (const LoadJob& other : jobs_) {
    if (other.is_open() && other.spec.name != begin->spec.name &&
        (!takes_several_jobs() || other.spec.conflicts_with(begin->spec)))
      return fmt::format("ERR another job is open: {}", other.spec.title);
  }
  if (!is_same_run) {
    if (std::string why = begin_run(*begin, job, units); !why.empty()) return why;
    job = &jobs_.back();
  }
  job->token = *token;
  job->finish = {};
  job->changed_at = context.now;
  update_restrictions();
  return {};
}

std::string ShardLoader::begin_run(const LoadBegin& begin, LoadJob* earlier, const ShardUnits& units) {
  LoadJob job{.spec = begin.spec};
  // An unfinished job has kept its slots and databases from migrating, so they need no new check.
  const bool is_pinned = earlier != nullptr && earlier->is_open() && takes_several_jobs();
  SlotSet settled = is_pinned ? earlier->spec.pinned() : SlotSet();
  // If an earlier try at this job has loaded data, that data stays closed to clients, and an abort removes
  // it.
  if (earlier != nullptr && earlier->closes() && earlier->phase != LoadPhase::kBegun) {
    job.phase = LoadPhase::kLoading;
    job.spec.databases.add(earlier->spec.databases);
    settled = earlier->spec.pinned();
  }
  const TopologyVersion version = units.topology == nullptr ? TopologyVersion() : units.topology->version;
  if (version != begin.version || is_any_moving(job.spec.pinned() & ~settled, units))
    return fmt::format("{} slots are moving, or the topology has changed", kLoadMoving);
  if (earlier == nullptr && jobs_.size() >= limits::kLoadJobsMax) {
    earlier = first_job_that(jobs_, [](const LoadJob& other) { return !other.is_open(); });
    if (earlier == nullptr) return fmt::format("ERR at most {} jobs can be open", limits::kLoadJobsMax);
  }
  if (earlier != nullptr) {
    const DatabaseSet added(job.spec.databases.bits() & ~earlier->spec.databases.bits());
    if (job.phase == LoadPhase::kLoading && added.any() && witness() != nullptr)
      witness()->before_load(job.spec, added);
    drop_open_values(*earlier, store_);
    jobs_.erase(jobs_.begin() + (earlier - jobs_.data()));
  }
  // Forget finished jobs in the same databases, so that repeating their command line loads the data again.
  std::erase_if(jobs_, [&job](const LoadJob& other) {
    return !other.is_open() && other.spec.databases.meets(job.spec.databases);
  });
  jobs_.push_back(std::move(job));
  return {};
}

std::string ShardLoader::step(CommandContext& context, const ShardUnits& units) {
  // A batch may be split into several arguments, because --value-bytes-max limits each argument.
  const auto pieces = context.args.subspan(3);
  std::string joined;
  if (pieces.size() > 1) {
    for (const std::string_view piece : pieces) joined += piece;
  }
  StepReader step(pieces.size() > 1 ? joined : pieces.front());
  const StepHead& head = step.head();
  if (!step.ok()) return kMalformedLoad;
  LoadJob* job = open_job_with_token(head.token);
  if (job == nullptr) return displaced();
  if (job->error.empty()) {
    if (head.number < job->next_step && !broken("step-applied-twice")) return {};
    if (head.number > job->next_step && !broken("step-after-hole"))
      return fmt::format("{} step {} is missing", kLoadOutOfOrder, job->next_step);
    const Result<void> done = run_step(step, *job, left_out_users_, units.served, witness(), context);
    if (!done) job->error = done.error().message;
    job->next_step = head.number + 1;
    job->position = head.position;
    job->changed_at = context.now;
  }
  return job->error.empty() ? std::string() : fmt::format("{} {}", kLoadFailed, job->error);
}

std::string ShardLoader::end(const CommandContext& context) {
  const bool is_done = equals_ignore_case(context.args[4], "done");
  if (!is_done && !equals_ignore_case(context.args[4], "abort")) return kMalformedLoad;
  const LoadPhase last = is_done ? LoadPhase::kDone : LoadPhase::kAborted;
  LoadJob* job = job_with_run_id(context.args[3]);
  if (job == nullptr) return displaced();
  if (!job->is_open()) return job->phase == last ? std::string() : displaced();
  if (is_done && (!job->is_complete || !job->error.empty()))
    return fmt::format("{} the last step is missing", kLoadOutOfOrder);
  drop_open_values(*job, store_);
  if (!is_done && job->closes() && job->phase != LoadPhase::kBegun)
    job->spec.databases.for_each([this](Database database) { store_.flush(database); });
  if (is_done && job->closes()) mark_loaded(job->spec);
  job->phase = last;
  job->is_held = false;
  job->position.clear();
  job->changed_at = context.now;
  update_restrictions();
  if (broken("end-opens-all-jobs")) restricts_commands_ = false;
  return {};
}

void ShardLoader::mark_loaded(const LoadSpec& spec) {
  FlushMark mark{.kind = FlushMark::Kind::kLoaded, .id = spec.flush_id()};
  spec.databases.for_each([&](Database database) {
    if (store_.figures(database).keys > 0) mark.databases.add(database);
  });
  if (witness() != nullptr) witness()->on_mark(mark);
}

std::string ShardLoader::ask_to_finish(const CommandContext& context) {
  const std::optional<std::uint64_t> number = parse_uint64(context.args[4]);
  if (!number) return kMalformedLoad;
  LoadJob* job = job_with_run_id(context.args[3]);
  if (job == nullptr || !job->is_open()) return displaced();
  if (job->finish.number != *number)
    job->finish = {.number = *number, .is_forced = equals_ignore_case(context.args[5], "force")};
  return {};
}

std::string_view ShardLoader::refusal(const CommandRow& row, Database database) const {
  for (const LoadJob& job : jobs_) {
    if (!job.is_open()) continue;
    if (const std::string_view error = refusal_by_job(job, row, database); !error.empty()) return error;
  }
  return {};
}

std::string_view ShardLoader::refusal_by_job(const LoadJob& job, const CommandRow& row,
                                             Database database) const {
  // A replica keeps the replies to commands in its log, so an older log must replay with the older text.
  const std::string_view closed =
      is_export(job.spec) && store_.level() >= kLevelOfCompleteExports ? kClosedByExport : kLoadInProgress;
  if (changes_functions(row)) return job.spec.has_functions ? closed : std::string_view();
  const bool is_about_keys =
      row.routing != Routing::kScatter || (row.group != CommandGroup::kScripting && !row.has(kAdminFlag));
  if (!job.closes() || !is_about_keys) return {};
  if (row.id == CommandId::kFlushall) {
    const DatabaseSet loaded = job.spec.databases;
    const bool is_apart =
        database.is_for_tenants()
            ? !loaded.meets(store_.tenants().databases_of_flushall(database))
            : (loaded.any() || job.error == kTenantDropped) && !loaded.meets(DatabaseSet::shared());
    return is_apart ? std::string_view() : closed;
  }
  if (!job.spec.databases.has(database)) return {};
  if (job.phase != LoadPhase::kReadable) return closed;
  return row.is_read_only() || row.id == CommandId::kWatch ? std::string_view() : kImportFollows;
}

void ShardLoader::give_up(Database database) {
  for (LoadJob& job : jobs_) {
    if (!job.is_open() || !job.spec.databases.has(database)) continue;
    drop_open_values(job, store_);
    job.spec.databases.remove(database);
    job.error = kTenantDropped;
    update_restrictions();
  }
}

void ShardLoader::write(WireWriter& out) const {
  write_jobs(out, broken("job-not-in-snapshot") ? LoadJobs() : jobs_, left_out_users_);
}

bool ShardLoader::read(WireReader& in) {
  const bool is_valid = read_jobs(in, jobs_, left_out_users_);
  update_restrictions();
  return is_valid;
}

void ShardLoader::clear() {
  jobs_.clear();
  left_out_users_ = LeftOutUsers::kNone;
  update_restrictions();
}

void ShardLoader::update_restrictions() {
  restricts_commands_ = false;
  pinned_units_.reset();
  DatabaseSet closed;
  DatabaseSet held;
  for (const LoadJob& job : jobs_) {
    if (!job.is_open()) continue;
    restricts_commands_ = true;
    pinned_units_ |= job.spec.pinned();
    if (job.closes()) closed.add(job.spec.databases);
    if (job.closes() && job.is_held) held.add(job.spec.databases);
  }
  store_.set_loading(closed);
  store_.set_held(held);
}

}  // namespace ringhold
