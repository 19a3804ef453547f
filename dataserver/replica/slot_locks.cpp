#include "dataserver/replica/slot_locks.h"

#include <algorithm>

#include "common/command/scatter_traits.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

LockScope lock_scope_of(const CommandRow& row, Database database) {
  if (row.has(kAcrossShards) || row.has(kPubSub) || database.is_for_tenants()) return LockScope::kNone;
  if (row.routing == Routing::kShard) return row.is_read_only() ? LockScope::kNone : LockScope::kAll;
  if (row.id == CommandId::kFlushall) return LockScope::kAll;
  if (database.is_whole()) return LockScope::kNone;
  if (is_flush(row)) return LockScope::kAll;
  return row.routing == Routing::kKeys || row.routing == Routing::kSplit ? LockScope::kOfKeys
                                                                         : LockScope::kNone;
}

SlotLocks::Held& SlotLocks::change() {
  if (has_savepoint_ && !saved_) saved_ = held_;
  return held_;
}

void SlotLocks::replace(Held held) {
  for (const auto& [attempt, lock] : held_.locks) {
    for (const Slot slot : lock->claim.slots) store_.resume_time(slot);
  }
  held_ = std::move(held);
  for (const auto& [attempt, lock] : held_.locks) {
    for (const Slot slot : lock->claim.slots) store_.stop_time(slot, lock->time);
  }
}

void SlotLocks::roll_back() {
  if (saved_) replace(std::move(*saved_));
  release_savepoint();
}

// --- locks ---

std::optional<UnixMs> SlotLocks::locked_since(Slot slot) const {
  const auto found = store_.stopped_slots().find(slot);
  return found == store_.stopped_slots().end() ? std::nullopt : std::optional(found->second);
}

void SlotLocks::lock(SlotLock lock) {
  for (const Slot slot : lock.claim.slots) store_.stop_time(slot, lock.time);
  const Id128 attempt = lock.claim.attempt;
  change().locks[attempt] = std::make_shared<const SlotLock>(std::move(lock));
}

std::shared_ptr<const SlotLock> SlotLocks::unlock(const Id128& attempt) {
  if (!held_.locks.contains(attempt)) return nullptr;
  std::shared_ptr<const SlotLock> lock = std::move(change().locks.extract(attempt).mapped());
  for (const Slot slot : lock->claim.slots) store_.resume_time(slot);
  return lock;
}

// --- outcomes ---

const TransactionOutcome* SlotLocks::outcome_with(const Stamp& stamp) const {
  if (stamp.session == 0) return nullptr;
  const auto found = std::ranges::find_if(
      held_.outcomes, [&stamp](const auto& one) { return one.second->member_with(stamp).has_value(); });
  return found == held_.outcomes.end() ? nullptr : found->second.get();
}

void SlotLocks::commit(TransactionOutcome outcome) {
  const Id128 attempt = outcome.attempt;
  forget(attempt);
  if (is_ahead_) committed_ahead_.insert(attempt);
  change().outcome_bytes += outcome.bytes();
  held_.outcomes[attempt] = std::make_shared<const TransactionOutcome>(std::move(outcome));
}

std::shared_ptr<const TransactionOutcome> SlotLocks::forget(const Id128& attempt) {
  if (!held_.outcomes.contains(attempt)) return nullptr;
  std::shared_ptr<const TransactionOutcome> outcome = std::move(change().outcomes.extract(attempt).mapped());
  held_.outcome_bytes -= outcome->bytes();
  return outcome;
}

SlotSet SlotLocks::pinned(UnixMs until) const {
  SlotSet slots;
  for (const auto& [slot, time] : store_.stopped_slots()) {
    if (time <= until) slots.set(slot.value);
  }
  for (const auto& [attempt, outcome] : held_.outcomes) {
    if (outcome->time > until) continue;
    for (const TransactionOutcome::Member& member : outcome->members) slots.set(member.home_slot.value);
  }
  return slots;
}

// --- the replies of parts ---

std::size_t SlotLocks::reply_room() const {
  return limits::part_replies_bytes_max - std::min(limits::part_replies_bytes_max, held_.reply_bytes);
}

void SlotLocks::keep_reply(std::uint64_t token, std::string_view reply, UnixMs now) {
  add_reply(token, {now + limits::kPartReplyTime.count(), std::string(reply)});
}

void SlotLocks::add_reply(std::uint64_t token, KeptReply reply) {
  drop_reply(token);
  change().reply_bytes += reply.text.size();
  held_.replies_checked_until = std::min(held_.replies_checked_until, reply.until);
  held_.replies[token] = std::make_shared<const KeptReply>(std::move(reply));
}

const std::string* SlotLocks::reply_of(std::uint64_t token) const {
  const auto found = held_.replies.find(token);
  return found == held_.replies.end() ? nullptr : &found->second->text;
}

void SlotLocks::drop_reply(std::uint64_t token) {
  if (!held_.replies.contains(token)) return;
  const std::size_t bytes = change().replies.extract(token).mapped()->text.size();
  held_.reply_bytes -= bytes;
}

void SlotLocks::drop_old_replies(UnixMs now) {
  UnixMs earliest = std::numeric_limits<UnixMs>::max();
  for (auto next = held_.replies.begin(); next != held_.replies.end();) {
    const std::uint64_t token = next->first;
    const UnixMs until = (next++)->second->until;
    until < now ? drop_reply(token) : void(earliest = std::min(earliest, until));
  }
  change().replies_checked_until = earliest;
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
  out.varint(held_.locks.size());
  for (const auto& [attempt, lock] : held_.locks) write_step(out, *lock);
  out.varint(held_.outcomes.size());
  for (const auto& [attempt, outcome] : held_.outcomes) write_step(out, *outcome);
  out.varint(held_.replies.size());
  for (const auto& [token, reply] : held_.replies) {
    out.u64(token);
    out.varint(static_cast<std::uint64_t>(reply->until));
    out.bytes(reply->text);
  }
}

bool SlotLocks::read(WireReader& in) {
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    SlotLock one;
    if (!read_step(in, one) || held_.locks.contains(one.claim.attempt)) return false;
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
