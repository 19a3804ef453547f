// Delivery records what is known about the times that a request has been sent, called attempts, and how much
// time the request has left. See next_step.cpp.
#pragma once

#include <cstdint>

#include "cluster/upstream/script_attempts.h"
#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

// The state of a request. A request that is routing, parked or in flight is called outstanding.
enum class RequestPlace : std::uint8_t {
  kNew,
  kHeld,      // In its Sender's queue, behind an earlier command.
  kRetry,     // In its sender's queue, waiting to be retried.
  kRouting,   // Being assigned to a connection during the current call.
  kParked,    // Waiting for its connection, or for the first topology.
  kInFlight,  // Written to a connection.
  kBlocked,   // Accepted by its shard, which answers when there is an element.
};

struct Delivery {
  MonoTime began_at{};
  MonoTime deadline{};
  MonoTime retry_until{};  // Until this time, a blocking command is retried if its shard fails.
  // Until this time, a blocking command is sent even if its client's timeout has passed.
  MonoTime first_check_until{};
  // Set while the reply to a pop or move may have been lost. Until this time, `reply_keeper` can repeat the
  // reply.
  MonoTime reply_kept_until{};
  // Identifies the shard or cache process that can repeat the reply. See ShardUpstream::reply_keeper().
  std::uint64_t reply_keeper = 0;
  ScriptAttempts script = {};
  int retries = 0;
  // How long a transaction has waited in its coordinator's queue. 0 unless the coordinator has returned it.
  std::uint32_t queued_ms = 0;
  std::uint32_t late_ms = 0;  // The duration of the last attempt that missed its deadline in a queue.
  // The total duration of all attempts that missed their deadline. 0 unless the request is large.
  std::uint32_t total_late_ms = 0;
  bool may_have_run = false;  // True if the shard may have executed the request already.
  // True if the request only waits for earlier commands, so that its deadline does not run.
  bool is_paused = false;
  bool is_ending = false;       // True if the client has stopped blocking.
  bool was_late = false;        // True if the last attempt reached its shard after the deadline.
  bool takes_elements = false;  // True for a blocking pop or move.
  bool is_inquiry = false;      // True if the request only asks for the reply to an earlier pop or move.
  bool is_client_gone = false;  // True if the client has disconnected. Set only if `takes_elements` is true.

  // Records that a reply may have been lost. The element may have been taken as early as the moment when the
  // link fell silent.
  void record_missed_reply(MonoTime now) {
    if (reply_kept_until == MonoTime())
      reply_kept_until = now + limits::kTurnKnownFor - limits::kPeerSilenceMax;
  }
};

}  // namespace ringhold
