// The replies of SCAN and RANDOMKEY to a peer, which merges them with those of other shards
// (cluster/upstream/merge.h) and needs more than a client gets:
//
//   SCAN       [next cursor, [key, position, ...]]    position: the cursor at which a scan would find the key
//   RANDOMKEY  [key or null, number of keys]
#pragma once

#include "dataserver/dispatch/dispatcher.h"

namespace ringhold {

inline bool is_merged_by_keys(const CommandRow& row) {
  return row.gather == Gather::kScan || row.gather == Gather::kRandom;
}

// Dispatcher::execute for these commands.
void execute_for_merge(Dispatcher& dispatcher, const Store& store, const Call& call, ReplyWriter& reply);

}  // namespace ringhold
