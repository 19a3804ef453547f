#include "transfer/load/plan_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// The number of existing keys that the text lists. The JSON report lists up to limits::kExistingKeysNamedMax.
constexpr std::size_t kStayingKeysShown = 20;

struct PlanVerbs {
  const char* deletes;
  const char* loads;
  const char* leaves;
};
constexpr PlanVerbs kVerbsBefore{"delete", "load", "leave"};
constexpr PlanVerbs kVerbsAfter{"deleted", "loaded", "left"};

JsonObject fields_of_database(Database database, const TenantTable& tenants) {
  JsonObject fields;
  fields.text("database", option_name(database, tenants));
  if (const Tenant* tenant = tenants.owner(database)) fields.text("tenant", tenant->name);
  return fields;
}

std::vector<JsonObject> fields_of_plan(const LoadPlan& plan) {
  std::vector<JsonObject> objects;
  for (const DatabasePlan& one : plan.databases())
    objects.push_back(fields_of_database(one.database, plan.tenants)
                          .number("deleted", one.deleted)
                          .number("loaded", one.loaded)
                          .number("left", one.left));
  return objects;
}

// Describes what the plan deletes, such as "3 keys of database 0, library 'old'".
std::string losses_of(const LoadPlan& plan) {
  std::vector<std::string> losses;
  for (const DatabasePlan& one : plan.databases()) {
    if (one.deleted > 0)
      losses.push_back(counted(one.deleted, "key") + " of " + describe(one.database, plan.tenants));
  }
  for (const std::string& name : plan.lost_libraries())
    losses.push_back(fmt::format("library '{}'", printable(name)));
  return fmt::format("{}", fmt::join(losses, ", "));
}

std::span<const ExistingKeys::Key> staying_keys(const LoadPlan& plan) {
  if (plan.existing != Existing::kKeep) return {};
  return plan.keys_in_both.largest();
}

void add_staying_keys(const LoadPlan& plan, std::vector<std::string>& lines) {
  const auto keys = staying_keys(plan).first(std::min(staying_keys(plan).size(), kStayingKeysShown));
  if (keys.empty()) return;
  lines.emplace_back("these keys exist, so this much of their content is not loaded:");
  for (const ExistingKeys::Key& key : keys)
    lines.push_back(fmt::format("{:>10}  '{}' of {}", format_bytes(key.bytes), printable(key.name, 200),
                                describe(key.database, plan.tenants)));
  if (plan.keys_in_both.count() > keys.size())
    lines.push_back(fmt::format("  and {} more", plan.keys_in_both.count() - keys.size()));
}

std::vector<std::string> lines_of_plan(const LoadPlan& plan, const PlanVerbs& verbs) {
  std::vector<std::string> lines;
  for (const DatabasePlan& one : plan.databases()) {
    std::vector<std::string> parts;
    for (const auto& [verb, keys] : {std::pair(verbs.deletes, one.deleted),
                                     std::pair(verbs.loads, one.loaded), std::pair(verbs.leaves, one.left)}) {
      if (keys > 0) parts.push_back(fmt::format("{} {}", verb, counted(keys, "key")));
    }
    lines.push_back(fmt::format("  {}: {}", describe(one.database, plan.tenants), fmt::join(parts, ", ")));
  }
  for (const std::string& name : plan.lost_libraries())
    lines.push_back(fmt::format("  functions: {} library '{}'", verbs.deletes, printable(name)));
  if (plan.deletes())
    lines.push_back(plan.is_undoable()
                        ? "the shards keep what is deleted: `ringhold undo-flush --replace` brings it back"
                        : "what is deleted cannot be brought back: " + plan.why_not_kept);
  add_staying_keys(plan, lines);
  return lines;
}

// Describes the existing keys or libraries that prevent the restore or import. Returns an empty string if
// nothing does.
std::string obstacle_of(const LoadPlan& plan, bool follows) {
  if (plan.existing != Existing::kRefuse) return {};
  if (plan.blocking_databases().any()) return "keys in " + describe(plan.blocking_databases(), plan.tenants);
  if (!plan.differing_libraries.empty())
    return fmt::format("another library '{}'", plan.differing_libraries.front());
  if (!follows || plan.surplus_libraries.empty()) return {};
  return fmt::format("a library '{}' that the source does not have", plan.surplus_libraries.front());
}

}  // namespace

Result<void> check_plan(const LoadPlan& plan, bool follows, Report& report) {
  const std::string obstacle = obstacle_of(plan, follows);
  if (obstacle.empty()) return {};
  if (!plan.may_replace) {
    return Error{fmt::format("the cluster has {}; nothing was changed. {}", obstacle,
                             follows ? "Delete these keys first, or choose empty databases with --database"
                                     : "Say --merge keep or --merge overwrite to add to what is there")};
  }
  const LoadPlan replacing = plan.with_replace();
  report.fields.list("plan_with_replace", fields_of_plan(replacing));
  return Error{fmt::format("the cluster has {}; nothing was changed. Say --replace to delete{} {}; or {}",
                           obstacle, replacing.is_undoable() ? "" : ", for good,", losses_of(replacing),
                           follows ? "choose what to follow with --database"
                                   : "--merge keep or --merge overwrite to add to what is there")};
}

Result<void> announce_plan(const LoadPlan& plan, const LoadRequest& request, Progress& progress) {
  if (!plan.deletes() && !request.always_asks) return {};
  progress.say("the plan:");
  if (!plan.point_in_time.empty()) progress.say("  " + plan.point_in_time);
  for (const std::string& line : lines_of_plan(plan, kVerbsBefore)) progress.say(line);
  if (!request.confirm) return {};
  const std::string question =
      plan.deletes() ? fmt::format("Delete {}?", losses_of(plan)) : "Bring these keys back?";
  return request.confirm(question) ? Result<void>() : Error{"nothing was changed"};
}

void report_plan(const LoadPlan& plan, bool is_dry_run, Report& report) {
  const std::vector<DatabasePlan> databases = plan.databases();
  if (is_dry_run && !plan.point_in_time.empty()) report.lines.push_back(plan.point_in_time);
  if (is_dry_run && plan.existing == Existing::kReplace && plan.databases_losing_keys().any())
    report.lines.push_back("would first delete the keys of " +
                           describe(plan.databases_losing_keys(), plan.tenants));
  // For a load into one database of an empty cluster, the total is enough, so the details are omitted.
  if (plan.deletes() || databases.size() > 1 || (!databases.empty() && databases.front().left > 0)) {
    for (std::string& line : lines_of_plan(plan, is_dry_run ? kVerbsBefore : kVerbsAfter))
      report.lines.push_back(std::move(line));
  }
  std::vector<JsonObject> staying;
  for (const ExistingKeys::Key& key : staying_keys(plan))
    staying.push_back(
        fields_of_database(key.database, plan.tenants).text("key", key.name).number("bytes", key.bytes));
  report.fields.list("plan", fields_of_plan(plan))
      .texts("deleted_libraries", plan.lost_libraries())
      .list("kept_keys", staying);
  if (plan.deletes()) report.fields.flag("undoable", plan.is_undoable());
}

}  // namespace ringhold::transfer
