// The read-only subcommands of LOAD: STATUS, READ for an import that follows its source, and SCAN and DIGEST
// for `ringhold verify`. They also work in a database that is closed, or that the clients of this address
// cannot select.
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// Executes one of these subcommands. The replies are:
// - LOAD SCAN: [cursor, key ...].
// - LOAD DIGEST, for each key: [ValueDigest, expiry time or -1], nil if the key does not exist, or an error
//   if this shard does not serve the key. With a `+` after the number of the database, a third element is
//   the memory of the key.
// - LOAD READ: [the job's position, a list item or a KeyBundle]. The second element is nil if there is no
//   item, or if the value is too large.
void answer_load_query(const CommandRow& row, CommandContext& context, const LoadJobs& jobs,
                       LeftOutUsers left_out, const SlotSet& served);

}  // namespace ringhold
