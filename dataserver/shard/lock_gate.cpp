#include "dataserver/shard/lock_gate.h"

#include <algorithm>
#include <bitset>

#include "common/base/bug.h"
#include "common/command/key_reach.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {
namespace {

template <typename Key>
void count_down(std::map<Key, std::size_t>& counts, const Key& key) {
  if (const auto found = counts.find(key); --found->second == 0) counts.erase(found);
}

// Returns true if the gate must keep the command behind the earlier commands of its sender. Other commands
// are kept in order by the sender's pipeline.
bool keeps_senders_order(const CommandRow& row) {
  return row.is_for_shards() && !row.has(kPubSub) && !row.passes_scripts() && !is_archive_request(row);
}

LockNames names_of(const Call& call) {
  return awaited_locks(*call.row, call.args, call.database);
}

// A read whose reply is kept enters the log as a write.
bool passes_read_locks(const Call& call) {
  return call.row->is_read_only() && call.stamp->session == 0 && !call.row->has(kBlocking);
}

}  // namespace

// If the shard has all slots, a script, a transaction or SORT may use keys that it has not named.
LockScope LockGate::scope_of(const Call& call) const {
  const LockScope scope = lock_scope_of(*call.row, call.database);
  const bool may_use_any_key =
      (call.row->keys.patterns || is_transaction(*call.row)) && shard_.accepts_all_keys();
  return scope == LockScope::kOfKeys && may_use_any_key ? LockScope::kAll : scope;
}

bool LockGate::blocks(const Call& call) const {
  if (waiters_by_sender_.contains(call.sender) && keeps_senders_order(*call.row) &&
      !broken("queued-command-overtaken"))
    return true;
  if (call.row->is_read_only() && broken("read-passes-lock")) return false;
  const LockScope scope = scope_of(call);
  if (scope != LockScope::kOfKeys)
    return scope == LockScope::kAll && (locks_.any() || !pending_locks_.empty());
  const LockNames names = names_of(call);
  return pending_locks_.overlaps(names) || locks_.holds_up(names, passes_read_locks(call));
}

bool LockGate::is_locked(const Call& call) const {
  const LockScope scope = scope_of(call);
  if (scope != LockScope::kOfKeys) return scope == LockScope::kAll && locks_.any();
  return locks_.holds_up(names_of(call), passes_read_locks(call));
}

bool LockGate::blocks_lock(std::span<const LockName> names) const {
  return waiters_for_all_slots_ > 0 || pending_locks_.overlaps(names) || awaited_.overlaps(names) ||
         locks_.holds_up(names);
}

// The margin lets the refusal reach the sender before the sender gives up and reports an unknown outcome.
MonoTime LockGate::wait_limit_for(UnixMs deadline, std::chrono::milliseconds extra) const {
  const auto margin = std::min<std::chrono::milliseconds>(deadline_ / 8, 2 * limits::kHousekeepingInterval);
  const UnixMs now = shard_.log_time();
  const std::chrono::milliseconds left(std::clamp(deadline, now, now + (deadline_ + extra).count()) - now);
  return world_.clock.turn_time() + left - margin;
}

MonoTime LockGate::first_look_until(const Waiter& waiter, std::uint64_t waited_ms) const {
  // A time just after now makes the waiter time out at the next tick, so that many clients share one pass
  // over the queue.
  if (needs_stuck_slot(waiter)) return world_.clock.turn_time() + std::chrono::microseconds(1);
  constexpr std::uint64_t kLookMs = std::chrono::milliseconds(limits::kFirstLookTime).count();
  const std::chrono::milliseconds left(kLookMs - std::min(waited_ms, kLookMs));
  return std::min<MonoTime>(world_.clock.turn_time() + left, wait_limit_for(INT64_MAX));
}

// --- waiters ---

LockGate::Waiter LockGate::waiter_for(const Call& call) const {
  const LockScope scope = scope_of(call);
  // A command without keys is treated as needing all slots. A hand-over of slots must wait for such a
  // command, even if the command only waits behind another command of its sender.
  return {.sender = call.sender,
          .names = names_of(call),
          .is_read = passes_read_locks(call),
          .is_for_all = scope == LockScope::kAll || call.keys.empty()};
}

LockGate::Ticket LockGate::add(Waiter waiter, Ticket ticket) {
  if (ticket == 0) ticket = ++last_ticket_;
  ++waiters_and_pending_locks_;
  if (waiter.sender) ++waiters_by_sender_[*waiter.sender];
  if (waiter.is_for_all) ++waiters_for_all_slots_;
  awaited_.add(waiter.names);
  if (is_overdue(waiter)) release_soon();
  waiters_[ticket] = {std::move(waiter), world_.clock.turn_time()};
  return ticket;
}

LockGate::Waiter LockGate::extract_waiter(Ticket ticket) {
  Waiter waiter = std::move(waiters_.extract(ticket).mapped());
  --waiters_and_pending_locks_;
  if (waiter.sender) count_down(waiters_by_sender_, *waiter.sender);
  if (waiter.sender && !waiters_by_sender_.contains(*waiter.sender)) expired_senders_.erase(*waiter.sender);
  if (waiter.is_for_all) --waiters_for_all_slots_;
  awaited_.remove(waiter.names);
  return waiter;
}

void LockGate::narrow(Ticket ticket, LockNames names) {
  Waiter& waiter = waiters_.at(ticket);
  awaited_.add(names);
  awaited_.remove(std::exchange(waiter.names, std::move(names)));
  waiter.may_overtake_waiters = true;
  release_soon();
}

// Only disables the waiter. Its map entry is erased later, because release_ready_waiters() may be iterating over the queue.
void LockGate::remove(Ticket ticket) {
  if (!waiters_.contains(ticket)) return;
  waiters_.at(ticket).go = nullptr;
  // Schedule no pass over the queue for a blocking command, because many blocked clients may time out at
  // once. The next tick erases them.
  if (waiters_.at(ticket).until != MonoTime::max()) release_soon();
}

void LockGate::expire(Ticket ticket) {
  if (const auto sender = waiters_.at(ticket).sender) expired_senders_.insert(*sender);
  release_soon();
}

bool LockGate::needs_closed_slot(const Waiter& waiter) const {
  if (waiter.is_for_all) return locks_.any() || !pending_locks_.empty();
  return pending_locks_.overlaps(waiter.names) || locks_.holds_up(waiter.names, waiter.is_read);
}

bool LockGate::is_overdue(const Waiter& waiter) const {
  const MonoTime now = world_.clock.turn_time();
  if (now >= waiter.until && (!waiter.may_wait_longer() || now - overload_grace() >= waiter.until))
    return true;
  if (waiter.sender && expired_senders_.contains(*waiter.sender)) return true;
  return !waiter.waits_for_stuck_locks && needs_stuck_slot(waiter);
}

UnixMs LockGate::stuck_before() const {
  return shard_.log_time() - (deadline_ + overload_grace()).count();
}

bool LockGate::is_stuck(const SlotLock& lock) const {
  return lock.time < stuck_before() && !long_work_started_at_.contains(lock.claim.attempt);
}

bool LockGate::is_stuck(LockName name) const {
  const std::optional<UnixMs> since = locks_.locked_since(name);
  return since && *since < stuck_before() && !is_locked_by_long_transaction({&name, 1});
}

bool LockGate::needs_stuck_slot(const Waiter& waiter) const {
  if (waiter.is_for_all)
    return std::ranges::any_of(locks_.locks(), [this](const auto& one) { return is_stuck(*one.second); });
  return std::ranges::any_of(waiter.names, [&](LockName name) {
    return is_stuck(name) && locks_.holds_up({&name, 1}, waiter.is_read);
  });
}

void LockGate::release_soon() {
  if (!std::exchange(is_release_scheduled_, true))
    world_.scheduler.defer(guard_.wrap([this] { release_ready_waiters(); }));
}

void LockGate::release_ready_waiters() {
  is_release_scheduled_ = false;
  awaits_script_ = shard_.work().is_busy();
  if (awaits_script_) return;
  // Serve the clients that are blocked in BLPOP and similar commands before the waiters of this gate.
  shard_.observers().notify(&ShardObserver::on_unlocked);
  if (!long_work_started_at_.empty()) extend_waits();
  std::set<std::uint64_t> held_senders;
  std::bitset<kAllSlots> held_slots;
  bool holds_all = false;
  for (auto next = waiters_.begin(); next != waiters_.end() && !awaits_script_;) {
    const auto& [ticket, queued] = *next++;
    const bool follows_own = queued.sender && held_senders.contains(*queued.sender);
    const bool follows_other =
        !queued.sender && !queued.may_overtake_waiters && queued.until != MonoTime::max() &&
        (holds_all ||
         std::ranges::any_of(queued.names, [&](LockName name) { return held_slots.test(name.slot.value); }));
    const bool is_free = !follows_other && !needs_closed_slot(queued);
    if (queued.go && (follows_own || !(is_free || !shard_.leads() || is_overdue(queued)))) {
      if (queued.sender) held_senders.insert(*queued.sender);
      for (const LockName name : queued.names) held_slots.set(name.slot.value);
      holds_all = holds_all || queued.is_for_all;
      continue;
    }
    if (const Waiter waiter = extract_waiter(ticket); waiter.go) waiter.go(!is_free);
    awaits_script_ = shard_.work().is_busy();
  }
  if (on_ready_for_hand_over_ && is_ready_for_hand_over()) std::exchange(on_ready_for_hand_over_, nullptr)();
}

// --- long work ---

// After the long-running work has ended, proxies keep extending deadlines for one more --deadline, so that
// the waiting commands can be answered.
bool LockGate::report_work(MonoTime since) {
  const MonoTime::duration age = world_.clock.turn_time() - since;
  if (age > limits::kLongWorkMax) return false;
  if (age >= limits::kLongWorkAfter) long_work_until_ = world_.clock.listening_time() + deadline_;
  return true;
}

void LockGate::record_overload() {
  overloaded_until_ = world_.clock.listening_time() + limits::kBusyRemembered;
}

std::chrono::milliseconds LockGate::overload_grace() const {
  const bool is_overloaded = world_.clock.listening_time() < overloaded_until_ && !shard_.work().is_long();
  return deadline_ * (is_overloaded ? limits::kOverloadDeadlines : 0);
}

bool LockGate::is_locked_by_long_transaction(std::span<const LockName> names) const {
  return std::ranges::any_of(long_work_started_at_, [this, names](const auto& one) {
    const auto held = locks_.locks().find(one.first);
    if (held == locks_.locks().end()) return false;
    const LockClaim& claim = held->second->claim;
    const auto is_in_slots = [&claim](LockName name) {
      return std::ranges::binary_search(claim.slots, name.slot);
    };
    return claim.keys.empty() ? std::ranges::any_of(names, is_in_slots) : overlap(claim.keys, names);
  });
}

void LockGate::extend_waits() {
  for (auto& [ticket, waiter] : waiters_) {
    if (!waiter.may_wait_longer()) continue;
    if (waiter.is_for_all || is_locked_by_long_transaction(waiter.names))
      waiter.until = std::max(waiter.until, world_.clock.turn_time() + deadline_ / 2);
  }
}

// --- steps that have been submitted to the log ---

void LockGate::begin_lock(std::span<const LockName> names) {
  ++waiters_and_pending_locks_;
  pending_locks_.add(names);
}

void LockGate::end_lock(std::span<const LockName> names) {
  --waiters_and_pending_locks_;
  pending_locks_.remove(names);
}

void LockGate::end_commit(Slot slot) {
  count_down(pending_commits_, slot);
}

void LockGate::record_unknown_outcome() {
  if (shard_.leads()) unknown_outcome_index_ = shard_.log_end().value;
}

// --- hand-overs ---

bool LockGate::is_ready_for_hand_over() const {
  const SlotSet& closed = shard_.placement().closed();
  if (closed.none() || !shard_.leads() || broken("fence-passes-lock")) return true;
  const auto meets = [&closed](const std::map<Slot, std::size_t>& counts) {
    return std::ranges::any_of(counts, [&closed](const auto& one) { return closed[unit_of(one.first)]; });
  };
  // A transaction command that the leader has executed, but not committed yet, still counts as pending here.
  return waiters_for_all_slots_ == 0 && !awaited_.has_any_unit(closed) &&
         !pending_locks_.has_any_unit(closed) && !meets(pending_commits_) &&
         shard_.applied() >= unknown_outcome_index_ && (locks_.empty() || (locks_.pinned() & closed).none());
}

void LockGate::when_clear(std::function<void()> done) {
  is_ready_for_hand_over() ? done() : void(on_ready_for_hand_over_ = std::move(done));
}

SlotSet LockGate::stuck_slots() const {
  if (locks_.empty() || broken("fence-passes-lock")) return {};
  return locks_.pinned(shard_.log_time() - std::chrono::milliseconds(limits::kFencePatience).count());
}

void LockGate::tick() {
  if (!shard_.leads()) unknown_outcome_index_ = 0;
  std::erase_if(long_work_started_at_, [this](const auto& one) {
    return !shard_.leads() || !locks_.locks().contains(one.first) || !report_work(one.second);
  });
  if (overload_grace().count() > 0 && shard_.leads() &&
      (!waiters_by_sender_.empty() || !locks_.outcomes().empty()))
    long_work_until_ = world_.clock.listening_time() + deadline_;
  shard_.state().marks().stop_if_idle(shard_.log_time());
  if (!shard_.is_durable() && !locks_.empty()) shard_.state().locks().advance(shard_.log_time());
  release_if_needed();
}

void LockGate::report_waits(WaitReport& waits) const {
  if (!waiters_.empty())
    waits.add(WaitName("locked-slot"), waiters_.begin()->second.since,
              "{} commands wait for slots that transactions have locked", waiters_.size());
}

}  // namespace ringhold
