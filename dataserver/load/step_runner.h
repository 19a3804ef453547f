// Applies the operations of one step of a load to the store and the job. The result depends only on these
// two, the step and the context's time and seed, so all replicas reach the same.
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/result.h"
#include "common/command/effects.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/load_job.h"
#include "dataserver/load/load_step.h"

namespace ringhold {

// `served`: the units of this shard. After an error, the operations before it have taken effect. If a command
// has no room under the context's ceiling, `context.writes` gets a LOAD STEP that fails there on any replica.
// `witness` may be null.
Result<void> run_step(StepReader& step, LoadJob& job, LeftOutUsers& left_out, const SlotSet& served,
                      DeletionWitness* witness, CommandContext& context);

// `args`: of LOAD STEP.
Growth growth_of_step(std::span<const std::string_view> args);

// Deletes the large values whose last part has not come.
void drop_open_values(LoadJob& job, Store& store);

// Whether a step may have this command: a plain write on keys, or a change of functions.
bool is_loadable(const CommandRow& row);

}  // namespace ringhold
