// Walks every pair of a request's state and an event, and checks the promises of docs/guarantees.md.
#include "cluster/upstream/next_step.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>
#include <set>
#include <string>

namespace ringhold {
namespace {

using enum DeliveryEvent;
using enum NextStep;

constexpr MonoTime kWalkTime{std::chrono::hours(1)};
constexpr unsigned kWalkBits = 13;

struct WalkedPair {
  Delivery before;
  DeliveryEvent event;
  RequestFacts at;
};

bool can_happen(DeliveryEvent event, RequestPlace place, const CommandRow& row) {
  const bool is_for_blocking = event == kBlocks || event == kClientTimeout || place == RequestPlace::kBlocked;
  if (is_for_blocking && !row.has(kBlocking)) return false;
  if ((event == kChainBroken || event == kQueued) && row.has(kBlocking)) return false;
  if (event <= kLinkLost) return place == RequestPlace::kInFlight || place == RequestPlace::kBlocked;
  return (event <= kForbidden) == (place == RequestPlace::kRouting);
}

// Each bit chooses one flag, or one side of a limit. The last three concern only blocking commands.
WalkedPair pair_of(const CommandRow& row, RequestPlace place, StampOwner stamp, DeliveryEvent event,
                   unsigned bits) {
  const auto flag = [bits](unsigned bit) { return (bits >> bit & 1U) != 0; };
  const auto time = [&](unsigned bit) { return kWalkTime + std::chrono::seconds(flag(bit) ? 1 : -1); };
  return {{.deadline = event == kDeadline ? kWalkTime : time(0),
           .retry_until = time(10),
           .first_check_until = time(11),
           .retries = flag(1) ? limits::kRetriesMax : 0,
           .may_have_run = flag(2) || place == RequestPlace::kBlocked,
           .is_paused = flag(3),
           .is_ending = flag(12),
           .was_late = flag(4),
           .takes_elements = row.has(kBlocking) && row.is_write()},
          event,
          {row, place, stamp, kWalkTime, std::chrono::milliseconds(500), time(5), flag(6), flag(7), flag(8),
           flag(9)}};
}

// These two return the promise that is broken, or null.
const char* check_outcome(const WalkedPair& pair, const Delivery& after, NextStep step) {
  const auto& [before, event, at] = pair;
  const bool has_ended = step >= kPassError;
  const bool is_unanswered = event == kLinkLost ||
                             (event == kDeadline && has_ended && at.place == RequestPlace::kInFlight) ||
                             (event == kNotLeader && at.stamp != StampOwner::kNobody);
  const bool is_disproved =
      event == kChainBroken || (event == kQueued && at.stamp == StampOwner::kRouter) ||
      (event == kNoBuffer && at.place == RequestPlace::kBlocked) ||
      (event == kNotOwner && at.place == RequestPlace::kBlocked && before.takes_elements);
  const bool may_have_run = (before.may_have_run || is_unanswered) && !is_disproved;
  if (step == kFailUnknown && event != kSuspectScript && (!may_have_run || at.row.is_read_only()))
    return "only a write that may have run is uncertain";
  if (!may_have_run || !at.row.is_write()) return nullptr;
  if (has_ended) return step == kFailUnknown ? nullptr : "a write that may have run is not called unexecuted";
  if (!after.may_have_run) return "doubt is not forgotten";
  const bool is_restamped = step == kRetryWithNewStamp || step == kStartOver;
  return is_restamped ? "a write that may have run keeps its stamp" : nullptr;
}

const char* check_progress(const WalkedPair& pair, const Delivery& after, NextStep step) {
  const auto& [before, event, at] = pair;
  const bool retries = step == kRetry || step == kRetryWithNewStamp;
  if (event == kLinkLost && retries) {
    const bool needs_stamp = at.row.id == CommandId::kSet || at.row.id == CommandId::kTakeTurn;
    if (needs_stamp && (!at.is_durable || at.stamp == StampOwner::kNobody))
      return "a write runs at most once";
    if (at.row.id == CommandId::kSendMessage) return "a message is delivered at most once";
    if (!at.is_durable && at.has_later_write) return "a read does not see a later write";
  }
  if (event == kRetryDue && before.was_late && at.was_overtaken && step == kContinue)
    return "an overtaken command is not retried";
  if (event == kLinkLost && at.is_durable && at.stamp != StampOwner::kNobody && at.row.is_write() && !retries)
    return "a lost link fails no stamped write";
  if (event == kClientTimeout && !before.is_ending && at.place == RequestPlace::kInFlight &&
      after.deadline <= before.first_check_until)
    return "a blocking command outlasts its shard's first look";
  const bool is_last_chance =
      (event == kLinkLost || event == kGoodbye) && before.retries == limits::kRetriesMax;
  if (retries && !is_last_chance && after.retries != before.retries + 1) return "each retry is counted";
  if (retries && after.retries > limits::kRetriesMax && before.retry_until < at.now)
    return "retries are limited";
  if ((event == kGoodbye || event == kNotOwner || event == kNotLeader) && before.retries == 0 && !retries)
    return "a move or a failover fails no command";
  if (event == kSeriesEnded && before.retries == 0 && !retries) return "a late command fails no later one";
  if (event == kQueued && before.retries == 0 && (!retries || !after.is_paused))
    return "a queued transaction gets a new deadline";
  const bool needs_time =
      (event == kDeadline && step < kPassError) || (retries && at.place == RequestPlace::kBlocked);
  if (needs_time && after.deadline <= at.now) return "a request that goes on has a deadline";
  if (event <= kLinkLost && event != kBlocks && step <= kEndWait)
    return "a request that is back does not wait for a reply";
  if (step == kEndWait && at.place < RequestPlace::kInFlight) return "only a shard that has it ends a wait";
  return step == kReplyNil && !after.is_ending ? "nil needs a timeout" : nullptr;
}

struct Walk {
  void visit(const CommandRow& row, RequestPlace place, DeliveryEvent event) {
    for (const StampOwner stamp :
         {StampOwner::kNobody, StampOwner::kRouter, StampOwner::kFlush, StampOwner::kClient}) {
      if (row.has(kBlocking) && stamp != StampOwner::kClient) continue;
      for (unsigned bits = 0; bits < 1U << (row.has(kBlocking) ? kWalkBits : kWalkBits - 3); ++bits) {
        const WalkedPair pair = pair_of(row, place, stamp, event, bits);
        Delivery after = pair.before;
        const NextStep step = next_step(after, event, pair.at);
        steps.insert(step);
        for (const char* promise : {check_outcome(pair, after, step), check_progress(pair, after, step)}) {
          if (promise == nullptr) continue;
          violations[promise] =
              fmt::format("{}, place {}, stamp {}, event {}, bits {:b}", row.name, static_cast<int>(place),
                          static_cast<int>(stamp), static_cast<int>(event), bits);
        }
      }
    }
  }

  std::set<NextStep> steps;
  std::map<std::string, std::string> violations;  // an example for each promise
};

TEST_CASE("next step: no element is in doubt when a slot moves while its client leaves") {
  WalkedPair pair = pair_of(*find_row("blpop"), RequestPlace::kBlocked, StampOwner::kClient, kNotOwner, 0);
  pair.before.is_client_gone = pair.before.is_ending = true;
  CHECK(next_step(pair.before, kNotOwner, pair.at) == kReplyNil);
}

TEST_CASE("next step: every pair of state and event keeps the promises") {
  Walk walk;
  for (const char* name : {"get", "set", "send_message", "blpop", "take_turn", "xread_wait", "listen"}) {
    const CommandRow& row = *find_row(name);
    for (const RequestPlace place :
         {RequestPlace::kHeld, RequestPlace::kRetry, RequestPlace::kRouting, RequestPlace::kParked,
          RequestPlace::kInFlight, RequestPlace::kBlocked}) {
      for (int number = 0; number <= static_cast<int>(kDeadline); ++number) {
        const auto event = static_cast<DeliveryEvent>(number);
        if (can_happen(event, place, row)) walk.visit(row, place, event);
      }
    }
  }
  for (const auto& violation : walk.violations) FAIL_CHECK(violation.first << ": " << violation.second);
  CHECK(walk.steps.size() == static_cast<std::size_t>(kFailUnknown) + 1);
}

}  // namespace
}  // namespace ringhold
