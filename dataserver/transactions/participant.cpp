#include "dataserver/transactions/participant.h"

#include <algorithm>
#include <iterator>

#include "common/base/bug.h"
#include "dataserver/dispatch/admission.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

void Participant::handle(StepKind kind, std::string_view body, StepAnswered answered) {
  if (kind == StepKind::kLock) {
    if (auto request = decode_step<LockRequest>(body)) return lock(std::move(*request), std::move(answered));
  } else if (kind == StepKind::kUnlock) {
    if (const auto step = decode_step<UnlockStep>(body)) return unlock(*step, body, std::move(answered));
  } else if (kind == StepKind::kReserve) {
    if (const auto step = decode_step<ReserveStep>(body))
      return write_reservations_.reserve(*step, std::move(answered));
  } else if (kind == StepKind::kCopy) {
    if (auto step = decode_step<CopyStep>(body))
      return copy_source_.copy(std::move(*step), std::move(answered));
  } else if (kind == StepKind::kAsk) {
    if (const auto step = decode_step<AskStep>(body)) return answer_ask(*step, std::move(answered));
  }
  step_log_.answer_later(std::move(answered),
                         {.text = "ERR malformed step of a transaction", .failure = StepFailure::kPermanent});
}

// --- LOCK ---

void Participant::lock(LockRequest request, StepAnswered answered) {
  const Id128 attempt = request.step.claim.attempt;
  const auto [place, is_new] = pending_locks_.try_emplace(attempt);
  place->second.senders.push_back(std::move(answered));
  if (!is_new) return;
  PendingLock& open = place->second;
  open.arrived_at = world_.clock.now();
  open.request = std::move(request);
  LockClaim& claim = open.request.step.claim;
  if (shard_.state().level() < kLevelOfKeyLocks) {
    claim.keys.clear();
    claim.admits_reads = false;
  }
  open.names = claim.names();
  if (open.request.is_for_group) remove_unavailable_slots(open);
  if (open.names.empty() || shard_.state().locks().locks().contains(attempt) ||
      !shard_.locks().blocks_lock(open.names))
    return submit_lock(attempt);
  // Waiting LOCKs may fill an eighth of --buffer-memory. Beyond that, their coordinators have to try again
  // later.
  if (open.request.wait_ms == 0 || waiting_lock_bytes_ > world_.network.memory().limit() / 8)
    return end_lock(attempt, {StepVerdict::kTaken});
  wait_in_line(open);
}

void Participant::wait_in_line(PendingLock& open) {
  const LockRequest& request = open.request;
  open.charged_bytes = encode_step(request).size() + LockGate::kWaiterBytes;
  reserved_memory_.resize(waiting_lock_bytes_ += open.charged_bytes);
  const auto go = [this, attempt = request.step.claim.attempt,
                   is_for_group = request.is_for_group](bool is_late) {
    if (!is_late || !shard_.leads()) return submit_lock(attempt);
    if (is_for_group) return end_lock(attempt, {StepVerdict::kTaken});
    end_lock(attempt, {.verdict = StepVerdict::kRefused, .text = std::string(kSlotIsLocked)});
  };
  const std::chrono::milliseconds wait(
      std::min<std::uint64_t>(request.wait_ms, limits::kPartReplyTime.count()));
  open.ticket = shard_.locks().add({.names = open.names,
                                    .waits_for_stuck_locks = request.is_for_group,
                                    .until = world_.clock.turn_time() + wait,
                                    .go = guard_.wrap(go)});
}

bool Participant::remove_unavailable_slots(PendingLock& open) {
  SlotSet unavailable;
  bool has_abandoned = false;
  for (const auto& [attempt, held] : shard_.state().locks().locks()) {
    const bool is_abandoned = shard_watch_.is_silent(held->claim.home) || shard_.locks().is_stuck(*held);
    if (!is_abandoned || attempt == open.request.step.claim.attempt) continue;
    has_abandoned = true;
    for (const LockName name : held->claim.names()) {
      if (overlap(open.names, name)) unavailable.set(unit_of(name.slot));
    }
  }
  const Ownership& ownership = shard_.placement().ownership();
  std::erase_if(open.names,
                [&](LockName name) { return unavailable[unit_of(name.slot)] || !ownership.owns(name.slot); });
  return has_abandoned;
}

// Earlier waiters may also be held up by an abandoned lock, so a LOCK for several transactions is allowed to
// overtake them.
void Participant::tick() {
  bool has_waiting_group = false;
  for (auto& [attempt, open] : pending_locks_) {
    if (open.is_submitted || !open.request.is_for_group) continue;
    has_waiting_group = true;
    if (remove_unavailable_slots(open)) shard_.locks().narrow(open.ticket, open.names);
  }
  if (has_waiting_group) {
    for (const auto& [attempt, held] : shard_.state().locks().locks())
      shard_watch_.expect_answer(held->claim.home);
  }
  write_reservations_.tick();
  copy_source_.drop_ended();
}

void Participant::return_waiting_locks(const Id128& home) {
  for (auto next = pending_locks_.begin(); next != pending_locks_.end();) {
    const auto& [attempt, open] = *next++;
    if (open.request.step.claim.home == home) reject_if_waiting(attempt);
  }
}

void Participant::reject_if_waiting(Id128 attempt) {
  const auto found = pending_locks_.find(attempt);
  if (found == pending_locks_.end() || found->second.is_submitted) return;
  shard_.locks().remove(found->second.ticket);
  end_lock(attempt, {StepVerdict::kTaken});
}

std::string_view Participant::refusal_reason(const LockRequest& request) {
  const LockStep& step = request.step;
  if (step.claim.slots.back().value >= kSlotCount && shard_.state().level() < kLevelOfKeyLocks)
    return kReplicasTooOld;
  const std::string_view why =
      why_disk_refuses(shard_.disk_room(), request.disk_need == DiskNeed::kRoom && !step.only_reads);
  if (!why.empty() && request.disk_need != DiskNeed::kNone) return why;
  if (step.only_reads) return {};
  if (shard_.has_lost_directory()) return kNoDirectory;
  if (shard_.is_shutting_down()) return kShuttingDown;
  return shard_.lacks_voters() ? kNoVoters : "";
}

void Participant::submit_lock(const Id128& attempt) {
  PendingLock& open = pending_locks_.at(attempt);
  if (shard_.serving_term() == 0) return end_lock(attempt, {});
  const bool is_for_group = open.request.is_for_group;
  const auto moved = std::erase_if(
      open.names, [this](LockName name) { return !shard_.placement().ownership().owns(name.slot); });
  if (open.names.empty() || (moved > 0 && !is_for_group)) {
    StepAnswer answer{StepVerdict::kNotServed};
    add_missing_slots(open.request, {}, answer);
    return end_lock(attempt, std::move(answer));
  }
  if (const std::string_view why = refusal_reason(open.request); !why.empty())
    return end_lock(attempt, {.verdict = StepVerdict::kRefused, .text = std::string(why)});
  open.is_submitted = true;
  LockStep step = open.request.step;
  step.claim.slots = slots_of(open.names);
  if (!step.claim.keys.empty()) step.claim.keys = open.names;
  // If transactions share the lock, their watched keys are compared once the lock is held.
  if (is_for_group) step.watched.clear();
  shard_.locks().begin_lock(open.names);
  // Evict now, because keys of locked slots cannot be evicted, and a busy slot is unlocked only briefly
  // between two locks.
  if (is_for_group && !shard_.work().is_busy() && shard_.memory().needs_eviction()) shard_.evict();
  step_log_.submit(StepKind::kLock, encode_step(step), 0, guard_.wrap([this, attempt](StepAnswer answer) {
    const PendingLock& logged = pending_locks_.at(attempt);
    shard_.locks().end_lock(logged.names);
    if (answer.verdict == StepVerdict::kDone) add_to_grant(logged.request, answer);
    add_times(logged, answer);
    end_lock(attempt, std::move(answer));
  }));
}

void Participant::end_lock(const Id128& attempt, StepAnswer answer) {
  answer.level = shard_.state().level();
  reserved_memory_.resize(waiting_lock_bytes_ -= pending_locks_.at(attempt).charged_bytes);
  std::vector<StepAnswered> senders = std::move(pending_locks_.extract(attempt).mapped().senders);
  // Only the most recent sender is still waiting for the answer.
  step_log_.answer_later(std::move(senders.back()), std::move(answer));
  senders.pop_back();
  for (StepAnswered& earlier : senders) step_log_.answer_later(std::move(earlier), {});
}

void Participant::add_missing_slots(const LockRequest& request, std::span<const Slot> locked,
                                    StepAnswer& answer) {
  if (!request.is_for_group) return;
  std::ranges::set_difference(request.step.claim.slots, locked, std::back_inserter(answer.missing));
  std::ranges::copy_if(answer.missing, std::back_inserter(answer.stuck),
                       [this](Slot slot) { return shard_.locks().is_stuck(LockName::whole(slot)); });
}

void Participant::add_to_grant(const LockRequest& request, StepAnswer& grant) {
  const SlotLocks::Locks& locks = shard_.state().locks().locks();
  const auto held = locks.find(request.step.claim.attempt);
  if (held == locks.end() || held->second->token != grant.token) return void(grant = {});
  // The lock may have been granted to an earlier duplicate of this LOCK, which left out different slots.
  add_missing_slots(request, held->second->claim.slots, grant);
  grant.is_full = shard_.memory().is_full();
  const std::uint64_t ceiling = shard_.memory().bound().ceiling(shard_.store());
  // Earlier transactions may have just filled the memory. A RESERVE request will wait until eviction has
  // freed it.
  const bool will_evict = request.is_for_group && shard_.memory().needs_eviction();
  const std::uint64_t used = will_evict ? shard_.memory().bytes_max() : shard_.store().live_bytes();
  grant.room_bytes = ceiling == 0 ? UINT64_MAX : ceiling - std::min(ceiling, used);
  grant.reserved_bytes = write_reservations_.bytes_granted_to_new_lock();
  grant.step_bytes_max = world_.network.memory().message_bytes_max();
  // A lock that several transactions share gets only a fraction of the memory for replies, because other
  // locks need memory too, and the coordinator can only estimate the size of the replies.
  const std::size_t free_reply_bytes =
      std::min(shard_.state().locks().free_reply_bytes(), world_.network.memory().limit());
  grant.reply_room_bytes = std::max(free_reply_bytes / 16, limits::kGroupRepliesBytesMin);
  locked_key_reader_.read(request, grant);
}

void Participant::add_times(const PendingLock& lock, StepAnswer& grant) {
  const MonoTime now = world_.clock.now();
  const auto ms_since = [now](MonoTime time) {
    return std::chrono::floor<std::chrono::milliseconds>(now - time).count();
  };
  // A cache's clock does not advance during an event-loop turn, so add the time that has passed in this turn.
  const UnixMs time = shard_.clock().at(now) + (shard_.is_durable() ? 0 : ms_since(world_.clock.turn_time()));
  grant.answered_after_ms = static_cast<std::uint64_t>(std::max<UnixMs>(time - grant.lock_time, 0));
  grant.took_ms = static_cast<std::uint64_t>(ms_since(lock.arrived_at));
}

// --- UNLOCK ---

void Participant::unlock(const UnlockStep& step, std::string_view body, StepAnswered answered) {
  reject_if_waiting(step.attempt);
  step_log_.submit(
      StepKind::kUnlock, std::string(body), step.not_before,
      guard_.wrap([this, attempt = step.attempt, answered = std::move(answered)](StepAnswer answer) {
        write_reservations_.release(attempt);
        copy_source_.drop_ended();
        if (answered) answered(std::move(answer));
      }));
}

// --- ASK ---

// Answers whether a two-phase commit is over. If it is not running on this server, it will never submit a
// COMMIT. Logging the question reveals whether a COMMIT was submitted earlier, and proves that this server is
// still the leader.
void Participant::answer_ask(const AskStep& step, StepAnswered answered) {
  if (step.attempt.is_none()) return step_log_.answer_later(std::move(answered), answer_to_poll());
  const bool has_outcome =
      shard_.state().locks().outcomes().contains(step.attempt) && !broken("ask-overlooks-outcome");
  if (running_attempts_.contains(step.attempt) || has_outcome)
    return step_log_.answer_later(std::move(answered), {StepVerdict::kTaken});
  step_log_.submit(StepKind::kAsk, encode_step(step), 0, std::move(answered));
}

StepAnswer Participant::answer_to_poll() {
  if (shard_.serving_term() == 0 || step_log_.is_stalled() || shard_.work().is_busy_for(limits::kPollAfter))
    return {};
  // A home of release 0.4.0 reads the level from this answer.
  return {.verdict = StepVerdict::kDone, .level = shard_.state().level()};
}

}  // namespace ringhold
