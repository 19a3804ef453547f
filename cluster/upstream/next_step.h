// The events in the life of a request, and the actions with which the router can respond. The rules are in
// next_step.cpp.
#pragma once

#include "cluster/upstream/delivery.h"
#include "common/command/command_table.h"

namespace ringhold {

// Everything that can happen to a request, except for an ordinary reply, which simply ends the request.
enum class DeliveryEvent : std::uint8_t {
  // --- The shard has answered without executing the request this time. ---
  kRefused,         // The shard returned an error, such as OOM, before it looked at the stamp.
  kNoBuffer,        // The shard had no memory for the request, and did not look at the stamp.
  kNotOwner,        // The slot has moved, or the users have changed.
  kNotLeader,       // Another replica is the leader.
  kTooLate,         // The deadline in the request has passed.
  kLateEndsSeries,  // Like kTooLate, and the shard also sends back the client's later commands.
  kSeriesEnded,  // The shard has sent the request back because an earlier command of the client was too late.
  // The shard has not executed the request, because the request requires that the reply to the previous
  // command is stored, and that reply is missing. See rule 5 of order.h.
  kChainBroken,
  kQueued,  // A transaction needs more time in its coordinator's queue. See ReplyStatus.
  kBlocks,  // The shard has no element yet, and will answer later.
  // --- The link has closed before the answer arrived. ---
  kGoodbye,   // The server closed in an orderly way, and has answered everything that it executed.
  kLinkLost,  // The request may or may not have been executed.
  // --- The request is about to be sent. ---
  kRetryDue,  // The request is being retried after kTooLate.

  kShardGone,      // The request's shard has left the cluster, or has joined a cluster.
  kUnreachable,    // The shard's release is too old, or the shard has been down for a whole deadline.
  kSuspectScript,  // The script may have stopped a leader. See ScriptAttempts.
  kForbidden,      // The client has lost the rights for this command.
  // --- Time has passed. ---
  kClientTimeout,  // The client of a blocking command wants an answer now.
  kHeldTooLong,    // The request is overdue. See ClientPipeline::fail_if_overdue().
  kDeadline,
};

enum class NextStep : std::uint8_t {
  kContinue,      // Nothing changes, except perhaps the deadline.
  kExtendClient,  // Extend the deadline of this request, and of the client's commands that wait behind it.
  kEndWait,       // Tell the shard to answer now.
  kRetry,         // Retry at the current owner. The request keeps its stamp if it may have run.
  kRetryWithNewStamp,  // Retry with a new stamp, because a stamp's deadline is fixed.
  kStartOver,          // Queue the request like a new command.

  kPassError,  // Give the event's error to the client.
  kReplyNil,
  kFailNotExecuted,  // Reply with CLUSTERDOWN.
  kFailUnknown,      // Reply with UNCERTAIN.
};

// Says who has given the request its stamp. kFlush stands for a FLUSHDB or FLUSHALL that goes to several
// shards. Blocking commands use kClient, because a retry never replaces their stamp.
enum class StampOwner : std::uint8_t { kNobody, kRouter, kFlush, kClient };

// The information about a request and its client that next_step() bases its decision on.
struct RequestFacts {
  const CommandRow& row;
  RequestPlace place;
  StampOwner stamp;
  MonoTime now;
  std::chrono::milliseconds timeout;  // The value of --deadline.
  // The extended deadline of the earlier command that this request waits for. See NextStep::kExtendClient.
  MonoTime client_deadline;
  bool is_being_served = false;  // True if the shard reports that it is busy, or if replies are arriving.
  // True if a later command of the client may have taken effect on the same slot.
  bool was_overtaken = false;
  bool is_durable = false;       // True if the lost link led to a durable shard.
  bool has_later_write = false;  // True if the client sent a later write on the lost link.
};

// Decides what the router does with a request after `event`, and updates `delivery` accordingly.
NextStep next_step(Delivery& delivery, DeliveryEvent event, const RequestFacts& facts);
// Returns true if the command may be sent again even though it has no stamp.
bool is_repeatable(const CommandRow& row);
inline bool has_deadline(const Delivery& delivery, RequestPlace place) {
  return place != RequestPlace::kInParts && (place != RequestPlace::kBlocked || delivery.is_ending);
}

}  // namespace ringhold
