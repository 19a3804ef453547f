// ringhold undo-flush: loads the keys that a flush has deleted, from the files that the replicas keep.
#include "transfer/commands/undo_flush.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/archive/flushes.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/flushes/flush_source.h"

namespace ringhold::transfer {

namespace {

// Beside the unusual ones, a question lists only the newest flushes.
constexpr std::size_t kNewestFlushesShown = 10;

// A flush, with what the request wants of it.
struct Candidate {
  const KeptFlush* flush = nullptr;
  Selection selection;
  DatabaseSet databases;
  std::string obstacle;  // that --partial cannot overcome

  std::uint64_t keys() const { return flush->keys(databases); }
  UnixMs kept_until() const { return obstacle.empty() ? flush->kept_until(databases) : 0; }
  std::string missing() const { return obstacle.empty() ? flush->what_is_missing(databases) : obstacle; }
};

// Nullopt if the request is not about that flush.
std::optional<Candidate> candidate_of(const KeptFlush& flush, Selection selection,
                                      const TenantTable& tenants) {
  const FlushRecord& record = flush.first();
  if (!selection.source_tenant().empty() && selection.source_tenant() != record.tenant_name)
    return std::nullopt;
  if (record.tenant != kNoTenant) {
    // Its databases may be another tenant's by now.
    const Tenant* tenant = tenants.find(record.tenant);
    if (tenant == nullptr) return Candidate{&flush, {}, record.databases, "its tenant was dropped"};
    if (selection.source_tenant().empty() && !selection.set_tenant(tenant->name)) return std::nullopt;
    selection.read_from(*tenant);
    selection.write_into(*tenant);
  }
  const DatabaseSet databases = record.databases & selection.sources();
  if (!databases.any()) return std::nullopt;
  selection.take_only(databases);
  return Candidate{&flush, std::move(selection), databases, {}};
}

std::vector<Candidate> candidates_of(const KeptFlushes& found, const Selection& selection,
                                     const Layout& layout) {
  const TenantTable tenants = layout.tenants();
  std::vector<Candidate> candidates;
  for (const KeptFlush& flush : found.flushes) {
    if (auto one = candidate_of(flush, selection, tenants)) candidates.push_back(std::move(*one));
  }
  return candidates;
}

// The databases that had keys, by the numbers that their clients know.
std::string databases_text(const Candidate& one, const TenantTable& tenants) {
  const FlushRecord& record = one.flush->first();
  if (record.tenant != kNoTenant && tenants.find(record.tenant) == nullptr) return "its databases";
  DatabaseSet numbers;
  for (const FlushPart& part : one.flush->parts) {
    for (const auto& [database, keys] : part.record.keys) {
      if (!one.databases.has(database)) continue;
      numbers.add(database.is_for_tenants() ? Database{static_cast<std::uint8_t>(tenants.number_of(database))}
                                            : database);
    }
  }
  return describe(numbers);
}

std::string line_of(const Candidate& one, const TenantTable& tenants) {
  const std::string& tenant = one.flush->first().tenant_name;
  const std::string missing = one.missing();
  const std::string state = missing.empty()         ? "kept until " + format_time(one.kept_until())
                            : one.kept_until() != 0 ? "in part: " + missing
                                                    : "lost: " + missing;
  return fmt::format("{}  {} of {}{}; {}", format_time(one.flush->time), counted(one.keys(), "key"),
                     databases_text(one, tenants), tenant.empty() ? "" : " of tenant " + tenant, state);
}

Report list_of(const std::vector<Candidate>& candidates, const TenantTable& tenants) {
  Report report;
  std::vector<JsonObject> flushes;
  for (const Candidate& one : candidates) {
    report.lines.push_back(line_of(one, tenants));
    JsonObject& fields = flushes.emplace_back();
    fields.time("time", one.flush->time)
        .text("databases", databases_text(one, tenants))
        .number("keys", one.keys());
    fields.time("kept_until", one.kept_until());
    if (const std::string& tenant = one.flush->first().tenant_name; !tenant.empty())
      fields.text("tenant", tenant);
    if (const std::string missing = one.missing(); !missing.empty()) fields.text("missing", missing);
  }
  if (candidates.empty()) report.lines.emplace_back("the shards keep no flush");
  report.fields.list("flushes", flushes);
  return report;
}

// Shows them, and returns those that it has shown.
std::vector<Candidate> show(const std::vector<Candidate>& candidates, const TenantTable& tenants,
                            Progress& progress) {
  std::vector<Candidate> shown;
  for (std::size_t at = 0; at < candidates.size(); ++at) {
    const std::vector<FlushPart>& parts = candidates[at].flush->parts;
    const auto is_unusual = [](const FlushPart& part) { return part.record.is_unusual; };
    if (at + kNewestFlushesShown < candidates.size() && std::none_of(parts.begin(), parts.end(), is_unusual))
      continue;
    shown.push_back(candidates[at]);
    progress.say(fmt::format("{:>3}  {}", shown.size(), line_of(shown.back(), tenants)));
  }
  if (const std::size_t more = candidates.size() - shown.size(); more > 0)
    progress.say(fmt::format("--list also shows {} more, which repeat earlier ones", more));
  return shown;
}

Result<Candidate> find_named(const std::vector<Candidate>& candidates, const std::string& name) {
  if (equals_ignore_case(name, kNewestFlush)) return candidates.back();
  const Result<UnixMs> time = parse_time(name, 0);
  const auto found = std::find_if(candidates.begin(), candidates.end(),
                                  [&time](const Candidate& one) { return time && one.flush->time == *time; });
  if (found != candidates.end()) return *found;
  return Error{fmt::format("the shards keep no flush of {}; --list shows their times", name)};
}

Result<Candidate> choose(const Context& context, const std::vector<Candidate>& candidates,
                         const TenantTable& tenants, bool knows_all) {
  const Request& request = context.request;
  if (!knows_all && request.load.existing == Existing::kReplace &&
      equals_ignore_case(request.flush, kNewestFlush))
    return Error{
        "a replica that does not answer may know a newer flush; nothing was changed. Name the flush by its "
        "time"};
  if (!request.flush.empty()) return find_named(candidates, request.flush);
  const std::vector<Candidate> shown = show(candidates, tenants, context.progress);
  const bool is_one = candidates.size() == 1;
  if (is_one && knows_all && (request.yes || request.load.is_dry_run)) return shown.front();
  const auto& ask = context.surroundings.ask;
  const std::optional<std::string> answer =
      !ask || request.yes ? std::nullopt
                          : ask(is_one ? "Bring these keys back? [y/N] "
                                       : "Undo which flush? Its number, or Enter for none: ");
  if (!answer) return Error{"nothing was changed: name the flush with --flush TIME, or say --flush newest"};
  const bool is_yes = is_one && (equals_ignore_case(*answer, "y") || equals_ignore_case(*answer, "yes"));
  const std::uint64_t number = is_yes ? 1 : parse_uint64(*answer).value_or(0);
  if (number == 0 || number > shown.size()) return Error{"nothing was changed"};
  return shown[number - 1];
}

OpenedSource source_of(Tasks& tasks, const Candidate& one) {
  const UnixMs moment = one.flush->time - 1;
  return {.source = make_flush_source(tasks, *one.flush, one.databases),
          .moment = moment,
          .moment_by_clock = moment,
          .same_if = SameLoad::kByMoment,
          .complete = one.selection.targets(/*with_one_redis=*/true),
          .selection = one.selection};
}

Result<void> check_complete(const Context& context, const Candidate& one) {
  const std::string missing = one.missing();
  if (const std::string unknown = one.flush->what_is_unknown(one.databases);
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
    return Error{
        fmt::format("that flush can be undone only in part: {}; nothing was changed. Name a server or data "
                    "directory of a shard that has left, or say --partial",
                    missing)};
  }
  context.progress.warn("some keys stay away: " + missing);
  return {};
}

}  // namespace

Result<Report> run_undo_flush(const Context& context) {
  const Request& request = context.request;
  if (request.abort) return run_restore(context);
  const Result<Layout> layout = context.cluster.layout();
  const Result<KeptFlushes> found =
      layout ? find_kept_flushes(context.cluster, *layout, request.places, request.partial) : layout.error();
  if (!found) return found.error();
  for (const std::string& why : found->unheard) context.progress.warn(why + "; it may know further flushes");
  std::vector<Candidate> candidates = candidates_of(*found, request.load.selection, *layout);
  std::erase_if(candidates, [](const Candidate& one) { return one.keys() == 0; });
  const TenantTable tenants = layout->tenants();
  if (request.list) return list_of(candidates, tenants);
  if (candidates.empty())
    return Error{
        "the shards keep no such flush. Caches keep none, and durable shards for --keep-flushed; a backup "
        "may have the keys"};
  const Result<Candidate> chosen = choose(context, candidates, tenants, found->unheard.empty());
  if (const Result<void> complete = chosen ? check_complete(context, *chosen) : chosen.error(); !complete)
    return complete.error();

  LoadRequest load = request.load;
  if (load.existing == Existing::kRefuse) load.existing = Existing::kKeep;
  load.title = "undo-flush";
  for (const std::string& place : request.places) load.title += " " + place;
  load.options =
      fmt::format(" --flush {}{}", format_time(chosen->flush->time), request.partial ? " --partial" : "");
  return load_source(context.cluster, context.progress, load,
                     [&](const Target& /*target*/, UnixMs /*moment*/) -> Result<OpenedSource> {
                       return source_of(context.tasks, *chosen);
                     });
}

std::optional<OpenedSource> open_newest_flush(const Context& context, const Layout& layout, UnixMs not_before,
                                              UnixMs moment) {
  const Selection& selection = context.request.load.selection;
  const Result<KeptFlushes> found = find_kept_flushes(context.cluster, layout, {}, /*is_partial=*/false);
  if (!found) return std::nullopt;
  std::vector<Candidate> candidates = candidates_of(*found, selection, layout);
  std::erase_if(candidates, [&](const Candidate& one) {
    return one.flush->first().tenant_name != selection.source_tenant() ||
           (moment != 0 && one.flush->time != moment + 1);
  });
  if (candidates.empty() || candidates.back().flush->time < not_before) return std::nullopt;
  // A later flush may be known only to a replica that is silent, or to one that has left the topology since.
  const KeptFlush& last = *candidates.back().flush;
  const bool is_newest = found->unheard.empty() && last.first().epoch == layout.version().epoch.value &&
                         context.tasks.wall_ms() - last.time < found->least_keep.count();
  if (!is_newest && moment == 0) {
    context.progress.say(
        fmt::format("the shards keep a flush of {}, which may not be the newest: see `ringhold undo-flush`",
                    format_time(last.time)));
    return std::nullopt;
  }
  const Flush newest{candidates.back().flush->time, candidates.back().databases};
  // As in an archive, a flush that was repeated at once counts from its first time.
  const auto first = std::find_if(candidates.begin(), candidates.end(), [&newest](const Candidate& one) {
    return one.keys() > 0 && are_one_flush(newest, {one.flush->time, one.databases});
  });
  if (first == candidates.end() || !first->missing().empty() ||
      !first->flush->what_is_unknown(first->databases).empty())
    return std::nullopt;
  context.progress.say(
      fmt::format("the archive does not reach the flush of {}: taking its keys from the shards",
                  format_time(first->flush->time)));
  return source_of(context.tasks, *first);
}

}  // namespace ringhold::transfer
