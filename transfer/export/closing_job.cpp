#include "transfer/export/closing_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/shell_word.h"
#include "transfer/export/limits.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kWholeCluster = "the cluster";

std::string name_closed_part(DatabaseSet databases, const Layout& layout) {
  const TenantTable tenants = layout.tenants();
  if (databases == DatabaseSet::shared())
    return std::string(tenants.all().empty() ? kWholeCluster : "the cluster without its tenants");
  return fmt::format("a part of the cluster ({})", describe(databases, tenants));
}

// Replaces a shard's DISPLACED error, which says nothing to the user, with advice.
Error explain_displacement(const Error& error) {
  if (error.message.find(kLoadDisplaced) == std::string::npos) return error;
  return Error{
      "another export has taken over, or somebody has used --abort: let the other export end, and repeat the "
      "command only if that one fails"};
}

}  // namespace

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
                .title = fmt::format("export {}{} --finish", shell_word(destination), selection.text())};
  target->choose_job(spec.name);
  ClosingJob job(cluster, std::move(spec), std::move(*target));
  job.compare_lives();
  if (const Result<void> quiet = job.check_no_conflicting_job(); !quiet) return quiet.error();
  return job;
}

Result<void> ClosingJob::refresh() {
  Result<Target> target = survey(cluster_, spec_.name);
  if (!target) return target.error();
  target_ = std::move(*target);
  compare_lives();
  return check_no_conflicting_job();
}

void ClosingJob::compare_lives() {
  for (std::size_t index = 0; index < target_.shards.size(); ++index) {
    const TargetShard& shard = target_.shards[index];
    if (owns_closed_slots(index)) lives_.try_emplace(shard.name.id, shard.info.life);
    const auto first = lives_.find(shard.name.id);
    if (first != lives_.end() && first->second != shard.info.life) restarted_cache_ = shard.name.name;
  }
}

Result<void> ClosingJob::check_no_cache_restarted() {
  if (Result<void> asked = refresh(); !asked || restarted_cache_.empty()) return asked;
  return Error{fmt::format(
      "the export may lack writes, because a cache has restarted: if shard '{}' has crashed, it has lost the "
      "writes since its last backup. Repeat the command to export the keys that it has now",
      restarted_cache_)};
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
  return find_finished_export(target_, spec_.databases);
}

bool ClosingJob::closes_everything() const {
  return subject() == kWholeCluster;
}

std::string ClosingJob::subject() const {
  return name_closed_part(spec_.databases, target_.layout);
}

DatabaseSet ClosingJob::keys_left_out() const {
  DatabaseSet closed = spec_.databases;
  for (const LoadSpec& other : target_.all_open_jobs()) {
    if (is_export(other)) closed.add(other.databases);
  }
  return target_.filled(without(DatabaseSet::all(), closed));
}

std::string ClosingJob::describe_keys_left_out() const {
  const DatabaseSet databases = keys_left_out();
  return databases.any() ? describe(databases, target_.layout.tenants()) : std::string();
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
  if (Result<void> asked = check_no_cache_restarted(); !asked) return asked;
  // Keep the job's run id, because beginning the job again would erase the record that an export has
  // succeeded.
  if (is_closed() && finished() != nullptr) {
    spec_.run = target_.open_job()->spec.run;
    return {};
  }
  const bool was_open = target_.open_job() == nullptr;
  has_tried_to_close_ = true;
  Result<Target> closed = begin_without_steps(cluster_, progress, spec_);
  if (!closed) return explain_displacement(closed.error());
  target_ = std::move(*closed);
  compare_lives();
  may_reopen_ = was_open;
  progress.say(subject() + " is closed to clients; `ringhold export --abort` opens it again");
  return {};
}

Result<void> ClosingJob::check_still_closed() {
  if (Result<void> asked = refresh(); !asked) return asked;
  if (is_closed_by(spec_.run)) return {};
  return Error{
      "the export may lack writes, because a cache has restarted without a backup file, somebody has used "
      "--abort, or another "
      "export has taken over"};
}

Result<void> ClosingJob::mark_finished() {
  may_reopen_ = false;
  return cluster_.tasks().run_all(target_.shards.size(), limits::kShardsAtOnce, [this](std::size_t index) {
    if (!owns_closed_slots(index)) return Result<void>();
    ShardLink link(cluster_, target_.shards[index].name);
    // Any request number but 0 marks the job as finished.
    const Result<std::string> marked =
        link.call_for_text({"LOAD", "FINISH", link.shard().id, std::to_string(spec_.run), "1", "WAIT"});
    return marked ? Result<void>() : explain_displacement(marked.error());
  });
}

std::string ClosingJob::reopen() {
  if (!has_tried_to_close_ && target_.open_job() == nullptr) return {};
  const bool is_taken_over = target_.open_job() != nullptr && target_.open_job()->spec.run != spec_.run;
  std::string closed_part = subject();
  closed_part.front() = static_cast<char>(std::toupper(closed_part.front()));
  if (may_reopen_ && !is_taken_over && end_run(cluster_, target_, spec_.run, /*is_done=*/false))
    return closed_part +
           (restarted_cache_.empty() ? " is open again, and has all its keys" : " is open again");
  const char* state = has_tried_to_close_ ? "may still be closed"
                      : is_closed()       ? "stays closed"
                                    : "is closed at only some of its shards, and the others accept writes";
  return fmt::format("{} {}; `ringhold export --abort` opens it with all its keys", closed_part, state);
}

const LoadJob* find_finished_export(const Target& target, DatabaseSet databases) {
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.is_open() && is_export(job.spec) && job.finish.number != 0 &&
          job.spec.databases.meets(databases))
        return &job;
    }
  }
  return nullptr;
}

Result<Report> abort_export(Cluster& cluster, const JobChoice& choice) {
  Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  Target target{*layout, std::vector<TargetShard>(layout->shards.size())};
  Result<void> outcome;
  static_cast<void>(cluster.tasks().run_all(target.shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
    ShardLink link(cluster, layout->shards[at]);
    Result<LoadStatus> status = load_status(link, limits::kExportAbortTimeout);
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
  Report report;
  if (outcome) {
    report.fields.flag("aborted", chosen->has_value());
    report.lines.push_back(*chosen ? name_closed_part((*chosen)->databases, *layout) +
                                         " is open again, and has all its keys"
                                   : "no export has closed the cluster");
  } else {
    report.failure =
        outcome.error().message + ". The other shards are open; repeat the command when that one is back";
  }
  if (was_finished)
    report.lines.emplace_back(
        "the export had finished: what was written to Redis since then is not in the cluster");
  for (const LoadSpec& other : open) {
    if (other.name == (*chosen)->name) continue;
    report.lines.push_back(fmt::format("{} stays closed; `ringhold export --abort --job {}` opens it",
                                       name_closed_part(other.databases, *layout), other.id()));
  }
  return report;
}

}  // namespace ringhold::transfer
