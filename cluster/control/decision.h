// How the authority decides on an edit of the topology: by compare-and-set, in one place.
//
// The shard that a topology names as its authority decides the next one. Before there is a topology, the
// shard with the smallest name creates the first one. A cache that was restarted cannot know whether an
// earlier decision of its own is still being spread; so its first decision after each start begins a new
// generation. So does a takeover: the authority is down, the operator has removed it from servers.json, and
// the remaining shard with the smallest name decides. For a durable authority, see lost_authority.h.
#pragma once

#include <string>
#include <variant>

#include "cluster/control/part.h"
#include "cluster/peer/messages.h"
#include "cluster/topology/topology.h"

namespace ringhold::control {

// What matters about the server that receives the edit.
struct Decider {
  Self self;
  TopologyPtr topology;      // the one in use; null: none
  TopologyPtr remembered;    // the one restored from its backup, until it is confirmed
  bool has_decided = false;  // since its start
  TopologyPtr origin = {};   // the one in a cache's backup, even if that lists the cache at another address
};

// No new topology is made; this is the answer to the edit.
struct Answer {
  EditStatus status = EditStatus::kApplied;
  std::string message;
};
// The first topology of a cluster.
struct Found {
  Topology topology;
};
// The next topology.
struct Succeed {
  Topology next;
};
using Decision = std::variant<Answer, Found, Succeed>;

// `rng` is for the ids of new shards.
Decision decide(const Decider& decider, const EditMessage& edit, Rng& rng);

// For EditAsk::kUsers.
Decision decide_users(const Decider& decider, std::string_view change);
// For EditAsk::kSettings.
Decision decide_settings(const Decider& decider, std::string_view encoded);

// Whether the server belongs to the authority of its topology.
bool is_of_authority(const Decider& decider);

}  // namespace ringhold::control
