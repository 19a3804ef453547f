#include "dataserver/replica/slot_locks.h"

#include <algorithm>

#include "common/command/key_reach.h"
#include "common/command/marked_reads.h"
#include "common/command/scatter_traits.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

LockScope lock_scope_of(const CommandRow& row, Database database) {
  if (row.has(kAcrossShards) || row.has(kPubSub) || database.is_for_tenants()) return LockScope::kNone;
  if (row.routing == Routing::kShard) return row.is_read_only() ? LockScope::kNone : LockScope::kAll;
  if (row.id == CommandId::kFlushall || row.id == CommandId::kReadMarkedAll) return LockScope::kAll;
  if (database.is_whole() && is_about_all_keys(row)) return LockScope::kOfKeys;
  if (is_flush(row)) return LockScope::kAll;
  return row.routing == Routing::kKeys || row.routing == Routing::kSplit ? LockScope::kOfKeys
                                                                         : LockScope::kNone;
}

SlotLocks::State& SlotLocks::mutable_state() {
  if (!savepoints_.empty() && !savepoints_.back()) savepoints_.back() = state_;
  return state_;
}

void SlotLocks::stop_time(const SlotLock& lock) {
  const LockNames names = lock.claim.names();
  for (const LockName name : names) store_.stop_time(name, lock.time);
  if (!lock.claim.admits_reads) written_.add(names);
}

void SlotLocks::resume_time(const SlotLock& lock) {
  const LockNames names = lock.claim.names();
  for (const LockName name : names) store_.resume_time(name);
  if (!lock.claim.admits_reads) written_.remove(names);
}

void SlotLocks::replace(State state) {
  for (const auto& [attempt, lock] : state_.locks) resume_time(*lock);
  state_ = std::move(state);
  for (const auto& [attempt, lock] : state_.locks) stop_time(*lock);
}

void SlotLocks::roll_back() {
  if (std::optional<State>& saved = savepoints_.back()) replace(std::move(*saved));
  savepoints_.pop_back();
}

// --- locks ---

bool SlotLocks::holds_up(std::span<const LockName> names, bool is_read) const {
  if (is_read) return written_.overlaps(names);
  return any() &&
         std::ranges::any_of(names, [this](LockName name) { return locked_since(name).has_value(); });
}

void SlotLocks::lock(SlotLock lock) {
  stop_time(lock);
  const Id128 attempt = lock.claim.attempt;
  mutable_state().locks[attempt] = std::make_shared<const SlotLock>(std::move(lock));
}

std::shared_ptr<const SlotLock> SlotLocks::unlock(const Id128& attempt) {
  if (!state_.locks.contains(attempt)) return nullptr;
  std::shared_ptr<const SlotLock> lock = std::move(mutable_state().locks.extract(attempt).mapped());
  resume_time(*lock);
  return lock;
}

// --- outcomes ---

const TransactionOutcome* SlotLocks::outcome_with(const Stamp& stamp) const {
  if (stamp.session == 0) return nullptr;
  const auto found = std::ranges::find_if(
      state_.outcomes, [&stamp](const auto& one) { return one.second->member_with(stamp).has_value(); });
  return found == state_.outcomes.end() ? nullptr : found->second.get();
}

void SlotLocks::commit(TransactionOutcome outcome) {
  const Id128 attempt = outcome.attempt;
  forget(attempt);
  if (batch_ahead_) committed_ahead_[attempt] = *batch_ahead_;
  mutable_state().outcome_bytes += outcome.bytes();
  state_.outcomes[attempt] = std::make_shared<const TransactionOutcome>(std::move(outcome));
}

std::shared_ptr<const TransactionOutcome> SlotLocks::forget(const Id128& attempt) {
  if (!state_.outcomes.contains(attempt)) return nullptr;
  std::shared_ptr<const TransactionOutcome> outcome =
      std::move(mutable_state().outcomes.extract(attempt).mapped());
  state_.outcome_bytes -= outcome->bytes();
  return outcome;
}

SlotSet SlotLocks::pinned(UnixMs until) const {
  SlotSet slots;
  for (const auto& [attempt, lock] : state_.locks) {
    if (lock->time > until) continue;
    for (const Slot slot : lock->claim.slots) slots.set(unit_of(slot));
  }
  for (const auto& [attempt, outcome] : state_.outcomes) {
    if (outcome->time > until) continue;
    for (const TransactionOutcome::Member& member : outcome->members) slots.set(member.home_slot.value);
  }
  return slots;
}

// --- the replies of parts ---

std::size_t SlotLocks::free_reply_bytes() const {
  return limits::kept_transaction_replies_bytes_max -
         std::min(limits::kept_transaction_replies_bytes_max, state_.reply_bytes);
}

void SlotLocks::keep_reply(std::uint64_t token, std::string_view reply, UnixMs now) {
  add_reply(token, {now + limits::kPartReplyTime.count(), std::string(reply)});
}

void SlotLocks::add_reply(std::uint64_t token, KeptReply reply) {
  drop_reply(token);
  mutable_state().reply_bytes += reply.text.size();
  state_.replies_checked_until = std::min(state_.replies_checked_until, reply.until);
  state_.replies[token] = std::make_shared<const KeptReply>(std::move(reply));
}

const std::string* SlotLocks::reply_of(std::uint64_t token) const {
  const auto found = state_.replies.find(token);
  return found == state_.replies.end() ? nullptr : &found->second->text;
}

void SlotLocks::drop_reply(std::uint64_t token) {
  if (!state_.replies.contains(token)) return;
  const std::size_t bytes = mutable_state().replies.extract(token).mapped()->text.size();
  state_.reply_bytes -= bytes;
}

void SlotLocks::drop_old_replies(UnixMs now) {
  UnixMs earliest = std::numeric_limits<UnixMs>::max();
  for (auto next = state_.replies.begin(); next != state_.replies.end();) {
    const std::uint64_t token = next->first;
    const UnixMs until = (next++)->second->until;
    until < now ? drop_reply(token) : void(earliest = std::min(earliest, until));
  }
  mutable_state().replies_checked_until = earliest;
}

std::string_view SlotLocks::intern_event_name(std::string_view name) {
  constexpr std::size_t kNamesMax = 256;
  constexpr std::size_t kNameBytesMax = 64;
  if (const auto known = event_names_.find(name); known != event_names_.end()) return *known;
  if (event_names_.size() >= kNamesMax || name.size() > kNameBytesMax) return {};
  return *event_names_.emplace(name).first;
}

// --- snapshots ---

void SlotLocks::write(WireWriter& out) const {
  out.varint(state_.locks.size());
  for (const auto& [attempt, lock] : state_.locks) write_step(out, *lock);
  out.varint(state_.outcomes.size());
  for (const auto& [attempt, outcome] : state_.outcomes) write_step(out, *outcome);
  out.varint(state_.replies.size());
  for (const auto& [token, reply] : state_.replies) {
    out.u64(token);
    out.varint(static_cast<std::uint64_t>(reply->until));
    out.bytes(reply->text);
  }
}

bool SlotLocks::read(WireReader& in) {
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    SlotLock one;
    if (!read_step(in, one) || state_.locks.contains(one.claim.attempt)) return false;
    lock(std::move(one));
  }
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    TransactionOutcome outcome;
    if (!read_step(in, outcome)) return false;
    commit(std::move(outcome));
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::uint64_t token = in.u64();
    const auto until = static_cast<UnixMs>(in.varint());
    add_reply(token, {until, std::string(in.bytes())});
  }
  return in.ok();
}

}  // namespace ringhold
