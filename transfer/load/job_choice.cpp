#include "transfer/load/job_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

namespace {

std::string list_jobs(const std::vector<LoadSpec>& jobs) {
  std::string list;
  for (const LoadSpec& job : jobs)
    list += fmt::format("{}--job {} for `ringhold {}`", list.empty() ? "" : "; ", job.id(), job.title);
  return list;
}

// Returns the text by which a source is recognised in a job's title. The title contains the absolute path of
// an archive, so only the last component of a path is compared.
std::string title_phrase_of(std::string place) {
  while (place.size() > 1 && place.ends_with('/')) place.pop_back();
  return place.find("://") != std::string::npos ? place : place.substr(place.rfind('/') + 1);
}

}  // namespace

JobChoice::JobChoice(std::string id, const std::vector<std::string>& places, const Selection& selection)
    : id_(std::move(id)) {
  // An id identifies the job exactly, so the other arguments are ignored.
  if (!id_.empty()) return;
  if (!places.empty()) phrases_.push_back(title_phrase_of(places.front()));
  const std::string options = selection.text();
  for (std::size_t at = 0; at < options.size();) {
    const std::size_t end = std::min(options.find(" --", at + 1), options.size());
    phrases_.push_back(options.substr(at + 1, end - at - 1));
    at = end;
  }
}

bool JobChoice::fits(const LoadSpec& spec) const {
  // A source is quoted only if it has to be, so the quotes are not compared.
  const auto unquoted = [](std::string text) {
    std::erase_if(text, [](char c) { return c == '\'' || c == '\\'; });
    return text;
  };
  const std::string title = unquoted(spec.title) + " ";
  const auto is_in_title = [&](const std::string& given) {
    const std::string phrase = unquoted(given);
    return std::ranges::any_of(
        std::initializer_list<std::string>{" " + phrase + " ", "/" + phrase + " ", " " + phrase + "/ ",
                                           "/" + phrase + "/ "},
        [&title](const std::string& form) { return title.find(form) != std::string::npos; });
  };
  return (id_.empty() || equals_ignore_case(id_, spec.id())) && std::ranges::all_of(phrases_, is_in_title);
}

Result<std::optional<LoadSpec>> JobChoice::among(std::vector<LoadSpec> jobs) const {
  std::erase_if(jobs, [this](const LoadSpec& job) { return !fits(job); });
  if (jobs.size() > 1)
    return Error{"several jobs are open; nothing was changed. Choose one: " + list_jobs(jobs)};
  return jobs.empty() ? std::nullopt : std::optional(std::move(jobs.front()));
}

Error no_such_job(const std::vector<LoadSpec>& open) {
  return Error{"no such job is open; nothing was changed. These are: " + list_jobs(open)};
}

Error closed_by_export_error(const LoadSpec& job) {
  return Error{
      fmt::format("`ringhold {}` has closed the cluster: open it with `ringhold export --abort --job {}`",
                  job.title, job.id())};
}

Result<Report> abort_load(Cluster& cluster, const JobChoice& choice) {
  Result<Target> target = survey(cluster);
  if (!target) return target.error();
  const std::vector<LoadSpec> open = target->all_open_jobs();
  Report report;
  report.fields.flag("aborted", !open.empty());
  if (open.empty()) {
    report.lines.emplace_back("no restore or import is open");
    return report;
  }
  const Result<std::optional<LoadSpec>> chosen = choice.among(open);
  if (!chosen) return chosen.error();
  if (!*chosen) return no_such_job(open);
  if (is_export(**chosen)) return closed_by_export_error(**chosen);
  target->choose_job((*chosen)->name);
  // If some shards have already ended the job, they serve clients and keep the loaded keys. In that case,
  // every other shard that has received all its keys keeps them too.
  const bool is_ending = is_partly_done(*target);
  DatabaseSet emptied;
  for (const TargetShard& shard : target->shards) {
    const std::optional<LoadJob>& job = shard.job;
    if (!job || !job->is_open()) continue;
    const bool is_done = is_ending && job->is_complete && job->error.empty();
    if (!is_done && job->closes() && job->phase != LoadPhase::kBegun) emptied.add(job->spec.databases);
    if (const Result<void> ended = end_run(cluster, {target->layout, {shard}}, job->spec.run, is_done);
        !ended)
      return ended.error();
  }
  report.lines.push_back(fmt::format("gave up `ringhold {}`", (*chosen)->title));
  if (emptied.any())
    report.lines.back() +=
        fmt::format("; {}emptied {}", is_ending ? "some shards have " : "", describe(emptied));
  if (emptied.any() && (*chosen)->title.find(" --replace") != std::string::npos)
    report.lines.emplace_back(
        "`ringhold undo-flush` brings back what --replace has deleted, if the shards keep it");
  return report;
}

}  // namespace ringhold::transfer
