// Router: turns replies, lost links and deadlines into events, and carries out what next_step() says.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cluster/peer/messages.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/scatter.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

StampOwner stamp_owner(const UpstreamRequest& request) {
  if (!request.is_stamped()) return StampOwner::kNobody;
  if (request.stamps != nullptr) return StampOwner::kRouter;
  return request.stamp.sharing == StampSharing::kNumbered ? StampOwner::kFlush : StampOwner::kClient;
}

bool is_lateness(DeliveryEvent event) {
  return event == DeliveryEvent::kTooLate || event == DeliveryEvent::kLateEndsSeries;
}

// The reason for an error that a shard may give before it looks at the stamp; else null.
const char* refusal_reason(ErrorKind error) {
  if (error == ErrorKind::kMemoryFull || error == ErrorKind::kBuffersFull ||
      error == ErrorKind::kRequestTooLarge)
    return "the shard's memory is full";
  if (error == ErrorKind::kScriptRunning) return "the shard is busy with a script";
  if (error == ErrorKind::kDiskFull) return "the shard's disk is full";
  return error == ErrorKind::kDirectoryLost ? "the shard has lost its data directory" : nullptr;
}

}  // namespace

// --- steps ---

NextStep Router::handle(UpstreamRequest& request, DeliveryEvent event, std::string_view reason) {
  const NextStep step = decide(request, event, circumstances_of(request));
  carry_out(request, event, step, reason);
  return step;
}

RequestFacts Router::circumstances_of(const UpstreamRequest& request) const {
  const Sender& sender = *request.origin.sender;
  return {.row = *request.row,
          .place = request.place,
          .stamp = stamp_owner(request),
          .now = world_.clock.turn_time(),
          .timeout = options_.deadline,
          .client_deadline = sender.extended_deadline(),
          .was_overtaken = request.delivery.was_late && sender.was_overtaken(request)};
}

NextStep Router::decide(UpstreamRequest& request, DeliveryEvent event, const RequestFacts& circumstances) {
  const MonoTime before = request.delivery.deadline;
  const NextStep step = next_step(request.delivery, event, circumstances);
  // A late request keeps its place among the deadlines. expire_requests() arms the timer itself.
  if (request.delivery.deadline != before && step != NextStep::kRetryWithNewStamp)
    event == DeliveryEvent::kDeadline ? add_deadline(request) : watch_deadline(request);
  if (step == NextStep::kRetry || step == NextStep::kRetryWithNewStamp || step == NextStep::kStartOver)
    ++figures_.retries;
  return step;
}

void Router::carry_out(UpstreamRequest& request, DeliveryEvent event, NextStep step,
                       std::string_view reason) {
  Sender& sender = *request.origin.sender;
  switch (step) {
    case NextStep::kExtendClient:
      return sender.extend_deadline(request.delivery.deadline);
    case NextStep::kEndWait:
      return request.attempt.upstream->end_wait(request);
    case NextStep::kRetryWithNewStamp:
      request.forget_stamp();
      if (is_lateness(event) && sender.extended_deadline() > world_.clock.turn_time())
        sender.extend_deadline(request.delivery.deadline);
      [[fallthrough]];
    case NextStep::kRetry:
      requeue(request);
      return sender.release_if_clear();
    case NextStep::kStartOver:
      request.forget_stamp();
      sender.move(request, RequestPlace::kHeld);
      sender.on_chain_broken();
      return sender.release_if_clear();
    case NextStep::kReplyNil:
      if (event != DeliveryEvent::kTooLate) sender.keep_lane();
      withdraw(request);
      return complete(request, {timeout_reply(request.context.resp)});
    case NextStep::kFailNotExecuted:
    case NextStep::kFailUnknown: {
      if (event == DeliveryEvent::kDeadline) ++figures_.expired;
      const auto outcome =
          step == NextStep::kFailUnknown ? CommandOutcome::kUnknown : CommandOutcome::kNotExecuted;
      return fail(request, explain(request, event, {outcome, std::string(reason)}).text(), outcome,
                  ErrorKind::kShardUnavailable);
    }
    default:
      return;
  }
}

// Completes the words of a failure.
CommandFailure Router::explain(const UpstreamRequest& request, DeliveryEvent event,
                               CommandFailure failure) const {
  const auto ms = options_.deadline.count();
  const ShardUpstream* upstream = request.attempt.upstream;
  if (event == DeliveryEvent::kDeadline) {
    if (topology() == nullptr)
      return {failure.outcome, "no topology is known yet, so no data server could be asked", ""};
    if (upstream == nullptr)
      return {failure.outcome,
              fmt::format("the slot was still moving, or its leader changing, after {} ms", ms)};
    if (request.place == RequestPlace::kInFlight)
      return {failure.outcome, fmt::format("{} did not answer within {} ms", upstream->describe(), ms), ""};
    const std::string why = upstream->why_parked(request);
    failure.reason = fmt::format("{} could not be reached within {} ms{}", upstream->describe(), ms,
                                 why.empty() ? "" : " (" + why + ")");
  } else if (request.delivery.retries > limits::kRetriesMax && event != DeliveryEvent::kRetryDue) {
    failure.reason += fmt::format("; given up after {} attempts", limits::kRetriesMax);
  } else if (is_lateness(event) || event == DeliveryEvent::kRetryDue) {
    failure.reason = "the command reached its shard after its deadline";
  } else if (event == DeliveryEvent::kLinkLost || event == DeliveryEvent::kShardGone) {
    failure.advice = "; try again";
  }
  return failure;
}

void Router::requeue(UpstreamRequest& request) {
  Sender& sender = *request.origin.sender;
  if (request.delivery.may_have_run) sender.record_effect(request);
  if (request.place == RequestPlace::kBlocked) request.origin.sink->on_interrupted(request.origin.tag);
  sender.move(request, RequestPlace::kRetry);
  if (sender.begin_retry_pause()) to_release_.push_back(&sender);
  if (!release_timer_->active()) release_timer_->start(limits::kRetryPause);
}

void Router::report_lost_elements(std::string_view key, std::string_view why) {
  ++figures_.lost_elements;
  loss_log_.add(key, why);
}

// The client of a blocking command gets an error, although elements may have been taken for it.
void Router::hand_over_take(UpstreamRequest& request, const TypedReply& reply) {
  if (reply.outcome != CommandOutcome::kUnknown && reply.bytes != reply_too_large(false)) return;
  if (request.delivery.takes_elements) {
    abandoned_waits_.inquire(request);
    return request.origin.sender->end_wait_session();
  }
  if (!is_atomic(*request.row)) return;
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  const KnownCommand move = without_atomic(*request.row, args);
  if (move.row != nullptr && move.row->has(kBlocking) && move.row->keys.second_flags != 0)
    report_lost_elements(move.args[1],
                         fmt::format("one may have been moved to '{}' for a client that does not know it",
                                     printable(move.args[2])));
}

// A shard may give up a little before the deadline.
[[gnu::noinline]] void Router::record_if_timed_out(const UpstreamRequest& request,
                                                   const TypedReply& reply) const {
  const bool has_failed =
      reply.error == ErrorKind::kShardUnavailable || reply.outcome == CommandOutcome::kUnknown;
  if (has_failed && !request.delivery.is_paused &&
      world_.clock.turn_time() - request.delivery.began_at >= options_.deadline / 2)
    request.origin.sender->record_timeout();
}

void Router::complete(UpstreamRequest& request, const TypedReply& reply) {
  Sender& sender = *request.origin.sender;
  if (reply.outcome != CommandOutcome::kExecuted) record_if_timed_out(request, reply);
  if (reply.is_error()) [[unlikely]]
    hand_over_take(request, reply);
  sender.remove(request);
  request.origin.sink->on_reply(request.origin.tag, reply, request.arguments.view());
  free_request(request);
  sender.release_if_clear();
}

void Router::fail(UpstreamRequest& request, std::string_view error, CommandOutcome outcome, ErrorKind kind) {
  request.origin.sender->keep_lane();
  withdraw(request);
  if (outcome == CommandOutcome::kUnknown && !request.delivery.is_client_gone && !request.delivery.is_inquiry)
    ++figures_.uncertain;
  // PUBLISH returns the number of receivers. Where that is unknown, 0 is no error.
  if (outcome == CommandOutcome::kUnknown && request.is_message())
    return complete(request, {":0\r\n", outcome});
  complete(request, {encode_error(error), outcome, kind});
}

void Router::hand_to_sink(UpstreamRequest& request) {
  request.origin.sender->remove(request);
  request.origin.sink->on_slots_spread(request);
  free_request(request);
}

void Router::cancel(UpstreamRequest& request) {
  withdraw(request);
  request.origin.sender->remove(request);
  free_request(request);
}

void Router::withdraw(UpstreamRequest& request) {
  if (request.attempt.upstream != nullptr) return request.attempt.upstream->forget(request);
  if (request.place != RequestPlace::kParked) return;
  std::erase(unrouted_, &request);
  on_request_unparked(request);
}

// --- what the pools report ---

void Router::on_request_replied(UpstreamRequest& request, ReplyStatus status, const TypedReply& reply) {
  Sender& sender = *request.origin.sender;
  switch (status) {
    case ReplyStatus::kDone:
      return on_answer(request, reply);
    case ReplyStatus::kTooLate:
      handle(request, DeliveryEvent::kTooLate,
             request.delivery.is_ending ? "its slot stays locked" : "its shard is slow");
      return;
    case ReplyStatus::kLateEndsSeries:
      sender.end_series();
      handle(request, DeliveryEvent::kLateEndsSeries, "its shard is slow");
      return;
    case ReplyStatus::kSeriesEnded:
      sender.end_series();
      handle(request, DeliveryEvent::kSeriesEnded,
             "earlier commands of its connection keep arriving too late");
      return;
    case ReplyStatus::kNotOwner:
      if (!request.target.version.is_none()) return complete(request, Scatter::outdated(request));
      handle(request, DeliveryEvent::kNotOwner, "the slot keeps moving to other shards");
      return;
    case ReplyStatus::kNotLeader:
      handle(request, DeliveryEvent::kNotLeader, "the shard keeps changing its leader");
      return;
    case ReplyStatus::kChainBroken:
      handle(request, DeliveryEvent::kChainBroken);
      return;
    case ReplyStatus::kQueued:
      handle(request, DeliveryEvent::kQueued, "too many transactions wait for its slots");
      return;
    case ReplyStatus::kWaits:
      sender.on_blocked(request, reply.bytes);
      request.origin.sink->on_waiting(request.origin.tag);
      handle(request, DeliveryEvent::kBlocks);
      return sender.release_if_clear();
  }
}

void Router::on_answer(UpstreamRequest& request, const TypedReply& reply) {
  if (runs_scripts(*request.row) && request.origin.sender->handle_script_reply(request, reply.bytes)) return;
  // Outside of a chain, a read needs no room. The rest of its chain is not executed either.
  if (reply.error == ErrorKind::kDiskFull && request.row->is_read_only() && request.is_stamped() &&
      is_in_chain(request.attempt.chain) && !request.delivery.may_have_run) {
    handle(request, DeliveryEvent::kChainBroken);
    return;
  }
  if (const char* reason = refusal_reason(reply.error)) {
    const auto event =
        reply.error == ErrorKind::kBuffersFull ? DeliveryEvent::kNoBuffer : DeliveryEvent::kRefused;
    if (handle(request, event, reason) != NextStep::kPassError) return;
  }
  if (request.may_wait()) acknowledge_wakeup(request, reply.bytes);
  // These answers leave no record. An inquiry uses the stamp up, so that the other copy can take nothing.
  if (request.delivery.has_stray_copy && !request.delivery.is_inquiry &&
      (is_nothing(reply.bytes) || reply.error == ErrorKind::kBuffersFull) &&
      !broken("stray-copy-forgotten")) {
    abandoned_waits_.inquire(request);
    request.origin.sender->end_wait_session();
  }
  complete(request, reply);
}

// A small reply takes less room at its shard than its session does, which stays anyway.
void Router::acknowledge_wakeup(const UpstreamRequest& request, std::string_view reply) {
  const ShardUpstream* upstream = upstream_of(request.target.slot);
  if (reply.size() <= limits::kSmallReplyBytes || !request.row->is_write() || upstream == nullptr ||
      !upstream->is_durable())
    return;
  if (receipts_ == nullptr) receipts_ = std::make_unique<WakeupReceipts>(*this);
  receipts_->add(request, reply.size());
}

void Router::on_requests_lost(const ShardUpstream& upstream, std::span<UpstreamRequest* const> requests,
                              bool unexecuted, const std::string& reason) {
  const DeliveryEvent event = unexecuted ? DeliveryEvent::kGoodbye : DeliveryEvent::kLinkLost;
  std::map<const Sender*, std::size_t> last_write;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (!is_repeatable(*requests[i]->row)) last_write[requests[i]->origin.sender] = i;
  }
  // All retries are queued first: a failure may bring new commands, which must be held behind them.
  std::vector<std::pair<UpstreamRequest*, NextStep>> failed;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    RequestFacts circumstances = circumstances_of(*requests[i]);
    circumstances.is_durable = upstream.is_durable();
    circumstances.has_later_write = last_write[requests[i]->origin.sender] > i;
    const NextStep step = decide(*requests[i], event, circumstances);
    step == NextStep::kRetry ? requeue(*requests[i]) : void(failed.emplace_back(requests[i], step));
  }
  for (const auto& [request, step] : failed)
    carry_out(*request, event, step,
              fmt::format("the connection to {} was lost ({})", upstream.describe(), reason));
}

// --- runs ---

void Router::on_run_replied(UpstreamRequest& request, std::size_t first,
                            std::span<const std::string_view> replies) {
  Sender& sender = *request.origin.sender;
  request.run.mark_answered(first, replies.size());
  const bool is_done = request.run.unanswered() == 0;
  if (is_done) sender.remove(request);
  request.origin.sink->on_run_replies(request, first, replies);
  if (is_done) free_request(request);
  sender.release_if_clear();
}

std::vector<UpstreamRequest*> Router::split_run(UpstreamRequest& request) {
  std::vector<UpstreamRequest*> parts;
  std::vector<Deadline> deadlines;
  for (std::size_t index = 0; index < request.commands(); ++index) {
    UpstreamRequest* part = request.run.commands()[index].is_answered ? nullptr : &split_off(request, index);
    const bool keeps_number = part != nullptr && part->stamps != nullptr;
    if (request.stamps != nullptr && !keeps_number) request.stamps->finish(request.stamp.sequence + index);
    if (part == nullptr) continue;
    parts.push_back(part);
    deadlines.push_back({part->delivery.deadline, part, part->id});
  }
  // They take the run's place among equal deadlines: a command that is held behind them must not expire
  // first.
  auto place = first_deadline_after(request.delivery.deadline);
  while (place != deadlines_.begin() && std::prev(place)->at == request.delivery.deadline &&
         std::prev(place)->id != request.id)
    --place;
  deadlines_.insert(place, deadlines.begin(), deadlines.end());
  request.origin.sender->remove(request);
  request.stamps = nullptr;
  free_request(request);
  return parts;
}

UpstreamRequest& Router::split_off(const UpstreamRequest& request, std::size_t index) {
  const RunCommand& command = request.run.commands()[index];
  UpstreamRequest& part = take_free();
  static_cast<RequestState&>(part) = request;
  part.place = RequestPlace::kNew;
  part.row = command.row;
  part.target.slot = command.slot;
  part.origin.tag = command.tag;
  part.origin.order =
      broken("run-split-out-of-order") ? request.run.commands().back().order - index : command.order;
  part.attempt.number += index;
  part.stamp.sequence += index;
  if (request.stamps == nullptr || command.row->is_read_only()) {
    part.stamps = nullptr;
    part.stamp = {};
  } else if (broken("run-repeated-whole")) {
    part.stamps->finish(std::exchange(part.stamp.sequence, part.stamps->next()));
  }
  part.arguments.append(request.run.arguments_of(index, request.arguments.view()));
  part.origin.sender->backlog().add(part);
  part.origin.sender->move(part, RequestPlace::kInFlight);
  return part;
}

// --- deadlines ---

void Router::arm_deadline_timer() {
  constexpr auto kSlack = std::chrono::milliseconds(5);
  const MonoTime now = world_.clock.turn_time();
  looks_at_deadlines_at_ = deadlines_.empty() ? now + options_.deadline : deadlines_.front().at;
  const auto left = looks_at_deadlines_at_ - now;
  deadline_timer_->start(std::max<std::chrono::microseconds>(left, std::chrono::microseconds(0)) + kSlack);
}

void Router::expire_requests() {
  const MonoTime now = world_.clock.turn_time();
  while (!deadlines_.empty()) {
    const Deadline next = deadlines_.front();
    const bool done = next.request->id != next.id;
    if (!done && next.at > now) break;
    deadlines_.pop_front();
    if (done || !has_deadline(next.request->delivery, next.request->place)) continue;
    if (next.request->delivery.deadline > now) {
      add_deadline(*next.request);  // it was given more time
    } else if (next.request->is_run()) {
      next.request->attempt.upstream->take_apart(*next.request);
    } else {
      expire(*next.request);
    }
  }
  drop_idle_retired();
  if (!deadlines_.empty() || !retired_.empty()) arm_deadline_timer();
}

void Router::expire(UpstreamRequest& request) {
  if (request.place == RequestPlace::kHeld && !request.may_wait() && longest_held() == nullptr)
    longest_held_ = {request.delivery.began_at, &request, request.id};
  // A held command is judged anew at each of its deadlines, so its end depends on no other event.
  if (request.place == RequestPlace::kHeld && !broken("held-command-forgotten"))
    request.origin.sender->release_soon();
  const ShardUpstream* upstream =
      request.attempt.upstream != nullptr ? request.attempt.upstream : upstream_of(request.target.slot);
  RequestFacts circumstances = circumstances_of(request);
  circumstances.is_being_served = upstream != nullptr && upstream->is_serving(request);
  carry_out(request, DeliveryEvent::kDeadline, decide(request, DeliveryEvent::kDeadline, circumstances), {});
}

}  // namespace ringhold
