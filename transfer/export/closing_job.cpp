#include "transfer/export/closing_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

Result<ClosingJob> ClosingJob::inspect(Cluster& cluster, const std::string& destination,
                                       Selection selection) {
  Result<Target> target = survey(cluster);
  if (!target) return target.error();
  if (const std::string& name = selection.source_tenant(); !name.empty()) {
    const TenantTable tenants = target->layout.tenants();
    const Tenant* tenant = tenants.find(name);
    if (tenant == nullptr)
      return Error{fmt::format("the cluster has no tenant '{}': `ringhold tenant list` names them", name)};
    selection.read_from(*tenant);
  }
  // The job's name does not depend on the destination. So an export to another destination takes over the
  // same job, and the cluster stays closed in between.
  LoadSpec spec{.name = checksum(fmt::format("export {}", selection.sources().bits())),
                .databases = selection.sources(),
                .has_functions = !selection.is_partial(),
                .title = fmt::format("export {}{} --finish", destination, selection.text())};
  target->choose_job(spec.name);
  ClosingJob job(cluster, std::move(spec), checksum(destination) | 1U, std::move(*target));
  if (const Result<void> quiet = job.check_no_conflicting_job(); !quiet) return quiet.error();
  return job;
}

Result<void> ClosingJob::refresh() {
  Result<Target> target = survey(cluster_, spec_.name);
  if (!target) return target.error();
  target_ = std::move(*target);
  return check_no_conflicting_job();
}

bool ClosingJob::owns_closed_slots(std::size_t shard) const {
  return (target_.layout.units_of(shard) & units_of(spec_.databases)).any();
}

bool ClosingJob::is_closed_by(std::uint64_t run) const {
  for (std::size_t index = 0; index < target_.shards.size(); ++index) {
    const std::optional<LoadJob>& job = target_.shards[index].job;
    if (owns_closed_slots(index) && !(job && job->is_open() && job->spec.run == run)) return false;
  }
  return true;
}

bool ClosingJob::is_closed() const {
  const LoadJob* job = target_.open_job();
  return job != nullptr && is_closed_by(job->spec.run);
}

const LoadJob* ClosingJob::finished() const {
  for (const TargetShard& shard : target_.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.is_open() && is_export(job.spec) && job.finish.number != 0 &&
          job.spec.databases.meets(spec_.databases))
        return &job;
    }
  }
  return nullptr;
}

bool ClosingJob::is_finished_here() const {
  return is_closed() && finished() != nullptr && finished()->finish.number == destination_id_;
}

// Fails if a restore or import conflicts with the export. An import that follows a Redis always conflicts:
// that Redis may be the export's destination, and the import would then copy the flush of --replace into the
// cluster.
Result<void> ClosingJob::check_no_conflicting_job() const {
  for (const LoadSpec& other : target_.all_open_jobs()) {
    if (is_export(other) || !(other.has_commands || other.databases.meets(spec_.databases))) continue;
    return Error{fmt::format(
        "`ringhold {}` has not ended: {}, or give it up with `ringhold {} --abort --job {}`", other.title,
        other.has_commands ? "end it with `ringhold import --finish`" : "wait for it",
        other.title.substr(0, other.title.find(' ')), other.id())};
  }
  return {};
}

Result<void> ClosingJob::check_can_close() const {
  const Result<void> alone = LoadRun::check_no_other_job(target_, spec_);
  return alone ? LoadRun::check_moves_can_end(target_, spec_) : alone;
}

Result<void> ClosingJob::close(Progress& progress) {
  if (Result<void> asked = refresh(); !asked) return asked;
  // Keep the job's run id, because beginning the job again would erase the record that an export has
  // succeeded.
  if (is_closed() && finished() != nullptr) {
    spec_.run = target_.open_job()->spec.run;
    return {};
  }
  const bool was_open = target_.open_job() == nullptr;
  has_tried_to_close_ = true;
  Result<Target> closed = begin_without_steps(cluster_, progress, spec_);
  if (!closed) return closed.error();
  target_ = std::move(*closed);
  may_reopen_ = was_open;
  progress.say("the cluster is closed to clients; `ringhold export --abort` opens it again");
  return {};
}

Result<void> ClosingJob::check_still_closed() {
  if (Result<void> asked = refresh(); !asked) return asked;
  if (is_closed_by(spec_.run)) return {};
  return Error{
      "the export may lack writes, because a cache has restarted, somebody has used --abort, or another "
      "export has taken over"};
}

Result<void> ClosingJob::mark_finished() {
  may_reopen_ = false;
  return cluster_.tasks().run_all(target_.shards.size(), limits::kShardsAtOnce, [this](std::size_t index) {
    if (!owns_closed_slots(index)) return Result<void>();
    ShardLink link(cluster_, target_.shards[index].name);
    const Result<std::string> marked =
        link.call_for_text({"LOAD", "FINISH", link.shard().id, std::to_string(spec_.run),
                            std::to_string(destination_id_), "WAIT"});
    return marked ? Result<void>() : marked.error();
  });
}

std::string ClosingJob::reopen() {
  if (!has_tried_to_close_ && target_.open_job() == nullptr) return {};
  const bool is_taken_over = target_.open_job() != nullptr && target_.open_job()->spec.run != spec_.run;
  if (may_reopen_ && !is_taken_over && end_run(cluster_, target_, spec_.run, /*is_done=*/false))
    return "The cluster is open again, and has all its keys";
  return fmt::format("The cluster {} closed; `ringhold export --abort` opens it with all its keys",
                     has_tried_to_close_ ? "may still be" : "stays");
}

Result<Report> abort_export(Cluster& cluster, const JobChoice& choice) {
  Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  Target target{*layout, std::vector<TargetShard>(layout->shards.size())};
  Result<void> outcome;
  static_cast<void>(cluster.tasks().run_all(target.shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
    ShardLink link(cluster, layout->shards[at]);
    Result<LoadStatus> status = load_status(link);
    if (!status) outcome = status.error();
    if (status) target.shards[at] = {.name = link.shard(), .info = {}, .status = std::move(*status)};
    return Result<void>();
  }));
  std::vector<LoadSpec> open = target.all_open_jobs();
  std::erase_if(open, [](const LoadSpec& spec) { return !is_export(spec); });
  const Result<std::optional<LoadSpec>> chosen = choice.among(open);
  if (!chosen) return chosen.error();
  if (!*chosen && !open.empty()) return no_such_job(open);
  if (*chosen) target.choose_job((*chosen)->name);
  bool was_finished = false;
  for (const TargetShard& shard : target.shards) {
    if (!shard.job || !shard.job->is_open()) continue;
    was_finished = was_finished || shard.job->finish.number != 0;
    const Result<void> ended =
        end_run(cluster, {target.layout, {shard}}, shard.job->spec.run, /*is_done=*/false);
    if (!ended) outcome = ended;
  }
  if (!outcome)
    return Error{outcome.error().message +
                 ". The other shards are open; repeat the command when that one is back"};
  Report report;
  report.fields.flag("aborted", chosen->has_value());
  report.lines.emplace_back(*chosen ? "the cluster is open again, and has all its keys"
                                    : "no export has closed the cluster");
  if (was_finished)
    report.lines.emplace_back(
        "the export had finished: what was written to Redis since then is not in the cluster");
  return report;
}

}  // namespace ringhold::transfer
