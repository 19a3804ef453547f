// SlotImporter: at a shard's leader, writes the slots that another shard hands over to the log, with their
// keys.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "dataserver/shard/local_shard.h"

namespace ringhold {

class SlotImporter {
 public:
  SlotImporter(Clock& clock, LocalShard& shard) : clock_(clock), shard_(shard) {}

  // Imports one step (EditAsk::kArrival). kApplied: the step has taken effect, now or before; kRefused: this
  // shard knows nothing of the attempt, which has to begin again; kNotReady: not yet, and the message says
  // why.
  using Done = std::function<void(const EditResultMessage&)>;
  void handle(const EditMessage& request, const Done& done);

 private:
  // Differences between the sender's log time and this shard's, as seen when messages arrived.
  struct Comparison {
    MoveAttempt attempt;
    int times = 0;
    UnixMs least = 0;
  };

  // Empty if the step can be taken.
  std::string why_not_ready(const Arrival& arrival);
  bool has_voters_for(const Arrival& arrival, const raft::Membership& members, const Shard& listed);
  // How far this shard's log time is ahead of the sender's; nothing if the message may just have taken long.
  std::optional<UnixMs> time_ahead(const Arrival& open);

  Clock& clock_;
  LocalShard& shard_;
  std::optional<MonoTime> waits_since_;      // for more voters
  std::map<Id128, Comparison> comparisons_;  // by the shard that hands over
};

}  // namespace ringhold
