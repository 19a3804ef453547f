// Applies the steps of a transaction across shards to a ShardState. A step that is repeated or arrives late
// does no harm.
#pragma once

#include "dataserver/commands/handler.h"

namespace ringhold {

class ShardState;

// Executes TRANSACT_STEP, and replies with a StepAnswer.
void apply_transaction_step(ShardState& state, CommandContext& context);

}  // namespace ringhold
