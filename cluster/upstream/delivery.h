// Delivery: what is known about a request's attempts, and how much time it has. See next_step.cpp.
#pragma once

#include <cstdint>

#include "cluster/upstream/script_attempts.h"
#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

// Where a request is. A request that is routing, parked or in flight is called outstanding.
enum class RequestPlace : std::uint8_t {
  kNew,
  kHeld,      // in its sender's queue, behind an earlier command
  kRetry,     // in that queue, after it has come back
  kRouting,   // being assigned to a link during the current call
  kParked,    // waiting for its link, or for the first topology
  kInFlight,  // written to a link
  kBlocked,   // accepted by its shard, which answers when there is an element
};

struct Delivery {
  MonoTime began_at{};
  MonoTime deadline{};
  MonoTime retry_until{};  // a blocking command outlasts a failure of its shard until then
  MonoTime looks_until{};  // a blocking command is sent until then even if it has timed out
  // Set while the reply to a pop or move may have been lost: until then, `reply_keeper` can repeat it.
  MonoTime reply_kept_until{};
  std::uint64_t reply_keeper = 0;  // see ShardUpstream::reply_keeper
  ScriptAttempts script = {};
  int retries = 0;
  std::uint32_t queued_ms = 0;  // how long a transaction has waited; 0 unless its home has sent it back
  std::uint32_t late_ms = 0;    // how long its last attempt took that a queue has made too late
  std::uint32_t wasted_ms = 0;  // how long all its late attempts took; 0 unless it is large
  bool may_have_run = false;    // some attempt may have been executed
  bool is_paused = false;       // it only waits for its turn, so its deadline does not run
  bool is_ending = false;       // its client has stopped blocking
  bool was_late = false;        // the last attempt reached its shard after the deadline
  bool takes_elements = false;  // it is a blocking pop or move
  bool is_inquiry = false;      // it only asks for the reply to such a command
  bool has_left = false;        // its client has gone; only if it takes elements

  // The element may have been taken when the link fell silent.
  void miss_reply(MonoTime now) {
    if (reply_kept_until == MonoTime())
      reply_kept_until = now + limits::kTurnKnownFor - limits::kPeerSilenceMax;
  }
};

}  // namespace ringhold
