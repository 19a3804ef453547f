// A peer merges the SCAN and RANDOMKEY replies of several shards (cluster/upstream/merge.h). For the merge,
// the peer needs more data than a client gets, so these commands have special replies on a link:
//
//   SCAN       [next cursor, [key, position, ...]]    position: the cursor at which a scan would find the key
//   RANDOMKEY  [key or null, number of keys]
#pragma once

#include "dataserver/dispatch/dispatcher.h"

namespace ringhold {

inline bool is_merged_by_keys(const CommandRow& row) {
  return row.gather == Gather::kScan || row.gather == Gather::kRandom;
}

// Executes SCAN or RANDOMKEY like Dispatcher::execute, but writes the reply in the format above.
void execute_for_merge(Dispatcher& dispatcher, const Store& store, const Call& call, ReplyWriter& reply);

}  // namespace ringhold
