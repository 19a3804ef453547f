#include "transfer/commands/flush_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

// The prompt lists this many of the newest flushes, and all older flushes that are marked as unusual.
constexpr std::size_t kNewestFlushesShown = 10;
// The user is warned of a larger flush within this time before the chosen flush. A mistaken flush is often
// repeated before it is noticed, and the repetition deletes only what was written in between.
constexpr std::chrono::milliseconds kJustBeforeTime = std::chrono::hours(1);

// Returns the tenant that owns all of `databases`, or null if there is no such tenant.
const Tenant* sole_owner(const TenantTable& tenants, DatabaseSet databases) {
  const auto found = std::ranges::find_if(tenants.all(), [databases](const Tenant& tenant) {
    return !without(databases, tenant.all_databases()).any();
  });
  return found != tenants.all().end() ? &*found : nullptr;
}

// Returns the part of the flush that `selection` matches, or nullopt if it matches nothing.
std::optional<Candidate> candidate_of(const KeptFlush& flush, const Selection& selection,
                                      const TenantTable& present) {
  const FlushRecord& record = flush.first();
  const std::string& named = selection.source_tenant();
  Candidate one{&flush,
                0,
                record.tenant != kNoTenant ? present : TenantTable::of_users(record.tenants),
                selection,
                flush.databases(),
                {}};
  // The databases of a dropped tenant may belong to another tenant by now.
  if (record.tenant != kNoTenant && present.find(record.tenant) == nullptr) {
    one.obstacle = "its tenant was dropped";
    return named.empty() || named == record.tenant_name ? std::optional(std::move(one)) : std::nullopt;
  }
  const Tenant* tenant = named.empty() ? sole_owner(one.tenants, one.databases) : one.tenants.find(named);
  if (tenant == nullptr && !named.empty()) return std::nullopt;
  if (tenant != nullptr) {
    if (named.empty() && !one.selection.set_tenant(tenant->name)) return std::nullopt;
    one.selection.read_from(*tenant);
  }
  if (!one.selection.takes_all()) one.databases = one.databases & one.selection.sources();
  return one.databases.any() || one.libraries() > 0 ? std::optional(std::move(one)) : std::nullopt;
}

// Returns the tenant's name if the flush concerns exactly one tenant, and otherwise an empty string.
const std::string& tenant_of(const Candidate& one) {
  return one.cause() == FlushCause::kCommand ? one.flush->first().tenant_name : one.selection.source_tenant();
}

// Describes the databases that had keys, with the numbers that their clients use.
std::string databases_text(const Candidate& one) {
  if (!one.obstacle.empty()) return "its databases";
  const DatabaseSet filled = one.flush->filled() & one.databases;
  if (tenant_of(one).empty()) return describe(filled, one.tenants);
  DatabaseSet numbers;
  filled.for_each([&](Database database) {
    numbers.add(Database{static_cast<std::uint8_t>(one.tenants.number_of(database))});
  });
  return describe(numbers);
}

// Returns the ringhold command that deleted the keys, or an empty string for FLUSHALL and FLUSHDB.
std::string command_of(const Candidate& one) {
  return one.cause() == FlushCause::kDrop ? "tenant drop " + tenant_of(one) : one.flush->first().title;
}

std::string line_of(const Candidate& one) {
  const std::string missing = one.missing();
  const std::string state = missing.empty()         ? "kept until " + format_time(one.kept_until())
                            : one.kept_until() != 0 ? "in part: " + missing
                                                    : "lost: " + missing;
  const bool is_partly_undone = one.flush->undone().meets(one.flush->filled() & one.databases);
  return fmt::format("{:>3}  {}  {}; {}{}", one.number, format_time(one.flush->time), one.content_text(),
                     state,
                     one.is_undone()    ? "; undone"
                     : is_partly_undone ? "; undone in some databases"
                                        : "");
}

void show_flushes(const std::vector<Candidate>& candidates, Progress& progress) {
  std::size_t more = 0;
  for (std::size_t at = 0; at < candidates.size(); ++at) {
    const auto is_unusual = [](const FlushPart& part) { return part.record.is_unusual; };
    if (at + kNewestFlushesShown < candidates.size() &&
        std::ranges::none_of(candidates[at].flush->parts, is_unusual)) {
      ++more;
    } else {
      progress.say(line_of(candidates[at]));
    }
  }
  if (more > 0) progress.say(fmt::format("--list also shows {} more, which repeat earlier ones", more));
}

// Returns the flush that `name` identifies, which is the flush's number in the list or its time.
Result<FlushChoice> find_named(const std::vector<Candidate>& candidates, const std::string& name) {
  const std::optional<std::uint64_t> number = parse_uint64(name);
  const Result<UnixMs> time = parse_time(name, 0);
  const auto found = std::ranges::find_if(candidates, [&](const Candidate& one) {
    return number ? one.number == *number : time && one.flush->time == *time;
  });
  if (found != candidates.end()) return FlushChoice{*found};
  return Error{
      fmt::format("the shards keep no flush {}; nothing was changed. --list shows their numbers and times",
                  printable(name))};
}

// Removes the newest flushes if an earlier run of this same command has caused them. An undo with --replace
// itself creates a flush, and a repeated command must resume its work instead of undoing it.
void drop_own_deletions(const Context& context, std::vector<Candidate>& candidates) {
  const std::uint64_t job = candidates.back().flush->first().job;
  const auto before = std::find_if(candidates.rbegin(), candidates.rend(),
                                   [job](const Candidate& one) { return one.flush->first().job != job; });
  if (before == candidates.rend() || load_to_undo(context.request, *before).name() != job) return;
  context.progress.say(
      fmt::format("passing over what this same command has deleted; --flush {} brings that back",
                  candidates.back().number));
  candidates.erase(before.base(), candidates.end());
}

// Returns true if there is only one candidate, or if the newest candidate is the only FLUSHALL or FLUSHDB.
// Earlier deletions by restores, imports and `tenant drop` do not make the choice ambiguous.
bool is_choice_unambiguous(const std::vector<Candidate>& candidates) {
  const auto first = std::ranges::find(candidates, FlushCause::kCommand, &Candidate::cause);
  return candidates.size() == 1 || first == candidates.end() - 1;
}

Result<FlushChoice> ask_for_flush(const Context& context, const std::vector<Candidate>& candidates,
                                  bool knows_all) {
  const Request& request = context.request;
  const bool forgets = request.load.forgets;
  const bool is_one = candidates.size() == 1;
  show_flushes(candidates, context.progress);
  if (knows_all && (request.yes || request.load.is_dry_run) &&
      (forgets ? is_one : is_choice_unambiguous(candidates)))
    return FlushChoice{candidates.back()};
  // Normally the user confirms only once, when the plan is shown. For a dropped tenant, ask now instead,
  // because the tenant is created again before the plan exists.
  if (is_one && request.load.confirm && !forgets && candidates.back().cause() != FlushCause::kDrop)
    return FlushChoice{candidates.back(), /*is_confirmed=*/false};
  const std::string question =
      is_one ? fmt::format("{}? [y/N] ", forgets ? "Give these keys up for good" : "Bring these keys back")
             : fmt::format("{} which flush? Its number, or Enter for none: ", forgets ? "Forget" : "Undo");
  const auto& ask = context.surroundings.ask;
  const std::optional<std::string> answer = !ask || request.yes ? std::nullopt : ask(question);
  if (!answer)
    return Error{"nothing was changed: name the flush with --flush NUMBER or TIME, or say --flush newest"};
  if (is_one && is_yes(*answer)) return FlushChoice{candidates.back()};
  return parse_uint64(*answer) ? find_named(candidates, *answer) : Error{"nothing was changed"};
}

void warn_of_larger_flush(const std::vector<Candidate>& candidates, const Candidate& chosen,
                          Progress& progress) {
  const Candidate* largest = &chosen;
  for (const Candidate& one : candidates) {
    const UnixMs earlier_by = chosen.flush->time - one.flush->time;
    if (earlier_by > 0 && earlier_by <= kJustBeforeTime.count() && !one.is_undone() &&
        one.keys() > largest->keys())
      largest = &one;
  }
  if (largest == &chosen) return;
  progress.warn(fmt::format(
      "a larger flush came {} before this one, and is not undone: {}. For that one, say --flush {}",
      format_period(std::chrono::milliseconds(chosen.flush->time - largest->flush->time)),
      largest->content_text(), format_time(largest->flush->time)));
}

}  // namespace

std::string Candidate::content_text() const {
  std::string text = keys() > 0 ? counted(keys(), "key") : "";
  if (keys() > 0 && obstacle.empty()) text += " of " + databases_text(*this);
  if (!tenant_of(*this).empty()) text += " of tenant " + tenant_of(*this);
  if (libraries() > 0) text += (text.empty() ? "" : ", and ") + counted(libraries(), "library");
  if (cause() != FlushCause::kCommand) text += fmt::format(", by `ringhold {}`", command_of(*this));
  return text;
}

std::vector<Candidate> candidates_of(const KeptFlushes& found, const Selection& selection,
                                     const Layout& layout) {
  const TenantTable tenants = layout.tenants();
  std::vector<Candidate> candidates;
  std::size_t number = 0;
  for (const KeptFlush& flush : found.flushes) {
    if (flush.filled().any() || flush.libraries() > 0) ++number;
    if (auto one = candidate_of(flush, selection, tenants))
      candidates.emplace_back(std::move(*one)).number = number;
  }
  return candidates;
}

Report list_flushes(const std::vector<Candidate>& candidates) {
  Report report;
  std::vector<JsonObject> flushes;
  for (const Candidate& one : candidates) {
    report.lines.push_back(line_of(one));
    JsonObject& fields = flushes.emplace_back();
    fields.number("number", one.number).time("time", one.flush->time).text("databases", databases_text(one));
    fields.number("keys", one.keys()).time("kept_until", one.kept_until()).flag("undone", one.is_undone());
    if (!tenant_of(one).empty()) fields.text("tenant", tenant_of(one));
    if (one.cause() != FlushCause::kCommand)
      fields.text("command", command_of(one)).number("libraries", one.libraries());
    if (const std::string missing = one.missing(); !missing.empty()) fields.text("missing", missing);
  }
  if (candidates.empty()) report.lines.emplace_back("the shards keep no flush");
  report.fields.list("flushes", flushes);
  return report;
}

LoadRequest load_to_undo(const Request& request, const Candidate& one) {
  LoadRequest load = request.load;
  if (load.existing == Existing::kRefuse) load.existing = Existing::kKeep;
  load.title = "undo-flush";
  for (const std::string& place : request.places) load.title += " " + place;
  load.options =
      fmt::format(" --flush {}{}", format_time(one.flush->time), request.partial ? " --partial" : "");
  return load;
}

Result<FlushChoice> choose_flush(const Context& context, std::vector<Candidate> candidates, bool knows_all) {
  const Request& request = context.request;
  const bool wants_newest = equals_ignore_case(request.flush, kNewestFlush);
  const bool deletes = request.load.existing == Existing::kReplace || request.load.forgets;
  if (!knows_all && deletes && (wants_newest || parse_uint64(request.flush)))
    return Error{
        "a replica that does not answer may know another flush; nothing was changed. Name the flush by its "
        "time"};
  if (wants_newest || (request.flush.empty() && request.yes)) drop_own_deletions(context, candidates);
  Result<FlushChoice> choice = wants_newest            ? FlushChoice{candidates.back()}
                               : request.flush.empty() ? ask_for_flush(context, candidates, knows_all)
                                                       : find_named(candidates, request.flush);
  if (choice && !request.flush.empty()) context.progress.say(line_of(choice->candidate));
  if (choice && !request.load.forgets) warn_of_larger_flush(candidates, choice->candidate, context.progress);
  return choice;
}

}  // namespace ringhold::transfer
