// All that a command says about its LoadPlan.
#pragma once

#include "transfer/load/load_plan.h"

namespace ringhold::transfer {

// The refusal if keys or libraries are in the way. It says what --replace would delete, as does a field of
// the report. `follows`: the load cannot merge, and needs the source's libraries alone.
Result<void> check_plan(const LoadPlan& plan, bool follows, Report& report);

// Before the first change: shows a plan that deletes something, and asks if the request says so. The error
// if the user declines.
Result<void> announce_plan(const LoadPlan& plan, const LoadRequest& request, Progress& progress);

// For the report of a dry run, or else of a run.
void report_plan(const LoadPlan& plan, bool is_dry_run, Report& report);

}  // namespace ringhold::transfer
