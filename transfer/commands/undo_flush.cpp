// Implements `ringhold undo-flush`, which loads the keys that a flush has deleted from the files that the
// replicas keep.
#include "transfer/commands/undo_flush.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/text.h"
#include "transfer/archive/flushes.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/flush_choice.h"
#include "transfer/commands/tenants.h"
#include "transfer/flushes/flush_source.h"

namespace ringhold::transfer {

namespace {

constexpr const char* kForgetTitle = "undo-flush --forget";

void add_marks(const KeptFlush& flush, FlushMark::Kind kind, DatabaseSet databases,
               std::vector<ShardMark>& marks) {
  for (const FlushPart& part : flush.parts)
    marks.push_back({part.shard, {kind, part.record.id, part.entry.index.value, part.number, databases}});
}

// True if the keys return to their own databases. Loading them into another database, or with --match, does
// not count as undoing the flush.
bool undoes_in_place(const Selection& selection) {
  return !selection.renames() && !selection.has_match();
}

// Returns the unused database numbers of `tenant`, in descending order. If `tenant` is null, it considers the
// databases that belong to no tenant.
std::vector<int> free_numbers(const Target& target, const LoadPlan& plan, const Tenant* tenant) {
  DatabaseSet taken;
  for (const DatabasePlan& one : plan.databases()) taken.add(one.database);
  for (const LoadSpec& job : target.all_open_jobs()) taken.add(job.databases);
  std::vector<int> numbers;
  for (std::uint8_t number = kSelectableDatabases - 1; number > 0; --number) {
    const Database database = tenant != nullptr ? tenant->databases[number] : Database{number};
    if (!database.is_whole() || !taken.has(database)) numbers.push_back(number);
  }
  return numbers;
}

// Some keys were written again after the flush, and were not overwritten. For each database with such keys,
// this suggests a command that loads the old state into a free database.
void advise_on_staying_keys(const Context& context, const Candidate& one, const Selection& selection,
                            const Target& target, const LoadPlan& plan, Report& report) {
  const LoadRequest load = load_to_undo(context.request, one);
  // The number of free database numbers that are already suggested.
  std::map<const Tenant*, std::size_t> given;
  std::vector<std::string> commands;
  one.databases.for_each([&](Database source) {
    const std::optional<Database> place = selection.target_of(source_database(source));
    if (!place || plan.keys_in_both.count(*place) == 0) return;
    const Tenant* tenant = plan.tenants.owner(*place);
    const std::vector<int> free = free_numbers(target, plan, tenant);
    const std::size_t next = given[tenant]++;
    commands.push_back(fmt::format("ringhold {0}{1}{2} --database {3},{3}={4}", load.title, load.options,
                                   tenant != nullptr ? " --tenant " + tenant->name : "",
                                   option_name(source, one.tenants),
                                   next < free.size() ? std::to_string(free[next]) : "N"));
    report.lines.push_back(
        fmt::format("to load the old state of {} into {}:", describe(source, one.tenants),
                    next < free.size() ? "a free database" : "a database N, which you must free first"));
    report.lines.push_back("  " + commands.back());
  });
  report.fields.texts("old_state_commands", commands);
  context.progress.warn(
      fmt::format("clients or loads have written {} again, whose old content does not come back. {} "
                  "would put the old state in place of the present one",
                  counted(plan.keys_in_both.count(), "key"),
                  plan.may_replace && !context.request.partial ? "--replace" : "--merge overwrite"));
}

// Returns the flush's deleted keys as a source. `replaced` is the subset of the flush's databases that
// --replace empties.
Result<OpenedSource> source_of(const Context& context, const Candidate& one, DatabaseSet replaced) {
  Selection selection = one.selection;
  if (const Result<void> found = select_flushed_tenants(context, one.tenants, replaced, selection); !found)
    return found.error();
  const UnixMs moment = one.flush->time - 1;
  OpenedSource opened{.source = make_flush_source(context.tasks, *one.flush, one.databases),
                      .moment = moment,
                      .moment_by_clock = moment,
                      .same_if = SameLoad::kByFlush,
                      .is_earlier_state = true,
                      .scope = {.known_empty = selection.targets_of(replaced)},
                      .selection = selection};
  if (undoes_in_place(selection) && one.missing().empty())
    add_marks(*one.flush, FlushMark::Kind::kUndone, one.databases, opened.marks);
  return opened;
}

Result<void> check_complete(const Context& context, const Candidate& one) {
  const std::string missing = one.missing();
  if (const std::string unknown = one.flush->describe_unknown(one.databases);
      missing.empty() && !unknown.empty()) {
    if (context.request.load.existing == Existing::kReplace)
      return Error{
          fmt::format("--replace would also delete the keys of {} that this flush has left alone", unknown)};
    context.progress.warn(
        fmt::format("this flush was sent to one data server, which did not have {}", unknown));
  }
  if (missing.empty()) return {};
  if (one.kept_until() == 0)
    return Error{fmt::format("that flush cannot be undone: {}. A backup may have its keys", missing)};
  if (!context.request.partial) {
    return Error{fmt::format(
        "that flush can be undone only in part: {}; nothing was changed. Name a server or data "
        "directory of a shard that has left, or say --partial{}",
        missing, context.request.load.existing == Existing::kReplace ? " in place of --replace" : "")};
  }
  context.progress.warn("some keys stay away: " + missing);
  return {};
}

Result<Report> undo(const Context& context, const FlushChoice& choice) {
  const Candidate& one = choice.candidate;
  if (const Result<void> complete = check_complete(context, one); !complete) return complete.error();
  LoadRequest load = load_to_undo(context.request, one);
  load.always_asks = !choice.is_confirmed;
  // --replace empties only the databases that the flush has changed. Another application may have started to
  // use one of the others since.
  DatabaseSet changed = one.flush->filled();
  changed.add(one.flush->loaded());
  Result<Report> report =
      load_source(context.cluster, context.progress, load, [&](const Target& /*target*/, UnixMs /*moment*/) {
        Result<OpenedSource> opened = source_of(context, one, changed & one.databases);
        if (!opened) return opened;
        opened->advise = [&, selection = opened->selection.value_or(one.selection)](
                             const Target& target, const LoadPlan& plan, Report& out) {
          advise_on_staying_keys(context, one, selection, target, plan, out);
        };
        return opened;
      });
  if (report && report->failure.empty() && one.cause() == FlushCause::kDrop)
    report->lines.push_back(
        fmt::format("the tenant's users do not come back: `ringhold tenant add {}` makes one",
                    one.selection.source_tenant()));
  return report;
}

// Returns an error unless the request covers the whole flush, and every shard that keeps the flush can be
// told to forget it.
Result<void> check_can_forget(const Candidate& one, const Target& target) {
  if (without(one.flush->filled(), one.databases).any())
    return Error{fmt::format(
        "flush {} is still kept, since it also has other keys: forget it without --tenant and --database",
        one.number)};
  for (const FlushPart& part : one.flush->parts) {
    const auto is_its_shard = [&part](const TargetShard& shard) { return shard.info.shard == part.shard; };
    if (part.kept_until != 0 && std::ranges::none_of(target.shards, is_its_shard))
      return Error{fmt::format("flush {} is still kept: shard '{}' has left", one.number, part.shard_name)};
  }
  return {};
}

Result<Report> forget(const Context& context, const std::vector<Candidate>& chosen) {
  const LoadRequest& load = context.request.load;
  const Result<Target> target = survey(context.cluster);
  if (!target) return target.error();
  Report report;
  LoadRun::Options job;
  std::uint64_t keys = 0;
  for (const Candidate& one : chosen) {
    if (const Result<void> possible = check_can_forget(one, *target); !possible) {
      report.failure = possible.error().message;
      continue;
    }
    add_marks(*one.flush, FlushMark::Kind::kForgotten, {}, job.marks);
    report.lines.push_back(
        fmt::format("{} {}", load.is_dry_run ? "would forget" : "forgot", one.content_text()));
    keys += one.keys();
  }
  report.fields.number("forgotten", report.lines.size()).number("keys", keys);
  if (chosen.empty()) report.lines.emplace_back("the shards keep no such flush");
  if (job.marks.empty() || load.is_dry_run) return report;
  if (load.confirm && !context.request.flush.empty() &&
      !load.confirm(fmt::format("Give up {} for good?", counted(keys, "key"))))
    return Error{"nothing was changed"};
  if (const Result<void> done = run_empty_job(context.cluster, context.progress, kForgetTitle, job); !done)
    return done.error();
  return report;
}

}  // namespace

Result<Report> run_undo_flush(const Context& context) {
  const Request& request = context.request;
  if (request.abort) return run_restore(context);
  // Run a job without any keys first, as a barrier. A job begins only on shards with the newest topology, so
  // afterwards all shards know of a tenant that was just dropped.
  if (request.flush == kAllFlushes && !request.load.is_dry_run) {
    if (const Result<void> done = run_empty_job(context.cluster, context.progress, kForgetTitle, {}); !done)
      return done.error();
  }
  const Result<Layout> layout = context.cluster.layout();
  const Result<KeptFlushes> found =
      layout ? find_kept_flushes(context.cluster, *layout, request.places, request.partial) : layout.error();
  if (!found) return found.error();
  for (const std::string& why : found->replica_errors)
    context.progress.warn(why + "; it may know further flushes");
  std::vector<Candidate> candidates = candidates_of(*found, request.load.selection, *layout);
  std::erase_if(candidates, [](const Candidate& one) {
    return one.keys() + one.libraries() == 0 || one.flush->is_forgotten();
  });
  if (request.list) return list_flushes(candidates);
  if (request.flush == kAllFlushes) return forget(context, candidates);
  if (candidates.empty())
    return Error{
        "the shards keep no such flush. Caches keep none, and durable shards for --keep-flushed; a backup "
        "may have the keys"};
  const Result<FlushChoice> choice =
      choose_flush(context, std::move(candidates), found->replica_errors.empty());
  if (!choice) return choice.error();
  return request.load.forgets ? forget(context, {choice->candidate}) : undo(context, *choice);
}

std::vector<ShardMark> marks_of_undone(const Context& context, const Layout& layout, const Flush& flush) {
  const LoadRequest& load = context.request.load;
  if (load.is_dry_run || !undoes_in_place(load.selection)) return {};
  const Result<KeptFlushes> found = find_kept_flushes(context.cluster, layout, {}, /*is_partial=*/true);
  if (!found) return {};
  std::vector<ShardMark> marks;
  for (const KeptFlush& kept : found->flushes) {
    if (kept.first().time == flush.time && kept.first().cause == FlushCause::kCommand)
      add_marks(kept, FlushMark::Kind::kUndone, flush.databases, marks);
  }
  return marks;
}

std::optional<OpenedSource> open_newest_flush(const Context& context, const Layout& layout, UnixMs not_before,
                                              UnixMs moment) {
  const Selection& selection = context.request.load.selection;
  const Result<KeptFlushes> found = find_kept_flushes(context.cluster, layout, {}, /*is_partial=*/false);
  if (!found) return std::nullopt;
  std::vector<Candidate> candidates = candidates_of(*found, selection, layout);
  std::erase_if(candidates, [&](const Candidate& one) {
    return one.cause() != FlushCause::kCommand ||
           one.flush->first().tenant_name != selection.source_tenant() ||
           (moment != 0 && one.flush->time != moment + 1);
  });
  if (candidates.empty() || candidates.back().flush->time < not_before) return std::nullopt;
  // A later flush may be known only to a replica that does not answer, or that has left the topology since.
  const KeptFlush& last = *candidates.back().flush;
  const bool is_newest = found->replica_errors.empty() &&
                         last.first().epoch == layout.version().epoch.value &&
                         context.tasks.wall_ms() - last.time < found->min_keep_time.count();
  if (!is_newest && moment == 0) {
    context.progress.say(
        fmt::format("the shards keep a flush of {}, which may not be the newest: see `ringhold undo-flush`",
                    format_time(last.time)));
    return std::nullopt;
  }
  const Flush newest{candidates.back().flush->time, candidates.back().databases};
  // As with an archive, a flush that was repeated immediately is undone from its first occurrence.
  const auto first = std::find_if(candidates.begin(), candidates.end(), [&newest](const Candidate& one) {
    return one.keys() > 0 && are_one_flush(newest, {one.flush->time, one.databases});
  });
  if (first == candidates.end() || !first->missing().empty() ||
      !first->flush->describe_unknown(first->databases).empty())
    return std::nullopt;
  context.progress.say(
      fmt::format("the archive does not reach the flush of {}: taking its keys from the shards",
                  format_time(first->flush->time)));
  Result<OpenedSource> opened = source_of(context, *first, first->databases);
  return opened ? std::optional(std::move(*opened)) : std::nullopt;
}

}  // namespace ringhold::transfer
