// The end of a router's requests: replies, retries, errors and deadlines.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cluster/peer/messages.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/scatter.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/command/lookup_error.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

// The reply of a waiting command whose time is over.
std::string_view nothing(RespVersion resp) {
  return resp == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

bool is_unknown_to_server(const CommandRow& row, std::string_view reply) {
  return reply.starts_with('-') && reply.starts_with(fmt::format("-ERR unknown command '{}'", row.name));
}

// Whether the shard has no memory to hold a command that cannot have taken an element.
bool was_only_waiting(const UpstreamRequest& request, std::string_view reply) {
  if (reply != kNoBufferMemory || !request.may_wait()) return false;
  return request.state == UpstreamRequest::State::kWaiting || request.row->has(kPubSub);
}

}  // namespace

// --- what the pools report ---

void Router::on_request_replied(UpstreamRequest& request, const ReplyMessage& message) {
  switch (message.status) {
    case ReplyStatus::kDone:
      // A shard may report a lack of memory before it checks whether the write was executed already.
      if (request.may_have_run &&
          (message.reply.starts_with("-OOM") || message.reply.starts_with("-EXECABORT") ||
           message.reply == kRequestBeyondBufferMemory) &&
          !was_only_waiting(request, message.reply)) {
        fail(request, not_executed(request, "the shard's memory is full"));
      } else if (request.may_have_run && message.reply.starts_with("-BUSY ")) {
        fail(request, not_executed(request, "the shard is busy with a script"));
      } else if (request.may_have_run && message.reply.starts_with("-MISCONF ")) {
        fail(request, not_executed(request, "the shard has lost its data directory"));
      } else if (request.row->has(kAcrossShards) && is_unknown_to_server(*request.row, message.reply)) {
        fail(request, kCrossSlotUntilUpgrade);
      } else {
        if (request.may_wait()) acknowledge_wakeup(request, message.reply);
        complete(request, message.reply);
      }
      return;
    case ReplyStatus::kTooLate:
      on_too_late(request);
      return;
    case ReplyStatus::kNotOwner:
      request.script = {};  // likewise, and the terms of another shard say nothing about this one's
      request.version.is_none() ? retry(request, "the slot keeps moving to other shards")
                                : complete(request, Scatter::outdated(request));
      return;
    case ReplyStatus::kNotLeader:
      request.may_have_run = request.may_have_run || request.is_stamped();
      retry(request, "the shard keeps changing its leader");
      return;
    case ReplyStatus::kChainBroken:
      on_chain_broken(request);
      return;
    case ReplyStatus::kWaits:
      return;  // see on_request_waits
  }
}

// A small reply takes less room at its shard than its session does, which stays anyway.
void Router::acknowledge_wakeup(const UpstreamRequest& request, std::string_view reply) {
  const ShardUpstream* upstream = upstream_of(request.slot);
  if (reply.size() <= limits::kSmallReplyBytes || !request.row->is_write() || upstream == nullptr ||
      !upstream->is_durable())
    return;
  if (receipts_ == nullptr) receipts_ = std::make_unique<WakeupReceipts>(*this);
  receipts_->add(request, reply.size());
}

// No attempt was executed, so the command begins anew.
void Router::on_chain_broken(UpstreamRequest& request) {
  ++figures_.retries;
  forget_stamp(request);
  request.may_have_run = false;
  request.script = {};
  ClientPipeline& pipeline = *request.pipeline;
  pipeline.on_chain_broken(request);
  pipeline.release_if_clear();
}

// The shard has not executed it this time. If it was given more time here, because the shard was busy, it is
// sent again, unless a later command of its client takes effect meanwhile: see route().
void Router::on_too_late(UpstreamRequest& request) {
  request.script = {};  // it has only waited
  if (keeps_retrying(request)) return retry(request, "its shard is slow");
  const MonoTime now = world_.clock.turn_time();
  if (request.may_have_run) return fail_as_late(request);
  if (request.is_ending) {
    // A durable shard sends a waiting command back while its slot is locked, before it has seen its keys.
    const bool looks_again = now < request.looks_until && !broken(Bug::kTimeoutBeforeLook);
    return looks_again ? retry(request, "its slot stays locked") : complete(request, nothing(request.resp));
  }
  if (request.deadline <= now || (!request.may_wait() && !forget_stamp(request)))
    return fail_as_late(request);
  if (request.pipeline->postponed_until() > now) {
    request.deadline = std::max(request.pipeline->postponed_until(), now + options_.deadline);
    request.pipeline->postpone(request.deadline);
  }
  request.was_late = true;
  retry(request, "its shard is slow");
}

void Router::fail_as_late(UpstreamRequest& request) {
  fail(request, not_executed(request, "the command reached its shard after its deadline"));
}

// For a durable shard, everything is sent again (but see ScriptAttempts). For a cache, only reads are, and
// only if the same client had no later write on the same link: the write may have taken effect already, and
// the read must not see it.
void Router::on_requests_lost(const ShardUpstream& upstream, std::span<UpstreamRequest* const> requests,
                              bool unexecuted, const std::string& reason) {
  std::set<const ClientPipeline*> wrote;
  std::vector<bool> may_retry(requests.size());
  for (std::size_t i = requests.size(); i-- > 0;) {
    const UpstreamRequest& request = *requests[i];
    // A cache may have taken an element for one that waits, which is lost then. A take may stand for a
    // command that does not wait.
    const bool waits = request.may_wait() && request.row->id != CommandId::kTakeTurn;
    const bool reads = request.row->is_read_only() || waits || broken(Bug::kRetryNonIdempotent);
    // A message may have been heard already, and must not be heard twice.
    const bool is_sent = request.row->id == CommandId::kSendMessage && !broken(Bug::kMessageTwice);
    may_retry[i] = unexecuted || (reads && !wrote.contains(request.pipeline)) ||
                   (upstream.is_durable() && !is_sent && (reads || request.is_stamped()));
    if (request.state == UpstreamRequest::State::kWaiting &&
        broken(request.row->has(kPubSub) ? Bug::kEarsNotRenewed : Bug::kWaiterLostAtFailover))
      may_retry[i] = false;
    if (!reads) wrote.insert(request.pipeline);
  }
  // First what is to be sent again, so that commands which replies to the others bring in are held behind it.
  // Replying cannot touch the requests that are left: they belong to no pool now.
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (!may_retry[i]) continue;
    ++figures_.retries;
    ++requests[i]->retries;
    requests[i]->may_have_run = requests[i]->may_have_run || (!unexecuted && requests[i]->is_stamped());
    if (requests[i]->state == UpstreamRequest::State::kWaiting) resume_deadline(*requests[i]);
    requests[i]->pipeline->on_retry(*requests[i]);
    release_later(*requests[i]->pipeline);
  }
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (may_retry[i]) continue;
    UpstreamRequest& request = *requests[i];
    if (request.row->is_read_only()) {
      fail(request, fmt::format("CLUSTERDOWN the connection to {} was lost ({}); try again",
                                upstream.describe(), reason));
    } else {
      ++figures_.uncertain;
      fail(request, fmt::format("UNCERTAIN the connection to {} was lost ({}); "
                                "whether the command took effect is unknown",
                                upstream.describe(), reason));
    }
  }
}

void Router::on_requests_returned(std::span<UpstreamRequest* const> requests) {
  for (UpstreamRequest* request : requests) {
    request->pipeline->on_retry(*request);
    release_later(*request->pipeline);
  }
}

void Router::on_request_refused(const ShardUpstream& upstream, UpstreamRequest& request,
                                const std::string& reason) {
  fail(request, not_executed(request, fmt::format("{} is unreachable ({})", upstream.describe(), reason)));
}

// Also for a script that only reads: clients would answer CLUSTERDOWN by sending it to the next leader
// themselves.
void Router::on_script_held_back(const ShardUpstream& upstream, UpstreamRequest& request,
                                 std::string_view reason) {
  ++figures_.uncertain;
  fail(request,
       fmt::format("UNCERTAIN the script is not sent to shard '{}' again, since it may stop the next "
                   "leader too: {}; whether the command took effect is unknown",
                   upstream.shard(), reason));
}

// --- runs ---

void Router::on_run_replied(UpstreamRequest& request, std::size_t first,
                            std::span<const std::string_view> replies) {
  ClientPipeline& pipeline = *request.pipeline;
  request.run.mark_answered(first, replies.size());
  pipeline.on_passed(request.shard_index, request.run.commands()[first + replies.size() - 1].order);
  const bool is_done = request.run.unanswered() == 0;
  if (is_done) pipeline.on_done(request);
  request.sink->on_run_replies(request, first, replies);
  if (is_done) {
    request.upstream = nullptr;
    free_request(request);
  }
  pipeline.release_if_clear();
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
    deadlines.push_back({part->deadline, part, part->id});
  }
  // They take the run's place among equal deadlines: a command that is held behind them must not expire
  // first.
  auto place = first_deadline_after(request.deadline);
  while (place != deadlines_.begin() && std::prev(place)->at == request.deadline &&
         std::prev(place)->id != request.id)
    --place;
  deadlines_.insert(place, deadlines.begin(), deadlines.end());
  request.pipeline->on_done(request);
  request.stamps = nullptr;
  request.upstream = nullptr;
  free_request(request);
  return parts;
}

UpstreamRequest& Router::split_off(const UpstreamRequest& request, std::size_t index) {
  const RunCommand& command = request.run.commands()[index];
  UpstreamRequest& part = take_free();
  const std::uint64_t id = part.id;
  static_cast<RequestState&>(part) = request;
  part.id = id;
  part.row = command.row;
  part.slot = command.slot;
  part.tag = command.tag;
  part.order = broken(Bug::kRunSplitOutOfOrder) ? request.run.commands().back().order - index : command.order;
  part.link_number += index;
  part.stamp.sequence += index;
  if (request.stamps == nullptr || command.row->is_read_only()) {
    part.stamps = nullptr;
    part.stamp = {};
  } else if (broken(Bug::kRunRepeatedWhole)) {
    part.stamps->finish(std::exchange(part.stamp.sequence, part.stamps->next()));
  }
  part.arguments.append(request.run.arguments_of(index, request.arguments.view()));
  part.pipeline->on_split_off(part);
  return part;
}

// --- commands that wait ---

void Router::on_request_waits(UpstreamRequest& request, std::string_view arguments) {
  request.retries = 0;
  request.may_have_run = true;
  ClientPipeline& pipeline = *request.pipeline;
  pipeline.on_waits(request, broken(Bug::kEndAskedAnew) ? std::string_view() : arguments);
  request.sink->on_waiting(request.tag);
  if (request.is_ending) request.upstream->end_wait(request);
  pipeline.release_if_clear();
}

bool Router::keeps_retrying(const UpstreamRequest& request) const {
  return request.may_wait() && !request.is_ending && world_.clock.turn_time() < request.retry_until;
}

void Router::resume_deadline(UpstreamRequest& request) {
  const MonoTime now = world_.clock.turn_time();
  request.retry_until = request.row->has(kPubSub) ? MonoTime::max() : now + limits::kWaitPatience;
  request.deadline = now + options_.deadline;
  add_deadline(request);
  if (!deadline_timer_->active() || request.deadline < looks_at_deadlines_at_) arm_deadline_timer();
}

void Router::end_wait(UpstreamRequest& request) {
  if (std::exchange(request.is_ending, true)) return;
  resume_deadline(request);
  if (request.state == UpstreamRequest::State::kWaiting) return request.upstream->end_wait(request);
  // A subscription that is with no server has nothing to end.
  if (request.row->has(kPubSub)) request.may_have_run = false;
  if (world_.clock.turn_time() < request.looks_until && !broken(Bug::kTimeoutBeforeLook)) return;
  // Nothing can have been taken for it.
  if (request.state != UpstreamRequest::State::kInFlight && !request.may_have_run) expire(request);
}

// It was not executed, and gets another number with a later deadline. Not if its client has numbered it.
bool Router::forget_stamp(UpstreamRequest& request) {
  if (!request.is_stamped()) return true;
  if (request.stamp.sharing == StampSharing::kNumbered) {
    request.stamp.deadline = 0;
    return true;
  }
  if (request.stamps == nullptr) return false;
  std::exchange(request.stamps, nullptr)->finish(request.stamp.sequence);
  request.stamp = {};
  return true;
}

void Router::on_leader_changed() {
  ++route_changes_;
  retries_writes_ = true;
}

std::string Router::not_executed(const UpstreamRequest& request, const std::string& reason) {
  if (!request.may_have_run || request.row->is_read_only())
    return fmt::format("CLUSTERDOWN {}; the command was not executed", reason);
  return fmt::format("UNCERTAIN {}; whether the command took effect is unknown", reason);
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
    const bool waits = next.request->state == UpstreamRequest::State::kWaiting && !next.request->is_ending;
    if (done || waits) continue;
    if (next.request->deadline > now) {
      add_deadline(*next.request);  // it was given more time
    } else if (next.request->is_run()) {
      next.request->upstream->take_apart(*next.request);
    } else {
      expire(*next.request);
    }
  }
  drop_idle_retired();
  if (!deadlines_.empty() || !retired_.empty()) arm_deadline_timer();
}

// Whether its shard says that it is busy, or is sending a large reply that makes progress.
bool Router::is_being_served(const UpstreamRequest& request) const {
  const ShardUpstream* upstream = request.upstream;
  if (request.state == UpstreamRequest::State::kInFlight &&
      (upstream->receiving(request) || upstream->may_be_running(request)))
    return true;
  if (upstream == nullptr) upstream = upstream_of(request.slot);
  return upstream != nullptr && upstream->is_busy();
}

// Gives more time to a request that is being served, and to one that waits behind such a request.
bool Router::postpone(UpstreamRequest& request) {
  const MonoTime now = world_.clock.turn_time();
  ClientPipeline& pipeline = *request.pipeline;
  if (is_being_served(request)) {
    request.deadline = now + limits::kTransferPatience;
    pipeline.postpone(request.deadline);
  } else if (request.upstream == nullptr && pipeline.postponed_until() > now) {
    // Just after the other one, whose fate decides its own.
    request.deadline = pipeline.postponed_until() + std::chrono::microseconds(1);
  } else {
    return false;
  }
  add_deadline(request);
  return true;
}

void Router::expire(UpstreamRequest& request) {
  if (request.state == UpstreamRequest::State::kHeld && !request.may_wait() && longest_held() == nullptr)
    longest_held_ = {request.began_at, &request, request.id};
  const bool may_have_taken = request.state == UpstreamRequest::State::kInFlight && request.row->is_write();
  const bool has_nothing = request.is_ending && !request.may_have_run && !may_have_taken;
  if ((!has_nothing || request.state == UpstreamRequest::State::kInFlight) && postpone(request)) return;
  if (keeps_retrying(request) || (request.is_queued && !request.is_ending)) {
    request.deadline = world_.clock.turn_time() + options_.deadline;
    add_deadline(request);
    return;
  }
  if (!has_nothing) ++figures_.expired;
  request.pipeline->keep_lane();
  const std::string error = expiry_error(request);
  if (request.upstream != nullptr) {
    request.upstream->forget(request);
  } else if (request.state == UpstreamRequest::State::kParked) {
    std::erase(unrouted_, &request);
    on_request_unparked(request);
  }
  if (has_nothing) return complete(request, nothing(request.resp));
  if (error.starts_with("UNCERTAIN")) ++figures_.uncertain;
  fail(request, error);
}

std::string Router::expiry_error(const UpstreamRequest& request) const {
  const auto ms = options_.deadline.count();
  if (request.upstream == nullptr) {
    if (topology() == nullptr)
      return "CLUSTERDOWN no topology is known yet, so no data server could be asked";
    return not_executed(request, fmt::format("the slot was still moving after {} ms", ms));
  }
  const std::string who = request.upstream->describe();
  if (request.state != UpstreamRequest::State::kInFlight) {
    const std::string why = request.upstream->why_parked(request);
    return not_executed(request, fmt::format("{} could not be reached within {} ms{}", who, ms,
                                             why.empty() ? "" : " (" + why + ")"));
  }
  if (request.row->is_read_only()) return fmt::format("CLUSTERDOWN {} did not answer within {} ms", who, ms);
  return fmt::format("UNCERTAIN {} did not answer within {} ms; whether the command took effect is unknown",
                     who, ms);
}

}  // namespace ringhold
