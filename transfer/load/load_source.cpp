#include "transfer/load/load_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/load/final_look.h"
#include "transfer/load/function_plan.h"
#include "transfer/load/key_probe.h"
#include "transfer/load/key_sender.h"
#include "transfer/load/load_history.h"
#include "transfer/load/memory_check.h"
#include "transfer/load/plan_text.h"

namespace ringhold::transfer {

namespace {

constexpr const char* kPartlyDone =
    "some shards have ended this load and serve clients, and it cannot be completed at the others: give it "
    "up with --abort, then repeat it with --again";

// The data that the loader stores in LoadSpec::note, so that a later process can resume the job.
struct LoadNote {
  static LoadNote of(const LoadJob& job) {
    WireReader in(job.spec.note);
    LoadNote note;
    note.fingerprint = in.u64();
    note.moment = static_cast<UnixMs>(in.u64());
    note.deadlines_later_by = static_cast<UnixMs>(in.u64());
    return note;
  }
  // Encodes the note. `total_keys` may be 0. See LoadSpec::total_keys.
  std::string encode(std::uint64_t total_keys) const {
    ByteBuffer bytes;
    WireWriter out(bytes);
    for (const std::uint64_t number : {fingerprint, static_cast<std::uint64_t>(moment),
                                       static_cast<std::uint64_t>(deadlines_later_by), total_keys})
      out.u64(number);
    return std::string(bytes.view());
  }

  std::uint64_t fingerprint = 0;
  UnixMs moment = 0;
  UnixMs deadlines_later_by = 0;
};

void report_counts(const LoadCounts& counts, Report& report) {
  std::string line = "loaded " + counted(counts.keys, "key");
  if (counts.kept > 0) line += fmt::format("; {} existed and stayed", counts.kept);
  if (counts.expired > 0) line += fmt::format("; {} had expired", counts.expired);
  report.lines.push_back(line);
  report.fields.flag("loaded", true)
      .number("keys", counts.keys)
      .number("kept", counts.kept)
      .number("expired", counts.expired);
}

// One attempt at loading a source.
class SourceLoad {
 public:
  SourceLoad(Cluster& cluster, Progress& progress, const LoadRequest& request, Target target, bool may_resume)
      : cluster_(cluster),
        progress_(progress),
        request_(request),
        target_(std::move(target)),
        may_resume_(may_resume) {}

  Result<Report> run(const OpenSource& open) {
    const LoadJob* job = target_.open_job();
    if (is_partly_done(target_) && all_are_complete() && !request_.is_dry_run)
      return end_remaining_shards(job->spec.run);
    options_.earlier_runs = target_.completed_runs(DatabaseSet::all());
    // A job that has to start over still loads the point in time that its first attempt chose.
    Result<OpenedSource> opened = open(target_, job != nullptr ? LoadNote::of(*job).moment : 0);
    if (!opened) return opened.error();
    opened_ = std::move(*opened);
    // Opening the source may have created tenants, so read the target again.
    if (!selection().written_tenants().empty()) {
      Result<Target> target = survey(cluster_, request_.name());
      if (!target) return target.error();
      target_ = std::move(*target);
    }
    options_.spec.name = request_.name();
    if (const Result<void> narrowed = narrow_to_renamed(); !narrowed) return narrowed.error();
    if (request_.existing == Existing::kReplace) options_.spec.databases = opened_.scope.known_empty;
    // Reading the source may take long, so report conflicts that are already known first.
    if (const Result<void> free = LoadRun::check_no_other_job(target_, options_.spec); !free)
      return free.error();
    if (const Result<void> read = check(); !read) return read.error();
    if (const LoadJob* done = completed_job(); done != nullptr) return report_completed(*done);
    if (const LoadJob* done = job_to_protect(); done != nullptr)
      return refuse_repetition(fmt::format("`ringhold {}`", done->spec.title), done->changed_at);
    if (const std::optional<UnixMs> time = earlier_completion())
      return refuse_repetition("a load from this source", *time);
    if (const Result<void> fits = validate(); !fits) {
      report_.failure = fits.error().message;
      return std::move(report_);
    }
    return request_.is_dry_run ? report_dry_run() : load();
  }

  bool may_try_again() const {
    return !why_start_over_.empty() || (run_ != nullptr && run_->has_lost_steps());
  }
  // Returns the reason why the next attempt must not resume the job, or an empty string.
  const std::string& why_start_over() const { return why_start_over_; }

 private:
  const Selection& selection() const { return opened_.selection ? *opened_.selection : request_.selection; }

  // A renaming such as --database 2=9 does not by itself exclude the other databases. But if other databases
  // of the target have keys, the user does not intend to roll them back. In that case, this returns a
  // selection of only the renamed databases.
  std::optional<Selection> only_renamed() const {
    if (!opened_.is_earlier_state || !request_.selection.renames() || request_.selection.chooses_databases())
      return std::nullopt;
    Selection meant = selection();
    if (!meant.renames()) return meant;
    meant.take_only_renamed();
    const DatabaseSet others = without(meant.target_space(), meant.targets(/*with_one_redis=*/true));
    const LoadJob* job = target_.open_job();
    const bool is_meant = job != nullptr ? !job->spec.databases.meets(others) && !job->spec.has_functions
                                         : target_.filled(others).any();
    return is_meant ? std::optional(std::move(meant)) : std::nullopt;
  }

  Result<void> narrow_to_renamed() {
    std::optional<Selection> meant = only_renamed();
    if (!meant || request_.existing == Existing::kRefuse || request_.existing == Existing::kKeep) return {};
    if (!meant->renames())
      return Error{"--database renames none of the flushed databases; nothing was changed"};
    progress_.warn(
        "other databases have keys, so only those that --database names are loaded, and no functions");
    opened_.scope = {.known_empty = opened_.scope.known_empty & meant->targets(/*with_one_redis=*/true)};
    opened_.selection = std::move(meant);
    return {};
  }

  bool all_are_complete() const {
    return std::all_of(target_.shards.begin(), target_.shards.end(), [](const TargetShard& shard) {
      return !shard.job || !shard.job->is_open() || shard.job->is_complete;
    });
  }

  Result<Report> end_remaining_shards(std::uint64_t run) {
    if (const Result<void> ended = end_run(cluster_, target_, run, /*is_done=*/true); !ended)
      return ended.error();
    report_counts(counts_of(target_, run), report_);
    return std::move(report_);
  }

  // Returns what is added to each expiry time. `now` is this machine's time.
  UnixMs deadline_shift(UnixMs now) const {
    if (request_.ttl_remaining) return now + target_.clock_nearest_to({}).ahead() - opened_.moment;
    return opened_.is_live && opened_.clock
               ? target_.clock_nearest_to(*opened_.clock).ahead_of(*opened_.clock)
               : 0;
  }

  Result<void> read_source(RecordSink& sink) const { return opened_.source->read(sink); }

  Result<void> check() {
    const UnixMs now = cluster_.tasks().wall_ms();
    const UnixMs later = deadline_shift(now);
    counted_at_ = cluster_.tasks().now();
    expired_until_ = now - later;
    counted_shift_ = later;
    std::optional<UnixMs> source_now;
    if (opened_.clock) source_now = request_.ttl_remaining ? opened_.moment : now + opened_.clock->ahead();
    if (opened_.is_live && later != 0)
      progress_.say(fmt::format("the source's clock is {} {} the cluster's; keys keep their time to live",
                                format_period(std::chrono::milliseconds(std::abs(later))),
                                later > 0 ? "behind" : "ahead of"));
    progress_.begin("checking");
    // Look up the existing keys only if they must be known in advance.
    const bool may_ask =
        request_.confirm && (request_.always_asks || request_.existing == Existing::kOverwrite);
    const bool probes = is_merge(request_.existing) && (request_.is_dry_run || may_ask);
    KeyProbe probe(cluster_, target_);
    FitCheck fit(cluster_.tasks(), progress_, selection(), target_,
                 {expired_until_, opened_.is_foreign, probes ? &probe : nullptr, source_now});
    if (Result<void> read = opened_.source->read(fit); !read) return read;
    Result<ExistingKeys> found = probe.finish();
    if (!found) return found.error();
    keys_in_both_ = std::move(*found);
    contents_ = std::move(fit.contents());
    note_ = {opened_.source->fingerprint(), opened_.moment, later};
    options_.forgets = request_.forgets;
    options_.marks = opened_.marks;
    options_.tenants = selection().written_tenants();
    options_.spec.databases.add(contents_.databases);
    options_.spec.title = request_.command();
    report_.fields.time("time", opened_.moment_by_clock).number("source_keys", contents_.keys);
    report_.fields.number("libraries", contents_.libraries.size());
    return opened_.after_check ? opened_.after_check(target_, contents_, options_) : Result<void>();
  }

  bool is_same_load(const LoadNote& earlier) const {
    if (opened_.same_if == SameLoad::kByMoment || opened_.same_if == SameLoad::kByFlush)
      return earlier.moment == note_.moment;
    return opened_.same_if == SameLoad::kAlways || earlier.fingerprint == note_.fingerprint;
  }

  // A dry run of `import --follow` has its own plan, which recognises a finished import.
  bool may_be_repetition() const {
    return !request_.again && !opened_.own_plan && target_.open_job() == nullptr &&
           target_.filled(options_.spec.databases).any();
  }

  // Returns the job that an earlier invocation of this command has completed, or null. A script may repeat
  // the command after it was killed, and loading again would undo what clients have written since.
  const LoadJob* completed_job() const {
    if (!may_be_repetition()) return nullptr;
    for (const TargetShard& shard : target_.shards) {
      const std::optional<LoadJob>& job = shard.job;
      if (job && job->phase == LoadPhase::kDone && job->spec.name == options_.spec.name &&
          is_same_load(LoadNote::of(*job)))
        return &*job;
    }
    return nullptr;
  }

  // Returns a completed job after which this command would probably destroy clients' writes by mistake, or
  // null. That is the same command line with a source that has changed since, or an import that has followed
  // the same source until the applications were switched.
  const LoadJob* job_to_protect() const {
    const bool destroys =
        request_.existing == Existing::kReplace || request_.existing == Existing::kOverwrite;
    if (!destroys || !may_be_repetition() || opened_.same_if == SameLoad::kByFlush) return nullptr;
    const DatabaseSet filled = target_.filled(options_.spec.databases);
    for (const TargetShard& shard : target_.shards) {
      for (const LoadJob& job : shard.status.jobs) {
        const bool has_followed = job.spec.has_commands && request_.has_source_of(job.spec.title);
        if (job.phase == LoadPhase::kDone && job.spec.databases.meets(filled) &&
            (has_followed || job.spec.name == options_.spec.name))
          return &job;
      }
    }
    return nullptr;
  }

  // True if repeating the command would undo what clients have done. The keys of a lost shard are merged, but
  // that brings back those that clients have deleted since.
  bool is_harmful_to_repeat() const {
    return opened_.same_if != SameLoad::kByFlush &&
           (request_.existing == Existing::kReplace || request_.existing == Existing::kOverwrite ||
            !request_.selection.shard().empty());
  }

  // Like job_to_protect(), but also finds a load that others have followed, or whose source was spelled otherwise.
  std::optional<UnixMs> earlier_completion() const {
    if (!is_harmful_to_repeat() || !may_be_repetition()) return std::nullopt;
    return last_completion(target_, LoadIdentity::of(cluster_, request_),
                           target_.filled(options_.spec.databases));
  }

  // Returns a cache that has slots of the completed job but no record of it, or null. Either it has lost the
  // job's keys in a crash, or it was added later.
  const TargetShard* cache_without(const LoadJob& job) const {
    for (std::size_t index = 0; index < target_.shards.size(); ++index) {
      const TargetShard& shard = target_.shards[index];
      const bool knows = shard.job && shard.job->spec.run == job.spec.run;
      if (!shard.info.is_durable && !knows &&
          (target_.layout.units_of(index) & units_of(job.spec.databases)).any())
        return &shard;
    }
    return nullptr;
  }

  Report refuse_repetition(const std::string& what, UnixMs completed_at) {
    report_.fields.flag("loaded", false).time("completed", completed_at);
    report_.failure = fmt::format(
        "{} was completed at {}, and clients may have written since; nothing was changed. "
        "To overwrite their writes with what the source has now, say --again",
        what, format_time(completed_at));
    return std::move(report_);
  }

  Result<std::uint64_t> count_keys_lost_since(const LoadJob& job) const {
    Result<std::uint64_t> missing =
        count_missing_keys(cluster_, target_, delivery(LoadNote::of(job).deadlines_later_by));
    if (!missing || *missing == 0) return missing;
    const Result<Layout> now = cluster_.layout();
    if (!now) return now.error();
    const bool is_resizing = now->topology != nullptr && units_wanted_elsewhere(*now->topology).any();
    if (!is_resizing && now->version() == target_.layout.version()) return missing;
    // A lookup does not find a key that is moving, so only an empty database proves a loss.
    std::uint64_t lost = 0;
    without(contents_.databases, target_.filled(contents_.databases)).for_each([&](Database one) {
      lost += contents_.keys_by_database[one.number];
    });
    return lost;
  }

  Result<Report> report_completed(const LoadJob& job) {
    report_.lines.push_back(fmt::format(
        "nothing was loaded now: this command was completed at {}. To load once more, say --again",
        format_time(job.changed_at)));
    report_.fields.flag("loaded", false).time("completed", job.changed_at);
    const TargetShard* cache = cache_without(job);
    if (cache != nullptr) {
      report_.lines.back() += fmt::format(
          ". The cache of shard '{}' has no record of it: unless that shard was added later, a crash has "
          "lost its keys",
          cache->name.name);
    }
    // A running Redis may have changed since the completed import. Report a failure, so that a script does
    // not assume that it has a current copy.
    bool fails = opened_.is_live || cache != nullptr;
    // An undone flush and a lost shard are repairs of a cluster in use, where clients go on deleting keys.
    if (!fails && opened_.same_if != SameLoad::kByFlush && request_.selection.shard().empty()) {
      const Result<std::uint64_t> missing = count_keys_lost_since(job);
      if (!missing) return missing.error();
      fails = *missing > 0;
      if (fails)
        report_.lines.back() +=
            fmt::format(". The cluster now lacks {} of the source", counted(*missing, "key"));
    }
    if (fails) {
      report_.failure = std::move(report_.lines.back());
      report_.lines.pop_back();
    }
    return std::move(report_);
  }

  // Returns the line that says which point in time is loaded. It includes the age, so that the user notices a
  // mistaken time zone.
  std::string point_in_time() const {
    if (!opened_.is_earlier_state || opened_.moment_by_clock == 0) return {};
    const UnixMs age = std::max<UnixMs>(cluster_.tasks().wall_ms() - opened_.moment_by_clock, 0);
    return fmt::format("point in time: {} (UTC), {} ago", format_time(opened_.moment_by_clock),
                       format_period(std::chrono::milliseconds(age)));
  }

  Result<void> finalize_plan() {
    // Read the target again, because clients have kept writing while the source was read.
    const Result<Target> now = survey(cluster_, request_.name());
    if (!now) return now.error();
    Result<LoadPlan> plan = opened_.own_plan ? opened_.own_plan(*now, contents_, report_)
                                             : make_plan(cluster_, *now, request_, opened_.scope, contents_);
    if (!plan) return plan.error();
    plan_ = std::move(*plan);
    plan_.keys_in_both = std::move(keys_in_both_);
    plan_.point_in_time = point_in_time();
    plan_.bind(options_);
    // On the shards that have ended the job, the existing keys are the job's own keys.
    if (is_partly_done(target_))
      options_.spec.databases.for_each([this](Database one) { plan_.present[one.number] = 0; });
    if (opened_.own_plan || target_.open_job() != nullptr) return {};
    const std::optional<Selection> meant = only_renamed();
    Report unused;
    Result<void> allowed = check_plan(plan_, /*follows=*/false, meant ? unused : report_);
    if (allowed || !meant) return allowed;
    return Error{
        fmt::format("a renaming alone chooses no database, and the cluster has keys in {}; nothing was "
                    "changed. To load only what is renamed, say{}{}",
                    describe(now->filled(meant->target_space()), plan_.tenants), meant->text(),
                    plan_.may_replace ? ", or --replace" : "")};
  }

  void add_plan_to_report() {
    report_plan(plan_, request_.is_dry_run, report_);
    if (opened_.advise && request_.existing == Existing::kKeep && plan_.keys_in_both.count() > 0)
      opened_.advise(target_, plan_, report_);
  }

  Result<void> validate() {
    if (Result<void> free = LoadRun::check_no_other_job(target_, options_.spec); !free) return free;
    const bool merges = is_merge(request_.existing);
    if (Result<void> fits =
            check_fit(contents_, selection(), target_, opened_.is_earlier_state, progress_, report_);
        !fits)
      return fits;
    if (Result<void> allowed = finalize_plan(); !allowed) return allowed;
    Result<FunctionPlan> plan =
        plan_functions(cluster_, contents_.libraries, request_.existing, plan_.scope.has_all_functions);
    if (!plan) return plan.error();
    functions_ = std::move(*plan);
    options_.spec.has_functions = !functions_.is_empty();
    const MemoryQuestion question{.selection = selection(),
                                  .target = target_,
                                  .contents = contents_,
                                  .read = [this](RecordSink& sink) { return read_source(sink); },
                                  .replaced = merges ? DatabaseSet() : options_.spec.databases,
                                  .merges = merges,
                                  .overwrites = request_.existing == Existing::kOverwrite,
                                  .now = expired_until_};
    if (Result<void> fits = check_memory(cluster_, progress_, question); !fits) return fits;
    return request_.is_dry_run ? predict_errors() : Result<void>();
  }

  // Returns the errors that the command would encounter without --dry-run, so that a dry run can report them.
  Result<void> predict_errors() const {
    if (job_to_resume() != nullptr || (is_partly_done(target_) && all_are_complete())) return {};
    if (is_partly_done(target_)) return Error{kPartlyDone};
    Result<void> good = LoadRun::check_no_other_job(target_, options_.spec);
    if (good) good = LoadRun::check_existing(target_, options_);
    return good ? LoadRun::check_moves_can_end(target_, options_.spec) : good;
  }

  Report report_dry_run() {
    report_.lines.push_back(fmt::format("would load {} ({} of them expired) into {}, and {}",
                                        counted(contents_.keys, "key"), contents_.expired,
                                        describe(contents_.databases, plan_.tenants),
                                        counted(functions_.codes.size(), "library")));
    add_plan_to_report();
    for (std::size_t shard = 0; shard < target_.shards.size(); ++shard)
      report_.lines.push_back(fmt::format("shard '{}' would get about {}", target_.shards[shard].name.name,
                                          format_bytes(contents_.bytes[shard])));
    report_.fields.flag("loaded", false).number("expired", contents_.expired);
    return std::move(report_);
  }

  // Returns the job to resume, or null if the load must start from the beginning.
  const LoadJob* job_to_resume() const {
    const LoadJob* job = LoadRun::resumable(target_, options_.spec.name);
    const bool fits = job != nullptr && may_resume_ && !opened_.is_live &&
                      LoadNote::of(*job).fingerprint == note_.fingerprint &&
                      job->spec.has_functions == options_.spec.has_functions;
    return fits ? job : nullptr;
  }

  Result<void> prepare_load() const { return opened_.before_load ? opened_.before_load() : Result<void>(); }

  Result<std::unique_ptr<LoadRun>> begin_or_resume() {
    if (const LoadJob* job = job_to_resume(); job != nullptr) {
      progress_.say("going on where this command was interrupted");
      note_ = LoadNote::of(*job);
      if (const Result<void> ready = prepare_load(); !ready) return ready.error();
      return LoadRun::resume(cluster_, target_, options_);
    }
    if (is_partly_done(target_)) return Error{kPartlyDone};
    if (const Result<void> agreed = announce_plan(plan_, request_, progress_); !agreed) return agreed.error();
    if (const Result<void> ready = prepare_load(); !ready) return ready.error();
    options_.spec.note = note_.encode(request_.records_total_keys ? contents_.keys : 0);
    append_history(options_.spec, is_harmful_to_repeat() ? LoadIdentity::of(cluster_, request_).command : 0,
                   target_);
    return LoadRun::begin(cluster_, progress_, options_);
  }

  Delivery delivery(UnixMs deadlines_later_by) const {
    // A resumed job keeps the shift of its first attempt, so its keys have less time left than was counted.
    const std::chrono::milliseconds lost(std::max<UnixMs>(counted_shift_ - deadlines_later_by, 0));
    return {.selection = selection(),
            .contents = contents_,
            .before = target_,
            .counted_at = counted_at_ - lost,
            .read = [this](RecordSink& sink) { return read_source(sink); },
            .deadlines_later_by = deadlines_later_by,
            .may_repeat_keys = opened_.may_repeat_keys,
            .evictions = evictions_};
  }

  Result<void> look_for_keys(const Target& now) {
    Result<void> found = check_delivered(cluster_, now, run_->spec(), delivery(note_.deadlines_later_by));
    if (!found) why_start_over_ = found.error().message;
    return found;
  }

  // A merge that lacks keys must not be resumed, since that would send nothing. Aborting it deletes no key.
  Error give_up_merge(const Error& why) {
    why_start_over_.clear();
    const Result<void> ended = end_run(cluster_, run_->target(), run_->spec().run, /*is_done=*/false);
    return Error{fmt::format("{}. Then {}repeat the command", why.message, ended ? "" : "say --abort, and ")};
  }

  Result<Report> load() {
    Result<std::unique_ptr<LoadRun>> run = begin_or_resume();
    if (!run) return run.error();
    run_ = std::move(*run);
    if (target_.open_job() == nullptr) plan_.count(run_->target());
    if (is_merge(request_.existing)) evictions_ = count_evictions(cluster_, target_);
    progress_.begin("loading");
    KeySender sender(cluster_.tasks(), progress_, *run_, selection(), contents_.left_out,
                     {note_.deadlines_later_by, {}});
    Result<void> sent = opened_.source->read(sender);
    if (sent) sent = sender.check_order();
    if (sender.has_other_order()) why_start_over_ = "the source gives its keys in another order than before";
    if (sent && !opened_.is_live && opened_.source->fingerprint() != note_.fingerprint)
      sent = Error{"the source has changed while it was read: repeat the command"};
    if (sent) sent = send_functions(*run_, functions_, sender.position());
    const Result<LoadCounts> counts =
        sent ? run_->end(sender.position(), [this](const Target& now) { return look_for_keys(now); })
             : sent.error();
    if (sent && !why_start_over_.empty() && is_merge(request_.existing)) return give_up_merge(counts.error());
    if (!counts && run_->has_ended()) return counts.error();
    if (!counts) {
      return Error{
          fmt::format("{}. The job stays open: repeat the command to go on, or give it up with --abort",
                      counts.error().message)};
    }
    if (!run_->counts_warning().empty()) progress_.warn(run_->counts_warning());
    report_counts(*counts, report_);
    if (opened_.moment_by_clock != 0)
      report_.lines.back() += ", as of " + format_time(opened_.moment_by_clock);
    plan_.keys_in_both = run_->existing_keys();
    add_plan_to_report();
    return std::move(report_);
  }

  Cluster& cluster_;
  Progress& progress_;
  const LoadRequest& request_;
  Target target_;
  bool may_resume_;
  std::string why_start_over_;
  MonoTime counted_at_{};                   // When `contents_` was counted.
  UnixMs expired_until_ = 0;                // The FitCheck::Options::now of that count.
  UnixMs counted_shift_ = 0;                // The deadline_shift() of that count.
  std::optional<std::uint64_t> evictions_;  // See Delivery::evictions.
  OpenedSource opened_;
  Contents contents_;
  // The keys that KeyProbe has found in both the source and the cluster, until they are moved into `plan_`.
  ExistingKeys keys_in_both_;
  LoadPlan plan_;
  LoadNote note_;
  LoadRun::Options options_;
  FunctionPlan functions_;
  std::unique_ptr<LoadRun> run_;
  Report report_;
};

}  // namespace

Result<Report> load_source(Cluster& cluster, Progress& progress, const LoadRequest& request,
                           const OpenSource& open) {
  bool may_resume = true;
  for (int attempt = 1;; ++attempt) {
    Result<Target> target = survey(cluster, request.name());
    if (!target) return target.error();
    SourceLoad load(cluster, progress, request, std::move(*target), may_resume);
    Result<Report> report = load.run(open);
    if (report || !load.may_try_again() || attempt == limits::kLoadAttempts) return report;
    may_resume = load.why_start_over().empty();
    progress.warn((may_resume ? "a shard has lost a part of what it was sent" : load.why_start_over()) +
                  ": beginning again");
  }
}

}  // namespace ringhold::transfer
