// LoadPlan: describes what a restore, import or undo-flush deletes, loads and leaves in each database. The
// LoadRun gets its databases from the plan. plan_text.h turns the same plan into the refusal, the output of a
// dry run, the confirmation prompt and the report.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "transfer/load/fit_check.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

// The target databases that a source covers, in addition to the databases in which it has keys.
struct SourceScope {
  DatabaseSet known_empty = {};  // Databases that are empty in the archive, so --replace empties them.
  DatabaseSet needed = {};       // Databases that are treated as if they received keys.
  // Databases that the source may write to later. The job includes them if they are empty.
  DatabaseSet spare = {};
  bool has_all_functions = false;  // If true, --replace deletes the libraries that the source lacks.
};

struct DatabasePlan {
  Database database;
  std::uint64_t deleted = 0;  // The number of target keys that are deleted or overwritten.
  std::uint64_t loaded = 0;
  std::uint64_t left = 0;  // The number of target keys that stay unchanged.
};

struct LoadPlan {
  using KeyCounts = std::array<std::uint64_t, kWholeDatabases + 1>;

  // Returns the plan for each database that has keys or receives keys.
  std::vector<DatabasePlan> databases() const;
  // Returns the databases that lose keys.
  DatabaseSet databases_losing_keys() const;
  std::vector<std::string> lost_libraries() const;
  bool deletes() const { return databases_losing_keys().any() || !lost_libraries().empty(); }
  // True if `ringhold undo-flush` can bring back what this plan deletes.
  bool is_undoable() const { return existing == Existing::kReplace && why_not_kept.empty(); }
  // Returns the databases whose existing keys cause the restore or import to be refused.
  DatabaseSet blocking_databases() const;
  // Returns the plan that the same command would have with --replace.
  LoadPlan with_replace() const;
  // Sets the databases in the options of a LoadRun, and allows it to delete keys only where this plan deletes
  // keys.
  void bind(LoadRun::Options& run) const;
  // Copies the target's key counts into `present`. The counts are exact once the databases are closed to
  // clients.
  void count(const Target& target);

  Existing existing = Existing::kRefuse;
  // The source's scope. Here, `needed` also includes the databases that receive keys, and `spare` contains
  // only empty databases.
  SourceScope scope;
  TenantTable tenants;
  KeyCounts present{};  // The number of keys in each database of the target.
  // The number of keys that each database of the target receives.
  KeyCounts incoming{};
  ExistingKeys keys_in_both;  // For a merge, the keys that exist in both the source and the target.
  // The target's libraries for which the source has different code.
  std::vector<std::string> differing_libraries;
  // The target's libraries that the source lacks. Set only if `scope.has_all_functions` is true.
  std::vector<std::string> surplus_libraries;
  // The reason why the shards do not keep the deleted data for undo-flush. Empty if they keep it.
  std::string why_not_kept;
  bool may_replace = true;    // False if the command does not accept --replace, as with --match or --shard.
  std::string point_in_time;  // A line of text that says which point in time is loaded. It may be empty.
};

// Builds the plan, but leaves `keys_in_both` empty. This must be called from a task.
Result<LoadPlan> make_plan(Cluster& cluster, const Target& target, const LoadRequest& request,
                           const SourceScope& scope, const Contents& contents);

}  // namespace ringhold::transfer
