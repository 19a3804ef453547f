// How a request ends. next_step() takes an event, updates the request's Delivery, and says what the router
// does next. It is pure. When a retry may leave is decided in order.h.
//
// A request is retried only if it cannot take effect twice: it was not executed, it only reads, or it has a
// stamp. A stamp is a session and a sequence number under which a durable shard keeps a write's reply, and
// returns it instead of executing the write again. These records move with their slots, so a retry is
// recognised by a new leader and by a new owner alike. Caches keep no such records, and get no keys from
// durable shards.
#pragma once

#include <algorithm>
#include <utility>

#include "cluster/upstream/delivery.h"
#include "common/base/bug.h"
#include "common/command/command_table.h"

namespace ringhold {

// Everything that can happen to a request, except for an ordinary reply, which ends it.
enum class DeliveryEvent : std::uint8_t {
  // The shard has answered without executing this attempt.
  kRefused,      // with an error that it gives before it looks at the stamp, such as OOM
  kNoBuffer,     // likewise, because it has no memory to hold the request
  kNotOwner,     // the slot has moved, or the users have changed
  kNotLeader,    // another replica leads
  kTooLate,      // the deadline in the request has passed
  kChainBroken,  // its predecessor in a chain has no kept reply, so no attempt was executed
  kBlocks,       // it has no element yet, and will answer later
  // The link has ended before the answer.
  kGoodbye,   // the server has executed nothing that it has not answered
  kLinkLost,  // the attempt may or may not have been executed
  // The request is about to be sent.
  kRetryDue,       // after kTooLate
  kSeveralOwners,  // its keys belong to several shards
  kShardGone,      // the shard that it names has left the cluster
  kUnreachable,    // its shard is too old for it, or has been down for a whole deadline
  kSuspectScript,  // it may have stopped a leader: see ScriptAttempts
  kForbidden,      // its client has lost the rights for it
  // Time has passed.
  kClientTimeout,  // the client of a blocking command wants an answer now
  kDeadline,
};

enum class NextStep : std::uint8_t {
  kContinue,           // nothing changes, except perhaps the deadline
  kExtendClient,       // the commands that are held behind it get its new deadline, too
  kEndWait,            // tell the shard to answer now
  kRetry,              // to the present owner; it keeps its stamp if it may have run
  kRetryWithNewStamp,  // because a stamp has a fixed deadline
  kStartOver,          // hold it like a new command
  kSplit,              // send a part to each owner
  kAskOutcome,         // ask the first shard whether it was executed: see OutcomeCheck
  kPassError,          // give the event's error to the client
  kReplyNil,
  kFailNotExecuted,  // CLUSTERDOWN
  kFailUnknown,      // UNCERTAIN
};

// Who has stamped a request. The stamp of a blocking command counts as its client's.
enum class StampOwner : std::uint8_t { kNobody, kRouter, kFlush, kClient };

struct Circumstances {
  const CommandRow& row;
  RequestPlace place;
  StampOwner stamp;
  MonoTime now;
  std::chrono::milliseconds timeout;  // --deadline
  MonoTime client_deadline;           // see kExtendClient
  bool is_being_served = false;       // its shard says that it is busy, or a large reply is arriving
  bool was_overtaken = false;         // a later command of its client may have taken effect at its shard
  bool is_durable = false;            // the lost link led to a durable shard
  bool has_later_write = false;       // its client sent a write after it on the lost link
};

// Whether a command may be retried without a stamp. A blocking command may, although a cache then loses the
// element that was on its way. TAKE_TURN may stand for a command that does not block.
inline bool is_repeatable(const CommandRow& row) {
  return row.is_read_only() || (row.has(kBlocking) && row.id != CommandId::kTakeTurn) ||
         broken(Bug::kRetryNonIdempotent);
}

inline bool has_deadline(const Delivery& delivery, RequestPlace place) {
  return place != RequestPlace::kBlocked || delivery.is_ending;
}

namespace delivery_rules {

inline NextStep fail(const Delivery& delivery, const Circumstances& at) {
  return delivery.may_have_run && !at.row.is_read_only() ? NextStep::kFailUnknown
                                                         : NextStep::kFailNotExecuted;
}

inline bool outlasts_failure(const Delivery& delivery, const Circumstances& at) {
  return !delivery.is_ending && at.now < delivery.retry_until;
}

// A short timeout must not end a blocking command before a shard has looked at its keys.
inline bool needs_first_look(const Delivery& delivery, const Circumstances& at) {
  return at.now < delivery.looks_until && !broken(Bug::kTimeoutBeforeLook);
}

inline void restart_clock(Delivery& delivery, const Circumstances& at) {
  delivery.retry_until = at.row.has(kPubSub) ? MonoTime::max() : at.now + limits::kWaitPatience;
  delivery.deadline = at.now + at.timeout;
}

inline NextStep retry(Delivery& delivery, const Circumstances& at, NextStep how = NextStep::kRetry) {
  if (++delivery.retries > limits::kRetriesMax && !outlasts_failure(delivery, at)) return fail(delivery, at);
  if (at.place == RequestPlace::kBlocked) restart_clock(delivery, at);
  return how;
}

inline NextStep on_link_ended(Delivery& delivery, const Circumstances& at, bool may_have_run) {
  // A message has a stamp, but no record of it is kept. A retried read must not see a later write of its
  // client; at a durable shard, rule 5 of order.h has prevented that.
  const bool is_recognised = at.is_durable && at.stamp != StampOwner::kNobody &&
                             (at.row.id != CommandId::kSendMessage || broken(Bug::kMessageTwice));
  const bool is_safe =
      !may_have_run || is_recognised || (is_repeatable(at.row) && (at.is_durable || !at.has_later_write));
  if (!is_safe || (at.place == RequestPlace::kBlocked &&
                   broken(at.row.has(kPubSub) ? Bug::kEarsNotRenewed : Bug::kWaiterLostAtFailover))) {
    delivery.may_have_run = true;
    return fail(delivery, at);
  }
  if (may_have_run) delivery.script.on_lost();
  if (may_have_run && at.stamp != StampOwner::kNobody) delivery.may_have_run = true;
  return retry(delivery, at);
}

// The request may still have time here, if that was extended while its shard was busy.
inline NextStep on_too_late(Delivery& delivery, const Circumstances& at) {
  delivery.script = {};
  if (outlasts_failure(delivery, at)) return retry(delivery, at);
  if (delivery.may_have_run) return fail(delivery, at);
  // A shard may also return a blocking command because its slot is locked.
  if (delivery.is_ending) return needs_first_look(delivery, at) ? retry(delivery, at) : NextStep::kReplyNil;
  if (delivery.deadline <= at.now || (at.stamp == StampOwner::kClient && !at.row.has(kBlocking)))
    return fail(delivery, at);
  if (at.client_deadline > at.now) delivery.deadline = std::max(at.client_deadline, at.now + at.timeout);
  delivery.was_late = true;
  return retry(delivery, at, NextStep::kRetryWithNewStamp);
}

inline NextStep on_client_timeout(Delivery& delivery, const Circumstances& at) {
  if (std::exchange(delivery.is_ending, true)) return NextStep::kContinue;
  restart_clock(delivery, at);
  if (at.place == RequestPlace::kBlocked) return NextStep::kEndWait;
  if (at.row.has(kPubSub)) delivery.may_have_run = false;  // a subscription ends with its link
  const bool needs_shard =
      at.place == RequestPlace::kInFlight || delivery.may_have_run || needs_first_look(delivery, at);
  return needs_shard ? NextStep::kContinue : NextStep::kReplyNil;
}

inline NextStep on_deadline(Delivery& delivery, const Circumstances& at) {
  const bool is_in_flight = at.place == RequestPlace::kInFlight;
  const bool has_nothing =
      delivery.is_ending && !delivery.may_have_run && !(is_in_flight && at.row.is_write());
  if (at.is_being_served && (is_in_flight || !has_nothing)) {
    delivery.deadline = at.now + limits::kTransferPatience;
    return NextStep::kExtendClient;
  }
  if (has_nothing) return NextStep::kReplyNil;
  if ((at.place == RequestPlace::kHeld || at.place == RequestPlace::kRetry) && at.client_deadline > at.now) {
    delivery.deadline = at.client_deadline + std::chrono::microseconds(1);  // after the one that it waits for
    return NextStep::kContinue;
  }
  if (outlasts_failure(delivery, at) || (delivery.is_paused && !delivery.is_ending)) {
    delivery.deadline = at.now + at.timeout;
    return NextStep::kContinue;
  }
  if (is_in_flight) delivery.may_have_run = true;
  return fail(delivery, at);
}

}  // namespace delivery_rules

inline NextStep next_step(Delivery& delivery, DeliveryEvent event, const Circumstances& at) {
  using namespace delivery_rules;
  switch (event) {
    case DeliveryEvent::kNoBuffer:
      // A command that the shard drops while it is blocked has taken nothing. Nor has a subscription.
      if (at.place == RequestPlace::kBlocked || (at.row.has(kBlocking) && at.row.has(kPubSub)))
        return NextStep::kPassError;
      [[fallthrough]];
    case DeliveryEvent::kRefused:
      return delivery.may_have_run ? fail(delivery, at) : NextStep::kPassError;
    case DeliveryEvent::kNotOwner:
      delivery.script = {};  // the terms of one shard say nothing about another's
      return retry(delivery, at);
    case DeliveryEvent::kNotLeader:
      if (at.stamp != StampOwner::kNobody) delivery.may_have_run = true;  // the next leader may commit it
      return retry(delivery, at);
    case DeliveryEvent::kTooLate:
      return on_too_late(delivery, at);
    case DeliveryEvent::kChainBroken:
      delivery = {.began_at = delivery.began_at,
                  .deadline = delivery.deadline,
                  .retries = delivery.retries,
                  .is_paused = true};
      return NextStep::kStartOver;
    case DeliveryEvent::kBlocks:
      delivery.retries = 0;
      delivery.may_have_run = true;  // it may get an element at any moment
      return delivery.is_ending ? NextStep::kEndWait : NextStep::kContinue;
    case DeliveryEvent::kGoodbye:
    case DeliveryEvent::kLinkLost:
      return on_link_ended(delivery, at, /*may_have_run=*/event == DeliveryEvent::kLinkLost);
    case DeliveryEvent::kRetryDue:
      return std::exchange(delivery.was_late, false) && at.was_overtaken ? fail(delivery, at)
                                                                         : NextStep::kContinue;
    case DeliveryEvent::kSeveralOwners:
      // The router would give new stamps to the parts. A client's stamp is shared by them.
      return delivery.may_have_run && at.stamp == StampOwner::kRouter ? NextStep::kAskOutcome
                                                                      : NextStep::kSplit;
    case DeliveryEvent::kSuspectScript:
      return NextStep::kFailUnknown;  // even if it only reads: clients would retry after CLUSTERDOWN
    case DeliveryEvent::kForbidden:
      // Only the shard knows whether it has taken an element, which must not be lost.
      if (delivery.may_have_run && at.row.has(kBlocking)) return NextStep::kContinue;
      return fail(delivery, at) == NextStep::kFailUnknown ? NextStep::kFailUnknown : NextStep::kPassError;
    case DeliveryEvent::kClientTimeout:
      return on_client_timeout(delivery, at);
    case DeliveryEvent::kDeadline:
      return on_deadline(delivery, at);
    case DeliveryEvent::kShardGone:
    case DeliveryEvent::kUnreachable:
      break;
  }
  return fail(delivery, at);
}

}  // namespace ringhold
