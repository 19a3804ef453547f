// The messages in which a command describes its LoadPlan.
#pragma once

#include "transfer/load/load_plan.h"

namespace ringhold::transfer {

// Returns an error if existing keys or libraries prevent the load. The error and a field of `report` say what
// --replace would delete. `follows` is true for `import --follow`, which cannot merge and requires that the
// target has no libraries other than the source's.
Result<void> check_plan(const LoadPlan& plan, bool follows, Report& report);

// Shows the plan if it deletes something, and asks for confirmation if the request requires that. Returns an
// error if the user declines. Call this before the first change.
Result<void> announce_plan(const LoadPlan& plan, const LoadRequest& request, Progress& progress);

// Adds the plan to the report of a dry run or of a completed load.
void report_plan(const LoadPlan& plan, bool is_dry_run, Report& report);

}  // namespace ringhold::transfer
