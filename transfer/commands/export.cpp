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

// Runs the steps of an export. `closing` closes the cluster to clients, and is null without --finish.
Result<Report> export_keys(const Context& context, ExportDestination& destination, ClosingJob* closing) {
  const bool is_dry_run = context.request.load.is_dry_run;
  Result<std::optional<Report>> prepared = destination.prepare();
  if (!prepared) return prepared.error();
  if (*prepared) return std::move(**prepared);
  if (const Result<void> free = closing != nullptr ? closing->check_can_close() : Result<void>(); !free)
    return free.error();
  ExportSource source(context);
  if (is_dry_run || (closing != nullptr && !closing->is_closed())) {
    if (const Result<void> taken = source.refresh(); !taken) return taken.error();
    Result<Report> plan = destination.dry_run(source);
    if (has_succeeded(plan) && closing != nullptr) plan->lines.emplace_back("would close the cluster first");
    if (is_dry_run || !has_succeeded(plan)) return plan;
  }
  Result<void> done = closing != nullptr ? closing->close(context.progress) : Result<void>();
  if (done) done = source.refresh();
  if (!done) return done.error();
  Result<Report> report = destination.write(source);
  if (!has_succeeded(report)) return report;
  if (closing != nullptr) done = closing->check_still_closed();
  if (closing != nullptr && done) done = closing->mark_finished();
  if (done) done = destination.commit();
  if (!done) return done.error();
  report->fields.flag("finished", closing != nullptr);
  if (closing != nullptr)
    report->lines.emplace_back("the export has every acknowledged write, and the cluster stays closed");
  return report;
}

}  // namespace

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
