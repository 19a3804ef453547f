// SlotImporter runs on a shard's leader. It writes the slots that another shard hands over, with their keys,
// to the log.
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

  // handle() imports one message of a slot migration (EditAsk::kArrival). The status of the answer is one of:
  // - kApplied: the message has taken effect, now or earlier.
  // - kRefused: this shard does not know the migration, so the sender has to start again.
  // - kNotReady: the message cannot be accepted yet, and the answer's text says why.
  using Done = std::function<void(const EditResultMessage&)>;
  void handle(const EditMessage& request, const Done& done);

 private:
  // Measures how far this shard's clock is ahead of the sending shard's clock. Each sample is taken when a
  // message that opens the migration arrives.
  struct ClockSamples {
    MoveAttempt attempt;
    int count = 0;  // The number of samples so far.
    UnixMs smallest_difference = 0;
  };

  // Returns why the message cannot be accepted yet, or an empty string if it can.
  std::string why_not_ready(const Arrival& arrival);
  // Returns true if enough of this shard's replicas are Raft voters for the shard to accept keys.
  bool has_enough_voters(const Arrival& arrival, const raft::Membership& members, const Shard& listed);
  // Returns how far this shard's log time is ahead of the sender's. Returns nullopt if more samples are
  // needed, because the difference may only be network delay.
  std::optional<UnixMs> measure_clock_difference(const Arrival& open);

  Clock& clock_;
  LocalShard& shard_;
  // When this shard began to wait for more of its replicas to become voters.
  std::optional<MonoTime> voter_wait_since_;
  std::map<Id128, ClockSamples> clock_samples_;  // Keyed by the sending shard.
};

}  // namespace ringhold
