// FunctionPlan: the changes that a restore or import makes to the cluster's function libraries.
#pragma once

#include <string>
#include <vector>

#include "dataserver/commands/function_libraries.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

struct FunctionPlan {
  bool is_empty() const { return !flushes && codes.empty(); }

  bool flushes = false;
  std::vector<std::string> codes;  // The libraries to load with FUNCTION LOAD REPLACE.
};

// Returns the function libraries that the cluster has now.
Result<FunctionLibraries::Codes> read_libraries(Cluster& cluster);

// Plans the loading of the `source` libraries. If `replaces_all` is true and `existing` is kReplace, the plan
// deletes the libraries that the source lacks. Returns an error if a library would be overwritten without
// permission, or if two libraries define a function with the same name.
Result<FunctionPlan> plan_functions(Cluster& cluster, const FunctionLibraries::Codes& source,
                                    Existing existing, bool replaces_all);

// Returns the error that a server with the libraries `present` would give for loading `added` with REPLACE, or
// an empty string. Both hold the libraries' code.
std::string find_function_conflict(const std::vector<std::string>& added,
                                   const std::vector<std::string>& present);

// Sends the plan to all shards, which store `position` as the job's progress. This is idempotent.
Result<void> send_functions(LoadRun& run, const FunctionPlan& plan, const std::string& position);

}  // namespace ringhold::transfer
