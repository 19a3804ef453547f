// SlotImporter: what a shard's leader does with slots that another shard hands over to it: they go into the
// log, with their keys.
//
// Part of a Node, on its loop.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/peer/messages.h"
#include "cluster/topology/topology.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

struct Node;

class SlotImporter {
 public:
  explicit SlotImporter(Node& node) : node_(node) {}

  // kApplied: the step has taken effect, now or before; kRefused: this shard knows nothing of the attempt,
  // which has to begin again; kNotReady: not yet, and the message says why.
  using Answer = std::function<void(EditStatus status, const std::string& message)>;
  // Takes one step (EditAsk::kArrival).
  void take(std::string_view payload, const Answer& answer);

 private:
  // Differences between the sender's log time and this shard's, as seen when messages arrived.
  struct Comparison {
    MoveAttempt attempt;
    int times = 0;
    UnixMs least = 0;
  };

  // Empty if the step can be taken.
  std::string why_not_ready(const Arrival& arrival) const;
  // How far this shard's log time is ahead of the sender's; nothing if the message may just have taken long.
  std::optional<UnixMs> time_ahead(const Arrival& open);

  Node& node_;
  std::map<Id128, Comparison> comparisons_;  // by the shard that hands over
};

}  // namespace ringhold
