// What a load does to the target's function libraries.
#pragma once

#include <string>
#include <vector>

#include "dataserver/commands/function_libraries.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

struct FunctionPlan {
  bool is_empty() const { return !flushes && codes.empty(); }

  bool flushes = false;
  std::vector<std::string> codes;  // each is loaded with REPLACE
};

// The libraries of the cluster.
Result<FunctionLibraries::Codes> read_libraries(Cluster& cluster);

// `replaces_all`: with Existing::kReplace, libraries that the source lacks are deleted. Errors: a library
// would be overwritten without leave, or two have a function of one name.
Result<FunctionPlan> plan_functions(Cluster& cluster, const FunctionLibraries::Codes& source,
                                    Existing existing, bool replaces_all);

// Sends the plan to all shards, as steps with `position`. Repeating it changes nothing.
Result<void> send_functions(LoadRun& run, const FunctionPlan& plan, const std::string& position);

}  // namespace ringhold::transfer
