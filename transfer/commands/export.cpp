// ringhold export: writes the keys of one point in time to an RDB file or a running Redis.
// transfer/export/README.md lists the steps, and what a failure of each step leaves behind.
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/export_destination.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

bool has_succeeded(const Result<Report>& report) {
  return report && report->failure.empty();
}

// Adds the lines that say what a successful --finish has covered, and what it has not.
void describe_finish(const ClosingJob& closing, const std::string& skipped, Report& report) {
  if (const std::string others = closing.describe_keys_left_out(); !others.empty())
    report.lines.push_back("not exported: the keys in " + others);
  report.lines.push_back(
      fmt::format("the export has every acknowledged write{}{}, and {} stays closed",
                  closing.closes_everything() ? "" : " to " + closing.subject(),
                  skipped.empty() ? "" : fmt::format(" except for the {} that --skip has left out", skipped),
                  closing.closes_everything() ? "the cluster" : "that part"));
}

// Runs the steps of an export. `closing` closes the cluster to clients, and is null without --finish.
Result<Report> export_keys(const Context& context, ExportDestination& destination, ClosingJob* closing) {
  const bool is_dry_run = context.request.load.is_dry_run;
  if (const Result<void> prepared = destination.prepare(); !prepared) return prepared.error();
  if (const Result<void> free = closing != nullptr ? closing->check_can_close() : Result<void>(); !free)
    return free.error();
  ExportSource source(context);
  // The plan comes first even if the cluster is closed already, because closing takes over a running export's job.
  if (is_dry_run || closing != nullptr) {
    if (const Result<void> taken = source.refresh(); !taken) return taken.error();
    Result<Report> plan = destination.dry_run(source);
    if (has_succeeded(plan) && closing != nullptr)
      plan->lines.push_back(fmt::format("would close {} first", closing->subject()));
    if (is_dry_run || !has_succeeded(plan)) return plan;
  }
  Result<void> done = closing != nullptr ? closing->close(context.progress) : Result<void>();
  if (done) done = source.refresh();
  if (closing != nullptr && done) done = closing->check_no_cache_restarted();
  if (!done) return done.error();
  Result<Report> report = destination.write(source);
  if (!has_succeeded(report)) return report;
  if (closing != nullptr) done = closing->check_still_closed();
  if (closing != nullptr && done) done = closing->mark_finished();
  if (done) done = destination.commit();
  if (!done) return done.error();
  report->fields.flag("finished", closing != nullptr);
  if (closing != nullptr) describe_finish(*closing, destination.describe_skipped(), *report);
  return report;
}

}  // namespace

Result<void> check_may_overwrite(const Context& context, bool is_unfinished) {
  const Request& request = context.request;
  if (request.load.again || (!request.from.empty() && is_unfinished)) return {};
  // Without a cluster, nothing records that applications have switched. The first advice is not --again, because
  // that would stay in the command line when the user repeats it.
  if (!request.from.empty())
    return Error{
        fmt::format("{} may have newer keys than the archive; nothing was changed. If its keys are outdated, "
                    "{} and repeat the "
                    "command, or add --again this once",
                    request.places.front(),
                    is_redis_url(request.places.front()) ? "delete them with FLUSHDB" : "delete the file")};
  const Result<Target> target = survey(context.cluster);
  if (!target) return target.error();
  const std::string& name = request.places.front();
  // Every finished export counts, whatever its destination was, because one server or file has many names.
  if (const LoadJob* finished = find_finished_export(*target, DatabaseSet::all())) {
    const bool is_other_part = is_redis_url(name) && !request.load.selection.source_tenant().empty();
    return Error{fmt::format(
        "`ringhold {}` has finished, so {} may have newer keys than the cluster; nothing was changed. {}To "
        "overwrite them all the same, say --replace --again",
        finished->spec.title, name,
        is_other_part ? "To keep them, export the tenant into an empty database with --database 0=N. " : "")};
  }
  return {};
}

Report export_report(std::string_view verb, std::string_view destination, const ExportSource::Counts& counts,
                     std::uint64_t bytes, UnixMs time) {
  Report report;
  report.lines.push_back(fmt::format("{} {} and {} to {} ({}), as of {}", verb, counted(counts.keys, "key"),
                                     counted(counts.libraries, "library"), destination, format_bytes(bytes),
                                     format_time(time)));
  report.fields.time("time", time).number("keys", counts.keys).number("libraries", counts.libraries);
  report.fields.number("bytes", bytes);
  return report;
}

Result<Report> run_export(const Context& context) {
  const Request& request = context.request;
  if (request.abort) return abort_export(context.cluster, context.job());
  const bool is_to_redis = is_redis_url(request.places.front());
  std::optional<ClosingJob> job;
  if (request.finish || (is_to_redis && request.from.empty())) {
    Result<ClosingJob> found =
        ClosingJob::inspect(context.cluster, request.places.front(), request.load.selection);
    if (!found) return found.error();
    job.emplace(std::move(*found));
  }
  const std::unique_ptr<ExportDestination> destination =
      is_to_redis ? make_redis_destination(context, job ? &*job : nullptr) : make_file_destination(context);
  Result<Report> outcome = export_keys(context, *destination, request.finish ? &*job : nullptr);
  if (has_succeeded(outcome)) return outcome;
  Report report = outcome ? std::move(*outcome) : Report{.failure = outcome.error().message};
  for (const std::string& state :
       {destination->clean_up_after_failure(), request.finish ? job->reopen() : std::string()}) {
    if (!state.empty()) report.failure += ". " + state;
  }
  return report;
}

}  // namespace ringhold::transfer
