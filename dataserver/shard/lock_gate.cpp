#include "dataserver/shard/lock_gate.h"

#include <algorithm>
#include <bitset>

#include "common/base/bug.h"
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

template <typename Predicate>
bool any_slot_of(const Call& call, Predicate holds) {
  if (call.slot) return holds(*call.slot);
  return std::ranges::any_of(call.keys, [&](std::uint32_t at) { return holds(slot_of(call.args[at])); });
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
  return any_slot_of(call, [this](Slot slot) { return is_closed(slot); });
}

bool LockGate::is_locked(const Call& call) const {
  const LockScope scope = scope_of(call);
  if (scope != LockScope::kOfKeys) return scope == LockScope::kAll && locks_.any();
  return any_slot_of(call, [this](Slot slot) { return locks_.locked_since(slot).has_value(); });
}

bool LockGate::blocks_lock(std::span<const Slot> slots) const {
  return waiters_for_all_slots_ > 0 || std::ranges::any_of(slots, [this](Slot slot) {
           return is_closed(slot) || waiters_by_slot_.contains(slot);
         });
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
  Waiter waiter{.sender = call.sender, .is_for_all = scope == LockScope::kAll || call.keys.empty()};
  for (const std::uint32_t at : call.keys) waiter.slots.push_back(slot_of(call.args[at], call.database));
  std::ranges::sort(waiter.slots);
  waiter.slots.erase(std::unique(waiter.slots.begin(), waiter.slots.end()), waiter.slots.end());
  return waiter;
}

LockGate::Ticket LockGate::add(Waiter waiter, Ticket ticket) {
  if (ticket == 0) ticket = ++last_ticket_;
  ++waiters_and_pending_locks_;
  if (waiter.sender) ++waiters_by_sender_[*waiter.sender];
  if (waiter.is_for_all) ++waiters_for_all_slots_;
  for (const Slot slot : waiter.slots) ++waiters_by_slot_[slot];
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
  for (const Slot slot : waiter.slots) count_down(waiters_by_slot_, slot);
  return waiter;
}

void LockGate::narrow(Ticket ticket, const std::vector<Slot>& slots) {
  Waiter& waiter = waiters_.at(ticket);
  for (const Slot slot : slots) ++waiters_by_slot_[slot];
  for (const Slot slot : waiter.slots) count_down(waiters_by_slot_, slot);
  waiter.slots = slots;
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
  return std::ranges::any_of(waiter.slots, [this](Slot slot) { return is_closed(slot); });
}

bool LockGate::is_overdue(const Waiter& waiter) const {
  const MonoTime now = world_.clock.turn_time();
  if (now >= waiter.until && (!waiter.may_wait_longer() || now - overload_grace() >= waiter.until))
    return true;
  if (waiter.sender && expired_senders_.contains(*waiter.sender)) return true;
  return !waiter.waits_for_stuck_locks && needs_stuck_slot(waiter);
}

bool LockGate::is_stuck(Slot slot) const {
  const std::optional<UnixMs> since = locks_.locked_since(slot);
  return since && *since < shard_.log_time() - (deadline_ + overload_grace()).count() &&
         !is_locked_by_long_transaction(slot);
}

bool LockGate::needs_stuck_slot(const Waiter& waiter) const {
  if (waiter.is_for_all)
    return std::ranges::any_of(locks_.locks(),
                               [this](const auto& one) { return is_stuck(one.second->claim.slots.front()); });
  return std::ranges::any_of(waiter.slots, [this](Slot slot) { return is_stuck(slot); });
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
         std::ranges::any_of(queued.slots, [&](Slot slot) { return held_slots.test(slot.value); }));
    const bool is_free = !follows_other && !needs_closed_slot(queued);
    if (queued.go && (follows_own || !(is_free || !shard_.leads() || is_overdue(queued)))) {
      if (queued.sender) held_senders.insert(*queued.sender);
      for (const Slot slot : queued.slots) held_slots.set(slot.value);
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

bool LockGate::is_locked_by_long_transaction(Slot slot) const {
  return std::ranges::any_of(long_work_started_at_, [this, slot](const auto& one) {
    const auto held = locks_.locks().find(one.first);
    return held != locks_.locks().end() && std::ranges::binary_search(held->second->claim.slots, slot);
  });
}

void LockGate::extend_waits() {
  for (auto& [ticket, waiter] : waiters_) {
    if (!waiter.may_wait_longer()) continue;
    if (waiter.is_for_all ||
        std::ranges::any_of(waiter.slots, [this](Slot slot) { return is_locked_by_long_transaction(slot); }))
      waiter.until = std::max(waiter.until, world_.clock.turn_time() + deadline_ / 2);
  }
}

// --- steps that have been submitted to the log ---

void LockGate::begin_lock(std::span<const Slot> slots) {
  ++waiters_and_pending_locks_;
  for (const Slot slot : slots) ++pending_locks_[slot];
}

void LockGate::end_lock(std::span<const Slot> slots) {
  --waiters_and_pending_locks_;
  for (const Slot slot : slots) count_down(pending_locks_, slot);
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
  return waiters_for_all_slots_ == 0 && !meets(waiters_by_slot_) && !meets(pending_locks_) &&
         !meets(pending_commits_) && shard_.applied() >= unknown_outcome_index_ &&
         (locks_.empty() || (locks_.pinned() & closed).none());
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
  if (!shard_.is_durable() && !locks_.empty()) shard_.state().locks().advance(shard_.log_time());
  release_if_needed();
}

void LockGate::report_waits(WaitReport& waits) const {
  if (!waiters_.empty())
    waits.add(WaitName("locked-slot"), waiters_.begin()->second.since,
              "{} commands wait for slots that transactions have locked", waiters_.size());
}

}  // namespace ringhold
