// The rules for retrying or ending a request. next_step(), at the end of this file, takes an event and
// returns what the router should do next. It changes only the request's Delivery, and does no I/O. order.h
// decides when a retry may be sent.
//
// A request is retried only if it cannot take effect twice: it was not executed, it only reads, or it has a
// stamp. The router stamps every write to a durable shard with a session and a sequence number. The shard
// keeps the reply under that stamp, and returns the reply instead of executing the write again. These records
// move with their slots, so a new leader or owner also recognises a retry.
//
// Caches keep no such records, so a write to a cache ends with UNCERTAIN if its link breaks. Keys never move
// from a durable shard to a cache.
#include "cluster/upstream/next_step.h"

#include <algorithm>
#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/bug.h"

namespace ringhold {

// Returns true if a command may be retried without a stamp. Blocking commands may be retried, because a cache
// keeps their last reply, and otherwise the router reports the loss. The internal command TAKE_TURN, which
// pops for a client with keys in several slots, is excluded, because it also carries non-blocking pops such
// as LMPOP.
bool is_repeatable(const CommandRow& row) {
  return row.is_read_only() || (row.has(kBlocking) && row.id != CommandId::kTakeTurn) ||
         broken("retry-non-idempotent");
}

namespace {

NextStep give_up(const Delivery& delivery, const RequestFacts& facts) {
  return delivery.may_have_run && !facts.row.is_read_only() ? NextStep::kFailUnknown
                                                            : NextStep::kFailNotExecuted;
}

bool keeps_retrying(const Delivery& delivery, const RequestFacts& facts) {
  return !delivery.is_ending && facts.now < delivery.retry_until;
}

// A short timeout must not end a blocking command before a shard has looked at its keys.
bool needs_first_check(const Delivery& delivery, const RequestFacts& facts) {
  return facts.now < delivery.first_check_until && !broken("timeout-before-look");
}

void restart_clock(Delivery& delivery, const RequestFacts& facts) {
  delivery.retry_until = facts.row.has(kPubSub) ? MonoTime::max() : facts.now + limits::kWaitPatience;
  delivery.deadline = facts.now + facts.timeout;
}

NextStep count_retry(Delivery& delivery, const RequestFacts& facts, NextStep how = NextStep::kRetry) {
  // The client has disconnected, so a retry could take an element that nobody receives. AbandonedWaits finds
  // out what the earlier attempts did.
  if (delivery.is_client_gone) return delivery.may_have_run ? NextStep::kFailUnknown : NextStep::kReplyNil;
  if (++delivery.retries > limits::kRetriesMax && !keeps_retrying(delivery, facts))
    return give_up(delivery, facts);
  if (facts.place == RequestPlace::kBlocked || facts.place == RequestPlace::kInParts)
    restart_clock(delivery, facts);
  return how;
}

NextStep on_link_ended(Delivery& delivery, const RequestFacts& facts, bool may_have_run) {
  // A PUBLISH has a stamp, but the shard keeps no record of it. A retried read must not see a later write of
  // its client. At a durable shard, rule 5 of order.h has already prevented that.
  const bool is_recognised = facts.is_durable && facts.stamp != StampOwner::kNobody &&
                             (facts.row.id != CommandId::kSendMessage || broken("message-twice"));
  const bool is_safe = !may_have_run || is_recognised ||
                       (is_repeatable(facts.row) && (facts.is_durable || !facts.has_later_write));
  if (!is_safe ||
      (facts.place == RequestPlace::kBlocked &&
       (facts.row.has(kPubSub) ? broken("ears-not-renewed") : broken("waiter-lost-at-failover")))) {
    delivery.may_have_run = true;
    return give_up(delivery, facts);
  }
  if (may_have_run) delivery.script.on_lost();
  if (may_have_run && delivery.takes_elements) delivery.record_missed_reply(facts.now);
  if (may_have_run && facts.stamp != StampOwner::kNobody) delivery.may_have_run = true;
  // Only the deadline limits these retries, because giving up now would lose a reply that the shard has kept.
  delivery.retries = std::min(delivery.retries, limits::kRetriesMax - 1);
  return count_retry(delivery, facts);
}

// Returns true if the request keeps missing its deadline because of its size. Missing it once proves nothing,
// because the request may have waited behind a burst or a script.
bool is_too_large_for_link(const Delivery& delivery, const RequestFacts& facts) {
  return delivery.retries > 0 &&
         std::chrono::milliseconds(delivery.total_late_ms) > limits::kLateDeadlinesMax * facts.timeout;
}

// The request may still have time left in this process, if its deadline was extended while the shard was
// busy.
NextStep on_too_late(Delivery& delivery, const RequestFacts& facts) {
  delivery.script = {};
  if (keeps_retrying(delivery, facts)) return count_retry(delivery, facts);
  if (delivery.may_have_run || is_too_large_for_link(delivery, facts)) return give_up(delivery, facts);
  // A shard may also return a blocking command because its slot is locked.
  if (delivery.is_ending)
    return needs_first_check(delivery, facts) ? count_retry(delivery, facts) : NextStep::kReplyNil;
  if (delivery.deadline <= facts.now || (facts.stamp == StampOwner::kClient && !facts.row.has(kBlocking)))
    return give_up(delivery, facts);
  if (facts.client_deadline > facts.now)
    delivery.deadline = std::max({delivery.deadline, facts.client_deadline, facts.now + facts.timeout});
  delivery.was_late = true;
  return count_retry(delivery, facts, NextStep::kRetryWithNewStamp);
}

// The shard is also sending back all later commands of the client, so none can have overtaken the request.
// The request gets a full deadline once they have all come back.
NextStep on_late_ends_series(Delivery& delivery, const RequestFacts& facts) {
  const NextStep step = on_too_late(delivery, facts);
  delivery.was_late = false;
  if (step == NextStep::kRetryWithNewStamp) delivery.is_paused = true;
  return step;
}

NextStep on_series_ended(Delivery& delivery, const RequestFacts& facts) {
  if (delivery.may_have_run || facts.row.has(kBlocking)) return count_retry(delivery, facts);
  delivery.script = {};
  delivery.is_paused = true;
  return count_retry(delivery, facts, NextStep::kRetryWithNewStamp);
}

// If the stamp came from the router, the coordinating shard has recorded it as used. So the transaction was
// not executed under that stamp, and never will be.
NextStep on_queued(Delivery& delivery, const RequestFacts& facts) {
  const bool is_used_up = facts.stamp == StampOwner::kRouter;
  if (is_used_up) delivery.may_have_run = false;
  delivery.script = {};
  delivery.is_paused = true;
  delivery.queued_ms = 1;  // A placeholder. The router measures the time when the retry is sent.
  return count_retry(delivery, facts, is_used_up ? NextStep::kRetryWithNewStamp : NextStep::kRetry);
}

NextStep on_client_timeout(Delivery& delivery, const RequestFacts& facts) {
  if (delivery.is_client_gone && facts.place != RequestPlace::kInFlight &&
      facts.place != RequestPlace::kBlocked)
    return count_retry(delivery, facts);
  if (std::exchange(delivery.is_ending, true)) return NextStep::kContinue;
  restart_clock(delivery, facts);
  if (facts.place == RequestPlace::kBlocked) return NextStep::kEndWait;
  // If the slot is locked, the shard does not answer until its first tick after `first_check_until`.
  if (facts.place == RequestPlace::kInFlight)
    delivery.deadline =
        std::max(delivery.deadline, delivery.first_check_until + 3 * limits::kHousekeepingInterval);
  if (facts.row.has(kPubSub)) delivery.may_have_run = false;  // A subscription ends with its link.
  const bool needs_shard =
      facts.place == RequestPlace::kInFlight || delivery.may_have_run || needs_first_check(delivery, facts);
  return needs_shard ? NextStep::kContinue : NextStep::kReplyNil;
}

NextStep on_deadline(Delivery& delivery, const RequestFacts& facts) {
  const bool is_in_flight = facts.place == RequestPlace::kInFlight;
  const bool may_reply_nil =
      delivery.is_ending && !delivery.may_have_run && !(is_in_flight && facts.row.is_write());
  if (facts.is_being_served && (is_in_flight || !may_reply_nil)) {
    delivery.deadline = facts.now + limits::kTransferPatience;
    return NextStep::kExtendClient;
  }
  if (may_reply_nil) return NextStep::kReplyNil;
  if ((facts.place == RequestPlace::kHeld || facts.place == RequestPlace::kRetry) &&
      facts.client_deadline > facts.now) {
    // Expire just after the command that this request is waiting for.
    delivery.deadline = facts.client_deadline + std::chrono::microseconds(1);
    return NextStep::kContinue;
  }
  if (keeps_retrying(delivery, facts) || (delivery.is_paused && !delivery.is_ending)) {
    delivery.deadline = facts.now + facts.timeout;
    return NextStep::kContinue;
  }
  if (is_in_flight) delivery.may_have_run = true;
  return give_up(delivery, facts);
}

}  // namespace

NextStep next_step(Delivery& delivery, DeliveryEvent event, const RequestFacts& facts) {
  switch (event) {
    case DeliveryEvent::kNoBuffer:
      // A command that the shard drops while it is blocked has taken no element, and a subscription never
      // takes any.
      if (facts.place == RequestPlace::kBlocked || (facts.row.has(kBlocking) && facts.row.has(kPubSub)))
        return NextStep::kPassError;
      [[fallthrough]];
    case DeliveryEvent::kRefused:
      return delivery.may_have_run ? give_up(delivery, facts) : NextStep::kPassError;
    case DeliveryEvent::kNotOwner:
      // The Raft terms that were recorded for the script are meaningless at another shard.
      delivery.script = {};
      // A shard ends a wait in this way only if it has taken nothing for the client.
      if (facts.place == RequestPlace::kBlocked && facts.row.is_write()) delivery.may_have_run = false;
      return count_retry(delivery, facts);
    case DeliveryEvent::kNotLeader:
      // The next leader may still commit the write.
      if (facts.stamp != StampOwner::kNobody) delivery.may_have_run = true;
      if (delivery.takes_elements) delivery.record_missed_reply(facts.now);
      return count_retry(delivery, facts);
    case DeliveryEvent::kTooLate:
      return on_too_late(delivery, facts);
    case DeliveryEvent::kLateEndsSeries:
      return on_late_ends_series(delivery, facts);
    case DeliveryEvent::kSeriesEnded:
      return on_series_ended(delivery, facts);
    case DeliveryEvent::kChainBroken:
      delivery = {.began_at = delivery.began_at,
                  .deadline = delivery.deadline,
                  .retries = delivery.retries,
                  .is_paused = true};
      return NextStep::kStartOver;
    case DeliveryEvent::kQueued:
      return on_queued(delivery, facts);
    case DeliveryEvent::kBlocks:
      delivery.retries = 0;
      delivery.reply_kept_until = {};
      delivery.may_have_run = true;  // The command may get an element at any moment.
      return delivery.is_ending ? NextStep::kEndWait : NextStep::kContinue;
    case DeliveryEvent::kGoodbye:
    case DeliveryEvent::kLinkLost:
      return on_link_ended(delivery, facts, /*may_have_run=*/event == DeliveryEvent::kLinkLost);
    case DeliveryEvent::kRetryDue:
      return std::exchange(delivery.was_late, false) && facts.was_overtaken ? give_up(delivery, facts)
                                                                            : NextStep::kContinue;

    case DeliveryEvent::kSuspectScript:
      // Reply with UNCERTAIN even for a read-only script, because clients would retry after CLUSTERDOWN.
      return NextStep::kFailUnknown;
    case DeliveryEvent::kForbidden:
      // Only the shard knows whether it has taken an element, and that element must not be lost.
      if (delivery.may_have_run && facts.row.has(kBlocking)) return NextStep::kContinue;
      return give_up(delivery, facts) == NextStep::kFailUnknown ? NextStep::kFailUnknown
                                                                : NextStep::kPassError;
    case DeliveryEvent::kClientTimeout:
      return on_client_timeout(delivery, facts);
    case DeliveryEvent::kDeadline:
      return on_deadline(delivery, facts);
    case DeliveryEvent::kHeldTooLong:
    case DeliveryEvent::kShardGone:
    case DeliveryEvent::kUnreachable:
      break;
  }
  return give_up(delivery, facts);
}

}  // namespace ringhold
