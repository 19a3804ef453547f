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
  kInParts,   // A MarkedRead has sent requests in its place, which have the deadlines.
};

struct Delivery {
  MonoTime began_at{};  // When the request was made, or when its client began to block.
  MonoTime deadline{};
  MonoTime retry_until{};  // Until this time, a blocking command is retried if its shard fails.
  // Until this time, a blocking command is sent even if its client's timeout has passed.
  MonoTime first_check_until{};
  // Set if the reply to a pop or move may have been lost. Until this time, the shard still stores that reply,
  // and repeats it for a retry.
  MonoTime reply_kept_until{};
  // Identifies the shard or cache process that stores the reply to a pop or move. See
  // ShardUpstream::reply_keeper().
  std::uint64_t reply_keeper = 0;
  // The id of the link whose connection last broke under a blocking command, or 0.
  std::uint64_t lost_link = 0;
  // What has happened to a script at the leaders that it was sent to.
  ScriptAttempts script = {};
  int retries = 0;  // The number of times that the request has been retried.
  // How long a transaction across shards has waited at the shard that coordinates it. This is 0 unless that
  // shard has sent the transaction back.
  std::uint32_t queued_ms = 0;
  std::uint32_t late_ms = 0;  // The duration of the last attempt that missed its deadline in a queue.
  // The total duration of all attempts that missed their deadline. 0 unless the request is large.
  std::uint32_t total_late_ms = 0;
  bool may_have_run = false;  // True if the shard may have executed the request already.
  // True if the request's deadline is suspended, because the request only waits for earlier commands of its
  // client.
  bool is_paused = false;
  bool is_ending = false;       // True if the client has stopped blocking.
  bool was_late = false;        // True if the last attempt reached its shard after the deadline.
  bool takes_elements = false;  // True for a blocking pop or move.
  bool is_inquiry = false;      // True if the request only asks for the reply to an earlier pop or move.
  bool is_client_gone = false;  // True if the client has disconnected. Set only if `takes_elements` is true.
  // True if a blocking write was retried on another link than `lost_link`. The server then has not dropped the
  // broken connection, which may still deliver a copy.
  bool has_stray_copy = false;
  // How many times a MarkedRead has found changes.
  std::uint8_t failed_reads = 0;
  // True for a read across shards that has been executed before, and is executed again.
  bool is_read_again = false;
  // True for a read across shards that must not be answered before the earlier reads of its keys.
  bool follows_reads = false;
  // True for a read across shards if an earlier read of its keys was executed again after it had left.
  bool is_overtaken_read = false;

  // Records that the reply to a pop or move may have been lost, and estimates how long the shard still stores
  // that reply. The shard may have popped the element as early as the moment when the link fell silent.
  void record_missed_reply(MonoTime now) {
    if (reply_kept_until == MonoTime())
      reply_kept_until = now + limits::kTurnKnownFor - limits::kPeerSilenceMax;
  }
};

}  // namespace ringhold
