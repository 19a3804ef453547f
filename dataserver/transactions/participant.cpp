#include "dataserver/transactions/participant.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/dispatch/admission.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

void Participant::handle(StepKind kind, std::string_view body, StepAnswered answered) {
  if (kind == StepKind::kLock) {
    if (auto request = decode_step<LockRequest>(body)) return lock(std::move(*request), std::move(answered));
  } else if (kind == StepKind::kUnlock) {
    if (const auto step = decode_step<UnlockStep>(body)) return unlock(*step, body, std::move(answered));
  } else if (kind == StepKind::kReserve) {
    if (const auto step = decode_step<ReserveStep>(body)) return room_.reserve(*step, std::move(answered));
  } else if (kind == StepKind::kAsk) {
    if (const auto step = decode_step<AskStep>(body)) return ask(*step, std::move(answered));
  }
  log_.answer_later(std::move(answered), {.text = "ERR malformed step of a transaction"});
}

// --- LOCK ---

void Participant::lock(LockRequest request, StepAnswered answered) {
  const Id128 attempt = request.step.claim.attempt;
  const auto [place, is_new] = open_.try_emplace(attempt);
  place->second.senders.push_back(std::move(answered));
  if (!is_new) return;
  place->second.arrived_at = world_.clock.now();
  const LockRequest& own = place->second.request = std::move(request);
  const std::vector<Slot>& slots = own.step.claim.slots;
  LockGate& gate = shard_.locks();
  if (shard_.state().locks().locks().contains(attempt) || !gate.blocks_lock(slots))
    return submit_lock(attempt);
  // Waiting LOCKs may fill an eighth of --buffer-memory. Beyond that, their homes try again later.
  if (own.wait_ms == 0 || counted_bytes_ > world_.network.memory().limit() / 8)
    return end_lock(attempt, {StepVerdict::kTaken});
  place->second.counted_bytes = encode_step(own).size() + LockGate::kWaiterBytes;
  reserved_.resize(counted_bytes_ += place->second.counted_bytes);
  const auto go = [this, attempt](bool is_late) {
    if (!is_late || !shard_.leads()) return submit_lock(attempt);
    end_lock(attempt, {.verdict = StepVerdict::kRefused, .text = std::string(kSlotIsLocked)});
  };
  const auto wait =
      std::chrono::milliseconds(std::min<std::uint64_t>(own.wait_ms, limits::kPartReplyTime.count()));
  place->second.ticket =
      gate.add({.slots = slots, .until = world_.clock.turn_time() + wait, .go = guard_.wrap(go)});
}

void Participant::return_waiting_locks(const Id128& home) {
  for (auto next = open_.begin(); next != open_.end();) {
    const auto& [attempt, lock] = *next++;
    if (lock.is_submitted || lock.request.step.claim.home != home) continue;
    shard_.locks().remove(lock.ticket);
    end_lock(Id128(attempt), {StepVerdict::kTaken});
  }
}

std::string_view Participant::why_refused(const LockStep& step) {
  if (shard_.state().level() < kLevelOfLocks) return kCrossSlotUntilUpgrade;
  if (step.only_reads) return {};
  if (shard_.has_lost_directory()) return kNoDirectory;
  if (shard_.is_shutting_down()) return kShuttingDown;
  return shard_.lacks_voters() ? kNoVoters : "";
}

void Participant::submit_lock(const Id128& attempt) {
  const LockStep& step = open_.at(attempt).request.step;
  if (shard_.serving_term() == 0) return end_lock(attempt, {});
  const auto is_served = [this](Slot slot) { return shard_.placement().ownership().owns(slot); };
  if (!std::ranges::all_of(step.claim.slots, is_served)) return end_lock(attempt, {StepVerdict::kNotServed});
  if (const std::string_view why = why_refused(step); !why.empty())
    return end_lock(attempt, {.verdict = StepVerdict::kRefused, .text = std::string(why)});
  open_.at(attempt).is_submitted = true;
  shard_.locks().begin_lock(step.claim.slots);
  log_.submit(StepKind::kLock, encode_step(step), 0, guard_.wrap([this, attempt](StepAnswer answer) {
    const LockRequest& request = open_.at(attempt).request;
    shard_.locks().end_lock(request.step.claim.slots);
    if (answer.verdict == StepVerdict::kDone) add_to_grant(request, answer);
    add_times(open_.at(attempt), answer);
    end_lock(attempt, std::move(answer));
  }));
}

void Participant::end_lock(const Id128& attempt, StepAnswer answer) {
  reserved_.resize(counted_bytes_ -= open_.at(attempt).counted_bytes);
  std::vector<StepAnswered> senders = std::move(open_.extract(attempt).mapped().senders);
  // Only the last one is still there.
  log_.answer_later(std::move(senders.back()), std::move(answer));
  senders.pop_back();
  for (StepAnswered& earlier : senders) log_.answer_later(std::move(earlier), {});
}

// Nothing changes the keys of a locked slot, so they can be read without the log.
void Participant::add_to_grant(const LockRequest& request, StepAnswer& grant) {
  const SlotLocks::Locks& locks = shard_.state().locks().locks();
  const auto held = locks.find(request.step.claim.attempt);
  if (held == locks.end() || held->second->token != grant.token) return void(grant = {});
  grant.level = shard_.state().level();
  grant.is_full = shard_.memory().is_full();
  const std::uint64_t ceiling = shard_.memory().bound().ceiling();
  grant.room_bytes = ceiling == 0 ? UINT64_MAX : ceiling - std::min(ceiling, shard_.store().live_bytes());
  grant.reserved_bytes = room_.room_of_new_lock();
  grant.step_bytes_max = world_.network.memory().message_bytes_max();
  for (const std::string& encoded : request.probes)
    grant.probe_replies.push_back(probe(encoded, request.resp, grant.lock_time));
  if (!request.copied.empty()) add_copies(request, grant);
}

void Participant::add_times(const OpenLock& lock, StepAnswer& grant) {
  const MonoTime now = world_.clock.now();
  const auto ms_since = [now](MonoTime time) {
    return std::chrono::floor<std::chrono::milliseconds>(now - time).count();
  };
  // A cache's time stands still during a turn.
  const UnixMs time = shard_.clock().at(now) + (shard_.is_durable() ? 0 : ms_since(world_.clock.turn_time()));
  grant.answered_after_ms = static_cast<std::uint64_t>(std::max<UnixMs>(time - grant.lock_time, 0));
  grant.took_ms = static_cast<std::uint64_t>(ms_since(lock.arrived_at));
}

void Participant::add_copies(const LockRequest& request, StepAnswer& grant) {
  Store& store = shard_.store();
  const auto find = [&](const std::string& key) {
    return store.find(store.hash(key, {}), grant.lock_time, Use::kWrite);
  };
  std::uint64_t bytes = 0;
  std::pair<std::size_t, std::string_view> largest;
  for (const std::string& key : request.copied) {
    const Place place = find(key);
    const std::size_t own = place ? place.entry->bytes() : 0;
    bytes += own;
    record_copy(key, own);
    largest = std::max(largest, {own, key});
  }
  if (bytes > request.copy_bytes_max) {
    grant.verdict = StepVerdict::kTooLarge;
    grant.text = printable(largest.second);
    return;
  }
  KeyBundle bundle;
  for (const std::string& key : request.copied) {
    if (const Place place = find(key)) bundle.add(*place.entry, grant.lock_time);
  }
  grant.copies = bundle.take();
}

void Participant::record_copy(std::string_view key, std::size_t bytes) {
  if (bytes < limits::kCopyWarningBytes && large_copy_.bytes == 0) return;
  const MonoTime now = world_.clock.turn_time();
  if (now >= large_copy_until_ || printable(key) == large_copy_.name) large_copy_ = {};
  if (bytes < std::max<std::uint64_t>(limits::kCopyWarningBytes, large_copy_.bytes)) return;
  large_copy_ = {printable(key), bytes};
  large_copy_until_ = now + limits::kCopyWarningTime;
  if (now < may_warn_at_) return;
  may_warn_at_ = now + limits::kCopyWarningPause;
  log::warn("{}", large_copy_.warning());
}

std::string Participant::probe(std::string_view encoded, RespVersion resp, UnixMs now) {
  std::vector<std::string_view> args;
  const CommandRow* row = decode_arguments(encoded, args) && !args.empty() ? find_command_row(args) : nullptr;
  if (row == nullptr || !row->has(kReadOnly) || row->has(kInternal) || store_handler(row->id) == nullptr)
    return "-ERR malformed step of a transaction\r\n";
  ByteBuffer bytes;
  ReplyWriter reply(bytes, resp);
  CommandContext context = shard_.state().begin_command(args, {}, /*is_write=*/false, now, 0, reply);
  run_handler(*row, context);
  return std::string(bytes.view());
}

// --- UNLOCK ---

void Participant::unlock(const UnlockStep& step, std::string_view body, StepAnswered answered) {
  log_.submit(StepKind::kUnlock, std::string(body), step.not_before,
              guard_.wrap([this, attempt = step.attempt, answered = std::move(answered)](StepAnswer answer) {
                room_.release(attempt);
                if (answered) answered(std::move(answer));
              }));
}

// --- ASK ---

// An attempt that is not running here submits no COMMIT any more. The log shows whether one has come before,
// and that this server still leads.
void Participant::ask(const AskStep& step, StepAnswered answered) {
  const bool has_outcome =
      shard_.state().locks().outcomes().contains(step.attempt) && !broken(Bug::kAskOverlooksOutcome);
  if (running_.contains(step.attempt) || has_outcome)
    return log_.answer_later(std::move(answered), {StepVerdict::kTaken});
  log_.submit(StepKind::kAsk, encode_step(step), 0, std::move(answered));
}

}  // namespace ringhold
