#include "transfer/redis/follow.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "transfer/base/times.h"
#include "transfer/load/load_history.h"
#include "transfer/load/memory_check.h"
#include "transfer/load/plan_text.h"
#include "transfer/redis/copies.h"
#include "transfer/redis/cut_over.h"
#include "transfer/redis/follow_monitor.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/source_state.h"

namespace ringhold::transfer {

namespace {

Report stopped_report() {
  Report report;
  report.lines.emplace_back(
      "stopped following; the job stays open: repeat the command to go on, or say --abort");
  report.fields.flag("finished", false);
  return report;
}

Report cut_over_report(const LoadCounts& counts) {
  Report report;
  report.lines.push_back(fmt::format("finished after {} and {}: the cluster takes writes",
                                     counted(counts.keys, "key"), counted(counts.commands, "command")));
  report.fields.flag("finished", true)
      .flag("loaded", true)
      .number("keys", counts.keys)
      .number("commands", counts.commands);
  return report;
}

// Returns a report if this import was already finished. Clients have written to the cluster since, and a
// service manager that restarts the command must not undo their writes.
std::optional<Report> report_if_finished(Cluster& cluster, const Target& target, const LoadRequest& request) {
  const DatabaseSet filled = target.filled(request.selection.targets(false));
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      const bool is_same = job.spec.name == request.name();
      // A finished import of the same source into other databases is no obstacle.
      if (job.phase != LoadPhase::kDone || !job.spec.has_commands || !request.has_source_of(job.spec.title) ||
          (!is_same && !filled.meets(job.spec.databases)))
        continue;
      Report report;
      (is_same ? report.lines.emplace_back() : report.failure) = fmt::format(
          "nothing was loaded now: this import was finished at {}. To overwrite what the cluster has since, "
          "{}",
          format_time(job.changed_at),
          request.selection.has_match() ? "delete the keys of its databases, and say --again"
                                        : "say --again and --replace");
      report.fields.flag("finished", true).flag("loaded", false).time("completed", job.changed_at);
      return report;
    }
  }
  if (request.existing != Existing::kReplace) return std::nullopt;
  const std::optional<UnixMs> time = last_completion(target, LoadIdentity::of(cluster, request), filled);
  if (!time) return std::nullopt;
  Report report;
  report.failure = fmt::format(
      "nothing was loaded now: an import from this source was finished at {}. To overwrite what the cluster "
      "has since, say --again",
      format_time(*time));
  report.fields.flag("finished", true).flag("loaded", false).time("completed", *time);
  return report;
}

std::set<std::uint64_t> ended_imports(const Target& target, DatabaseSet databases) {
  std::set<std::uint64_t> runs;
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.spec.has_commands && !job.is_open() && job.spec.databases.meets(databases))
        runs.insert(job.spec.run);
    }
  }
  return runs;
}

// Returns true if another import into these databases has ended between the two states. That may happen
// during the minutes that a full copy takes, and clients start to write as soon as an import is finished.
bool has_import_ended_since(const Target& before, const Target& now, DatabaseSet databases) {
  return !std::ranges::includes(ended_imports(before, databases), ended_imports(now, databases));
}

LoadRun::Options options_to_follow(const LoadRequest& request, const RedisSource& source) {
  return {.spec = {.name = request.name(),
                   .databases = source.targets(request.selection),
                   .has_commands = true,
                   .has_functions = !request.selection.is_partial(),
                   .title = request.command(),
                   .note = encode_source_note(source.shape())},
          .existing = request.existing,
          .timeout = limits::kFollowShardTimeout,
          .tenants = request.selection.written_tenants(),
          .forgets = request.forgets};
}

// Makes the plan for `import --follow`. A database that has keys only in the cluster is assumed to belong to
// another application, unless --database selects it. The cluster's function libraries are replaced by the
// source's, and again at each FUNCTION FLUSH and each new full copy.
Result<LoadPlan> plan_following(Cluster& cluster, const Target& target, const LoadRequest& request,
                                const RedisSource& source, const Contents& contents, Report& report) {
  if (const Result<void> known = check_all_left_out_are_known(contents); !known) return known.error();
  const Selection& selection = request.selection;
  SourceScope scope{.spare = source.targets(selection), .has_all_functions = !selection.is_partial()};
  if (selection.chooses_databases()) scope.needed = scope.spare;
  // A source that is still empty will most likely use its database 0.
  if (const std::optional<Database> first = selection.target_of(0);
      first && scope.spare.has(*first) && !contents.databases.any())
    scope.needed.add(*first);
  for (const TargetShard& shard : target.shards) scope.needed.add(shard.cleared_by_job());
  Result<LoadPlan> plan = make_plan(cluster, target, request, scope, contents);
  if (!plan || target.open_job() != nullptr) return plan;
  const Result<void> allowed = check_plan(*plan, /*follows=*/true, report);
  if (!allowed) return allowed.error();
  return plan;
}

// One attempt at following the source. It lasts until the job ends, or until a cache restarts and loses
// imported keys.
class FollowAttempt {
 public:
  FollowAttempt(Cluster& cluster, Progress& progress, const LoadRequest& request,
                const RedisSourceOptions& options, SpoolSpace& space, DatabaseSet& announced)
      : cluster_(cluster),
        tasks_(cluster.tasks()),
        progress_(progress),
        request_(request),
        options_(options),
        space_(space),
        announced_databases_(announced),
        source_(tasks_, options),
        following_{cluster, progress, request.selection, source_, links_} {}

  // `is_first` is true until this process has begun or resumed the job. An unreachable source is then treated
  // as a wrong address, unless there is a job to resume.
  Result<Report> run(const Target& target, bool is_first) {
    const LoadJob* job = LoadRun::resumable(target, request_.name());
    const std::optional<SourceShape> known = known_shape(target);
    Result<void> found = source_.discover(known ? known->nodes : std::vector<Address>());
    if (!found && known && job != nullptr && !(is_first && source_.is_locked_out())) {
      source_.assume(*known);
      found = {};
    }
    if (!found) {
      is_failure_temporary_ = !is_first;
      return found.error();
    }
    watcher_ = tasks_.spawn([this] {
      for (;; tasks_.sleep(limits::kFollowHeartbeat)) source_.look_for_failover();
    });
    const bool goes_on = job != nullptr && known && known->has_slots_of(source_.shape().masters);
    Result<void> begun = goes_on ? resume(target) : begin(target, is_first);
    if (begun) {
      Result<Report> report = follow();
      report_stale_keys();
      return report;
    }
    if (run_ == nullptr && !is_failure_temporary_) {
      report_.failure = begun.error().message;
      return std::move(report_);
    }
    return run_ == nullptr ? begun.error() : with_advice(begun.error());
  }

  bool has_lost_steps() const {
    return (run_ != nullptr && run_->has_lost_steps()) || (applier_ && applier_->has_lost_steps());
  }
  // True if the error may be caused by a temporary outage.
  bool is_failure_temporary() const { return is_failure_temporary_; }
  std::uint64_t run_number() const { return run_ == nullptr ? 0 : run_->spec().run; }

 private:
  static std::optional<SourceShape> known_shape(const Target& target) {
    const LoadJob* job = target.open_job();
    std::optional<SourceShape> shape =
        job == nullptr ? std::nullopt : decode_source_note(without_history(job->spec.note));
    if (!shape) return std::nullopt;
    const ShardPosition position = decode_position(job->position, shape->masters.size());
    for (std::size_t master = 0; master < position.size(); ++master) {
      const Address& address = position[master].address;
      if (address.port != 0) shape->masters[master].address = address;
      if (address.port != 0 && shape->is_cluster) shape->nodes.insert(shape->nodes.begin(), address);
    }
    return shape;
  }

  static Error with_advice(const Error& error) {
    if (error.message.find("--abort") != std::string::npos) return error;
    return Error{error.message +
                 ". The job stays open, and the cluster takes no writes: repeat the command to go on, "
                 "or give it up with `ringhold import --abort` and import anew"};
  }

  Result<void> resume(const Target& target) {
    Result<std::unique_ptr<LoadRun>> run =
        LoadRun::resume(cluster_, target, options_to_follow(request_, source_));
    is_failure_temporary_ = !run;
    if (!run) return run.error();
    run_ = std::move(*run);
    announced_databases_.add(run_->spec().databases);
    progress_.say("going on where this command was interrupted");
    const std::vector<ShardPosition> positions = stored_positions(*run_, source_.masters());
    for (std::size_t master = 0; master < source_.masters(); ++master) {
      MasterLink::Options link{.master = master};
      if (const std::optional<Resumption> resumption = find_resumption(positions, master))
        link = {master, resumption->from.mark, resumption->needed};
      links_.push_back(std::make_unique<MasterLink>(space_, progress_, source_, link));
    }
    applier_.emplace(following_, *run_);
    monitor_.emplace(following_, *run_, *applier_);
    return {};
  }

  Result<void> begin(const Target& target, bool is_first) {
    LoadRun::Options options = options_to_follow(request_, source_);
    if (Result<void> chosen = check_selection_to_follow(request_, source_); !chosen) return chosen;
    if (Result<void> allowed = LoadRun::check_no_other_job(target, options.spec); !allowed) return allowed;
    Result<void> good = source_.confirm_masters();
    const Result<SourceState> state = good ? SourceState::read(tasks_, source_) : good.error();
    is_failure_temporary_ = !state && !is_first && !source_.resharding();
    good = state ? state->check_can_be_followed(request_.selection, target) : state.error();
    options.earlier_runs = target.completed_runs(DatabaseSet::all());
    if (good) good = receive_copies();
    if (!good) return good;
    std::vector<std::shared_ptr<Replication>> copies;
    for (const std::unique_ptr<MasterLink>& link : links_) copies.push_back(link->newest());
    const Result<Contents> contents = check_copies(copies, options);
    if (!contents) return contents.error();
    for (const std::string& line : std::exchange(report_.lines, {})) progress_.warn(line);
    // When an import starts over by itself, it deletes keys only in the databases that its first plan
    // announced.
    if (is_first) good = announce_plan(plan_, request_, progress_);
    if (!good) return good;
    if (is_first) announced_databases_ = options.spec.databases;
    options.replaced = options.replaced & announced_databases_;
    const Target now = survey_with_retries(cluster_, progress_, request_.name());
    if (has_import_ended_since(target, now, options.spec.databases))
      return Error{
          "an import has been finished or given up while this one was receiving its copy; nothing was "
          "changed"};
    if (Result<void> allowed = LoadRun::check_existing(now, options); !allowed) return allowed;
    // After the switch, no import from this source may delete keys, whatever its options.
    append_history(options.spec, LoadIdentity::of(cluster_, request_).source, now);
    Result<std::unique_ptr<LoadRun>> run = LoadRun::begin(cluster_, progress_, options);
    is_failure_temporary_ = !run && !is_first;
    if (!run) return run.error();
    run_ = std::move(*run);
    if (target.open_job() == nullptr) plan_.count(run_->target());
    applier_.emplace(following_, *run_);
    monitor_.emplace(following_, *run_, *applier_);
    for (std::size_t master = 0; master < copies.size() && good; ++master)
      good = applier_->load_copy(master, copies[master], *contents);
    return good;
  }

  Result<void> receive_copies() {
    progress_.begin("receiving");
    for (std::size_t master = 0; master < source_.masters(); ++master)
      links_.push_back(
          std::make_unique<MasterLink>(space_, progress_, source_, MasterLink::Options{.master = master}));
    const auto have_all = [this] {
      return std::all_of(links_.begin(), links_.end(),
                         [](const auto& link) { return link->newest() != nullptr; });
    };
    while (!tasks_.wait_for(have_all, limits::kFinishPollInterval)) {
      std::uint64_t bytes = 0;
      for (const std::unique_ptr<MasterLink>& link : links_) {
        if (const std::optional<Error>& error = link->error()) return *error;
        bytes += link->copy_bytes();
      }
      if (const std::optional<Error>& resharding = source_.resharding()) return *resharding;
      progress_.advance(bytes, links_.size() == 1 ? links_.front()->copy_size() : 0);
    }
    return {};
  }

  // Checks the masters' full copies, makes the plan, and applies the plan to `options`.
  Result<Contents> check_copies(const std::vector<std::shared_ptr<Replication>>& copies,
                                LoadRun::Options& options) {
    const Target target = survey_with_retries(cluster_, progress_, request_.name());
    progress_.begin("checking");
    std::uint64_t bytes = 0;
    for (const std::shared_ptr<Replication>& copy : copies) bytes += copy->copy->size();
    const auto read_copies = [&](RecordSink& inner) -> Result<void> {
      MastersSink sink(source_, inner, bytes);
      for (std::size_t master = 0; master < copies.size(); ++master) {
        if (const Result<RdbSummary> read = sink.read_copy(master, *copies[master]->copy); !read)
          return read.error();
      }
      return {};
    };
    FitCheck fit(tasks_, progress_, request_.selection, target, {});
    if (const Result<void> read = read_copies(fit); !read) return read.error();
    Result<void> good = check_not_emptied(cluster_, target, nullptr, fit.contents().keys);
    Result<LoadPlan> plan =
        good ? plan_following(cluster_, target, request_, source_, fit.contents(), report_) : good.error();
    if (!plan) return plan.error();
    plan_ = std::move(*plan);
    plan_.bind(options);
    if (const DatabaseSet left = without(source_.targets(request_.selection), options.spec.databases);
        left.any())
      progress_.say(fmt::format(
          "leaving {} alone, where only the cluster has keys; a write of the source there would "
          "stop the import. Empty databases take no writes until --finish, unless --database leaves them out",
          describe(left, plan_.tenants)));
    good =
        check_fit(fit.contents(), request_.selection, target, /*is_earlier_state=*/false, progress_, report_);
    if (good)
      good = check_memory(cluster_, progress_,
                          {request_.selection, target, fit.contents(), read_copies, options.spec.databases});
    if (!good) return good.error();
    return std::move(fit.contents());
  }

  // Warns of the keys whose values have not been fetched from their master yet. No other process knows these
  // keys, and `--finish --force` leaves them with outdated values.
  void report_stale_keys() {
    const std::vector<SourceKey> named = applier_->stale_keys(KeyWarnings::kKeysNamedMax);
    for (const auto& [database, key] : named)
      progress_.warn(
          not_exact_warning(database, key, "it has not been fetched from the source since its last write"));
    if (applier_->stale_key_count() > named.size()) progress_.warn(applier_->describe_stale_keys());
  }

  Result<Report> follow() {
    CutOver cut_over(following_, *run_, *applier_);
    const auto is_stopping = [this] { return options_.is_stopping && options_.is_stopping(); };
    for (Result<bool> ends = false; !*ends;) {
      const Result<void> worked = applier_->work_until([&] { return cut_over.is_asked() || is_stopping(); });
      if (worked && is_stopping()) {
        static_cast<void>(run_->drain());
        return stopped_report();
      }
      ends = worked ? cut_over.serve() : worked.error();
      if (!ends) return with_advice(ends.error());
    }
    monitor_.reset();
    const Result<LoadCounts> counts = applier_->end();
    if (!counts) return with_advice(counts.error());
    if (!run_->counts_warning().empty()) progress_.warn(run_->counts_warning());
    Report report = cut_over_report(*counts);
    report_plan(plan_, /*is_dry_run=*/false, report);
    return report;
  }

  Cluster& cluster_;
  Tasks& tasks_;
  Progress& progress_;
  const LoadRequest& request_;
  const RedisSourceOptions& options_;
  SpoolSpace& space_;
  DatabaseSet& announced_databases_;  // The databases that the first attempt's plan has shown to the user.
  RedisSource source_;
  std::vector<std::unique_ptr<MasterLink>> links_;
  Following following_;
  std::unique_ptr<LoadRun> run_;
  std::optional<Applier> applier_;
  std::optional<FollowMonitor> monitor_;
  std::unique_ptr<Task> watcher_;
  LoadPlan plan_;  // The plan for the first full copy. Empty if another process has loaded that copy.
  Report report_;  // Collects the incompatible keys.
  bool is_failure_temporary_ = false;
};

// Returns the command's result if the import has already ended, or nullopt if the source should be followed.
// `run` is the id of this process's last attempt, or 0.
std::optional<Result<Report>> outcome_without_following(Cluster& cluster, const Target& target,
                                                        const LoadRequest& request, std::uint64_t run) {
  if (is_partly_done(target)) {
    const std::uint64_t ending = target.open_job()->spec.run;
    if (const Result<void> ended = end_run(cluster, target, ending, /*is_done=*/true); !ended)
      return ended.error();
    return cut_over_report(counts_of(target, ending));
  }
  for (const TargetShard& shard : target.shards) {
    const std::optional<LoadJob>& job = shard.job;
    if (!job || job->spec.run != run || job->is_open()) continue;
    if (job->phase == LoadPhase::kAborted) return Error{"the import has been given up with --abort"};
    return cut_over_report(counts_of(target, run));
  }
  if (request.again || target.open_job() != nullptr) return std::nullopt;
  std::optional<Report> report = report_if_finished(cluster, target, request);
  if (!report) return std::nullopt;
  return std::move(*report);
}

Result<Report> follow_to_the_end(Cluster& cluster, Progress& progress, const LoadRequest& request,
                                 const RedisSourceOptions& options) {
  SpoolSpace space{cluster.tasks(), options.work_dir};
  Result<Target> target = survey(cluster, request.name());
  if (!target) return target.error();
  std::uint64_t run = 0;
  std::string warned;
  DatabaseSet announced;
  for (int attempts = 1;; ++attempts) {
    if (auto outcome = outcome_without_following(cluster, *target, request, run)) return std::move(*outcome);
    {
      FollowAttempt attempt(cluster, progress, request, options, space, announced);
      Result<Report> report = attempt.run(*target, /*is_first=*/run == 0);
      run = attempt.run_number() != 0 ? attempt.run_number() : run;
      const bool tries_again =
          attempt.is_failure_temporary() && (run != 0 || attempts < limits::kLoadAttempts);
      if (report || !(attempt.has_lost_steps() || tries_again)) return report;
      if (attempt.has_lost_steps())
        progress.warn("a shard has lost a part of what it was sent: sending it again");
      if (tries_again && std::exchange(warned, report.error().message) != report.error().message)
        progress.warn(warned + "; trying again");
    }
    cluster.tasks().sleep(limits::kReconnectPauseMax);
    target = survey_with_retries(cluster, progress, request.name());
  }
}

}  // namespace

Result<void> check_selection_to_follow(const LoadRequest& request, const RedisSource& source) {
  if (source.targets(request.selection).any()) return {};
  return Error{"--database selects no database that the source can have"};
}

Result<LoadPlan> preview_follow_plan(Cluster& cluster, const Target& target, const LoadRequest& request,
                                     const RedisSource& source, const Contents& contents, Report& report) {
  const bool is_new = target.open_job() == nullptr;
  if (const auto finished =
          is_new && !request.again ? report_if_finished(cluster, target, request) : std::nullopt)
    return finished->failure.empty() ? Result<LoadPlan>(LoadPlan()) : Error{finished->failure};
  if (LoadRun::resumable(target, request.name()) == nullptr) {
    const LoadRun::Options options = options_to_follow(request, source);
    Result<void> good = LoadRun::check_no_other_job(target, options.spec);
    if (good) good = LoadRun::check_moves_can_end(target, options.spec);
    if (good) good = check_not_emptied(cluster, target, nullptr, contents.keys);
    if (!good) return good.error();
  }
  return plan_following(cluster, target, request, source, contents, report);
}

// The work runs in its own task, so that it can be cancelled while it waits for a shard or a master that
// never returns.
Result<Report> follow_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options) {
  Tasks& tasks = cluster.tasks();
  Result<Report> outcome = stopped_report();
  const std::unique_ptr<Task> task =
      tasks.spawn([&] { outcome = follow_to_the_end(cluster, progress, request, options); });
  const auto has_ended = [&task] { return task->has_ended(); };
  while (!tasks.wait_for(has_ended, limits::kFinishPollInterval) &&
         !(options.is_stopping && options.is_stopping())) {
  }
  tasks.wait_for(has_ended, limits::kFollowStopTime);
  return outcome;
}

}  // namespace ringhold::transfer
