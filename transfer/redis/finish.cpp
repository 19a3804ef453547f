// Implements `ringhold import --finish`. It sends a request to the importer through the job, and waits for
// the answer (see cut_over.h).
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "transfer/base/times.h"
#include "transfer/load/load_history.h"
#include "transfer/redis/cut_over.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

enum class FinishOutcome : std::uint8_t { kEnded, kNoImporter };

Report finished_report(const LoadSpec& spec) {
  Report report;
  report.lines.push_back(fmt::format("`ringhold {}` is finished: the cluster takes writes", spec.title));
  report.fields.flag("finished", true);
  return report;
}

// A finished import is no reason to succeed. It may have been a rehearsal, while the import that the user means
// has not begun its job yet, or a cache has lost that job in a crash.
Error no_open_import_error(const Target& target, const JobChoice& choice) {
  const std::vector<LoadSpec> open = target.all_open_jobs();
  for (const LoadSpec& spec : open) {
    if (choice.fits(spec))
      return Error{fmt::format(
          "`ringhold {}` does not follow a source: it ends by itself, or when it is repeated", spec.title)};
  }
  const LoadJob* last = nullptr;
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.phase == LoadPhase::kDone && job.spec.has_commands && choice.fits(job.spec) &&
          (last == nullptr || job.changed_at > last->changed_at))
        last = &job;
    }
  }
  if (last == nullptr && !open.empty()) return no_such_job(open);
  if (last == nullptr)
    return Error{
        "no import is following a source, or none has received its first copy yet: see `ringhold status`"};
  return Error{
      fmt::format("nothing was finished now: `ringhold {}` was finished already, at {}. If you have started "
                  "an import since, wait until it is in step, and repeat this command",
                  last->spec.title, format_time(last->changed_at))};
}

void warn_of_stale_keys(const LoadJob& job, Progress& progress) {
  const std::optional<SourceShape> shape = decode_source_note(without_history(job.spec.note));
  if (shape && std::ranges::any_of(decode_position(job.position, shape->masters.size()),
                                   &MasterPosition::has_stale_keys))
    progress.warn(
        "documents wait to be fetched from the source. Those that remain are not exact: the importer names "
        "them "
        "when it ends, and so does `ringhold verify`");
}

class FinishCall {
 public:
  FinishCall(Cluster& cluster, const Target& target, const LoadSpec& spec, bool is_forced)
      : tasks_(cluster.tasks()),
        link_(cluster, target.shards[finish_shard(target, spec)].name),
        name_(spec.name),
        run_(spec.run),
        is_forced_(is_forced),
        number_(tasks_.world().rng.next() | 1U) {}

  Result<FinishOutcome> run() {
    if (const Result<void> asked = ask(number_); !asked) return asked.error();
    std::uint64_t step = 0;
    for (MonoTime heard_at = tasks_.now();; tasks_.sleep(limits::kFinishPollInterval / 4)) {
      const MonoTime asked_at = tasks_.now();
      const Result<LoadJob> job = read_job();
      if (!job) return job.error();
      if (job->phase == LoadPhase::kDone) return FinishOutcome::kEnded;
      if (job->finish.number != number_)
        return Error{
            "the importer has restarted, or another --finish has come meanwhile: repeat the command"};
      if (!job->finish.refusal.empty()) return Error{"the import goes on: " + job->finish.refusal};
      // An outage of the shard does not count as the importer's silence.
      heard_at +=
          tasks_.now() - asked_at > limits::kFollowHeartbeat ? tasks_.now() - asked_at : MonoTime::duration();
      if (std::exchange(step, job->next_step) != job->next_step) heard_at = tasks_.now();
      if (tasks_.now() - heard_at >=
          (job->finish.is_answered ? limits::kFinishSilenceMax : limits::kFinishAnswerTime))
        return withdraw();
    }
  }

 private:
  // Stores the request to finish in the job. A DISPLACED error is ignored, because the job may have just
  // ended. read_job() then finds out how it ended.
  Result<void> ask(std::uint64_t number) {
    const Result<ReplyValue> reply = link_.call({"LOAD", "FINISH", link_.shard().id, std::to_string(run_),
                                                 std::to_string(number), is_forced_ ? "FORCE" : "WAIT"});
    if (!reply) return reply.error();
    return reply->is_error() && !has_code(*reply, kLoadDisplaced) ? explain(*reply, link_.shard())
                                                                  : Result<void>();
  }

  Result<LoadJob> read_job() {
    const Result<LoadStatus> status = load_status(link_);
    if (!status) return status.error();
    const LoadJob* job = find_job(status->jobs, name_);
    if (job == nullptr || job->spec.run != run_ || job->phase == LoadPhase::kAborted)
      return Error{"the import has been given up or begun anew meanwhile: see `ringhold status`"};
    if (!job->error.empty()) return Error{"the import has failed: " + job->error};
    return *job;
  }

  Result<FinishOutcome> withdraw() {
    if (const Result<void> withdrawn = ask(0); !withdrawn) return withdrawn.error();
    const Result<LoadJob> job = read_job();
    if (!job) return job.error();
    return job->phase == LoadPhase::kDone ? FinishOutcome::kEnded : FinishOutcome::kNoImporter;
  }

  Tasks& tasks_;
  ShardLink link_;
  std::uint64_t name_;
  std::uint64_t run_;
  bool is_forced_;
  std::uint64_t number_;
};

// Ends the job when no importer is running. An importer that has stopped at an emptied master or at an
// unsupported command would stop there again, so this is the only way to keep the imported keys.
Result<void> end_without_importer(Cluster& cluster, Progress& progress, const LoadSpec& spec) {
  const Error incomplete{"no importer runs, and not all shards have a whole copy: repeat `ringhold " +
                         spec.title + "`, or give it up with `ringhold import --abort`"};
  Result<Target> target = survey(cluster, spec.name);
  if (!target) return target.error();
  if (LoadRun::resumable(*target, spec.name) == nullptr || !is_readable_everywhere(*target))
    return incomplete;
  const Result<std::unique_ptr<LoadRun>> run = LoadRun::resume(cluster, std::move(*target), {.spec = spec});
  if (!run) return run.error();
  if (!is_readable_everywhere((*run)->target())) return incomplete;
  progress.warn(
      "no importer runs: ending with what each shard has. The source's later writes are missing, and its "
      "last transactions may be half done. A last RENAME or LMOVE may have left its value in both keys");
  const Result<LoadCounts> ended = (*run)->end({});
  return ended ? Result<void>() : ended.error();
}

Result<void> request_finish(Cluster& cluster, Progress& progress, const Target& target, const LoadSpec& spec,
                            bool is_forced) {
  if (!is_readable_everywhere(target))
    return Error{
        fmt::format("the copy of the source is not complete yet: wait until `ringhold {}` is in step, or "
                    "repeat that command if it has stopped",
                    spec.title)};
  const Result<FinishOutcome> outcome = FinishCall(cluster, target, spec, is_forced).run();
  if (!outcome) return outcome.error();
  if (*outcome == FinishOutcome::kEnded) return {};
  if (is_forced) return end_without_importer(cluster, progress, spec);
  return Error{
      fmt::format("no importer answers, so the source's last writes may be missing: repeat `ringhold {}` "
                  "with its options, wait until it is in step, and finish then",
                  spec.title)};
}

}  // namespace

Result<Report> finish_import(Cluster& cluster, Progress& progress, const JobChoice& choice, bool is_forced) {
  Result<Target> target = survey(cluster);
  if (!target) return target.error();
  std::vector<LoadSpec> following = target->all_open_jobs();
  std::erase_if(following, [](const LoadSpec& spec) { return !spec.has_commands; });
  const Result<std::optional<LoadSpec>> chosen = choice.among(std::move(following));
  if (!chosen) return chosen.error();
  if (!*chosen) return no_open_import_error(*target, choice);
  target->choose_job((*chosen)->name);
  const LoadJob* job = target->open_job();
  if (is_forced) warn_of_stale_keys(*job, progress);
  Result<void> ended;
  if (!is_partly_done(*target)) ended = request_finish(cluster, progress, *target, job->spec, is_forced);
  // End the job on the remaining shards, in case the importer dies first. Once one shard has ended the job,
  // all shards have received all their keys.
  if (ended) ended = end_run(cluster, *target, job->spec.run, /*is_done=*/true);
  if (!ended) return ended.error();
  return finished_report(job->spec);
}

}  // namespace ringhold::transfer
