// Applies a step, which is one batch of a restore or import, to the store and to the job. The result depends
// only on the store, the job, the step, and the context's time and seed, so all replicas reach the same
// result.
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/result.h"
#include "common/command/effects.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/load_job.h"
#include "dataserver/load/load_step.h"

namespace ringhold {

// Applies one batch of a restore or import. `served` holds this shard's slots and unsharded databases, and
// `witness` may be null. If an operation fails, the operations before it remain in effect. If a command does
// not fit under the context's memory ceiling, a LOAD STEP that fails at that command on every replica is
// added to `context.writes`.
Result<void> run_step(StepReader& step, LoadJob& job, LeftOutUsers& left_out, const SlotSet& served,
                      DeletionWitness* witness, CommandContext& context);

// Estimates how a batch of a restore or import may grow the store. `args` are the arguments of LOAD STEP.
Growth growth_of_step(std::span<const std::string_view> args);

// Deletes the large values whose last part has not arrived.
void drop_open_values(LoadJob& job, Store& store);

// Returns true if a restore or import may replay this command. Only plain writes on keys and changes of
// function libraries are allowed.
bool is_loadable(const CommandRow& row);

}  // namespace ringhold
