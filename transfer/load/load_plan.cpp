#include "transfer/load/load_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/raft_io/kept_list.h"
#include "transfer/load/function_plan.h"

namespace ringhold::transfer {

namespace {

DatabaseSet emptied_by(const LoadPlan& plan) {
  if (plan.existing != Existing::kReplace) return {};
  DatabaseSet emptied = plan.scope.needed;
  emptied.add(plan.scope.known_empty);
  return emptied;
}

Result<std::string> find_why_not_kept(Cluster& cluster, const Target& target, const LoadPlan& plan) {
  const SlotSet units =
      plan.databases_losing_keys().any() ? units_of(plan.databases_losing_keys()) : ~SlotSet();
  for (std::size_t index = 0; index < target.shards.size(); ++index) {
    const TargetShard& shard = target.shards[index];
    if ((target.layout.units_of(index) & units).none()) continue;
    if (!shard.info.is_durable) return fmt::format("shard '{}' is a cache", shard.name.name);
    const Result<std::string> bytes =
        ShardLink(cluster, shard.name).call_for_text({"ARCHIVE", "FLUSHES", shard.name.id});
    if (!bytes) return bytes.error();
    if (const auto list = raft_io::decode_kept_list(*bytes); list && list->keep.count() == 0)
      return fmt::format("shard '{}' has --keep-flushed 0", shard.name.name);
  }
  return std::string();
}

}  // namespace

std::vector<DatabasePlan> LoadPlan::databases() const {
  std::vector<DatabasePlan> plans;
  const DatabaseSet emptied = emptied_by(*this);
  DatabaseSet::all().for_each([&](Database database) {
    const std::uint64_t both = std::min(keys_in_both.count(database), incoming[database.number]);
    // Clients keep writing during a merge, so the number of keys on both sides may exceed the earlier count
    // of the cluster's keys.
    const std::uint64_t had = std::max(present[database.number], both);
    DatabasePlan plan{.database = database, .loaded = incoming[database.number]};
    if (had == 0 && plan.loaded == 0) return;
    if (emptied.has(database)) plan.deleted = had;
    if (existing == Existing::kOverwrite) plan.deleted = both;
    if (existing == Existing::kKeep) plan.loaded -= both;
    plan.left = had - plan.deleted;
    plans.push_back(plan);
  });
  return plans;
}

DatabaseSet LoadPlan::databases_losing_keys() const {
  DatabaseSet databases_losing_keys;
  for (const DatabasePlan& plan : databases()) {
    if (plan.deleted > 0) databases_losing_keys.add(plan.database);
  }
  return databases_losing_keys;
}

std::vector<std::string> LoadPlan::lost_libraries() const {
  if (existing != Existing::kReplace && existing != Existing::kOverwrite) return {};
  std::vector<std::string> lost = differing_libraries;
  if (existing == Existing::kReplace)
    lost.insert(lost.end(), surplus_libraries.begin(), surplus_libraries.end());
  return lost;
}

DatabaseSet LoadPlan::blocking_databases() const {
  return existing == Existing::kRefuse ? with_replace().databases_losing_keys() & scope.needed
                                       : DatabaseSet();
}

LoadPlan LoadPlan::with_replace() const {
  LoadPlan plan = *this;
  plan.existing = Existing::kReplace;
  return plan;
}

void LoadPlan::bind(LoadRun::Options& run) const {
  run.existing = existing;
  run.replaced = emptied_by(*this);
  run.loses_libraries = !lost_libraries().empty();
  run.spec.databases = run.replaced;
  run.spec.databases.add(scope.needed);
  run.spec.databases.add(scope.spare);
}

void LoadPlan::count(const Target& target) {
  DatabaseSet::all().for_each(
      [&](Database database) { present[database.number] = target.preexisting_keys(database); });
}

Result<LoadPlan> make_plan(Cluster& cluster, const Target& target, const LoadRequest& request,
                           const SourceScope& scope, const Contents& contents) {
  LoadPlan plan;
  plan.existing = request.existing;
  plan.may_replace = !request.selection.splits_databases();
  plan.scope = scope;
  plan.scope.needed.add(contents.databases);
  plan.scope.spare = without(scope.spare, target.in_use(scope.spare));
  plan.tenants = target.layout.tenants();
  plan.incoming = contents.keys_by_database;
  plan.count(target);
  if (scope.has_all_functions || !contents.libraries.empty()) {
    const Result<FunctionLibraries::Codes> present = read_libraries(cluster);
    if (!present) return present.error();
    for (const auto& [name, code] : *present) {
      const auto other = contents.libraries.find(name);
      if (other != contents.libraries.end() && other->second != code)
        plan.differing_libraries.push_back(name);
      if (other == contents.libraries.end() && scope.has_all_functions)
        plan.surplus_libraries.push_back(name);
    }
  }
  if (is_merge(plan.existing)) {
    plan.why_not_kept = "a merge keeps nothing";
  } else if (request.forgets) {
    plan.why_not_kept = "--forget keeps nothing";
  } else {
    const Result<std::string> why = find_why_not_kept(cluster, target, plan.with_replace());
    if (!why) return why.error();
    plan.why_not_kept = *why;
  }
  return plan;
}

}  // namespace ringhold::transfer
