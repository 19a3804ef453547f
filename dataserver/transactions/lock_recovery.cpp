#include "dataserver/transactions/lock_recovery.h"

#include <algorithm>

#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

void LockRecovery::tick() {
  std::erase_if(confirmed_at_,
                [this](const auto& one) { return !shard_.state().locks().locks().contains(one.first); });
  if (!shard_.state().locks().any() || shard_.serving_term() == 0 || !shard_.leads()) return;
  const UnixMs asks_until = shard_.log_time() - limits::kLockAskAfter.count();
  std::vector<std::shared_ptr<const SlotLock>> old;
  for (const auto& [attempt, lock] : shard_.state().locks().locks()) {
    // An older topology may not contain the coordinating shard yet, which would look as if that shard had
    // left the cluster.
    const bool knows_home = lock->claim.version <= shard_.placement().topology().version();
    if (lock->time <= asks_until && knows_home && queried_attempts_.insert(attempt).second)
      old.push_back(lock);
  }
  for (const auto& lock : old) ask_coordinator(*lock);
}

MonoTime LockRecovery::granted_at(const SlotLock& lock) const {
  return world_.clock.turn_time() -
         std::chrono::milliseconds(std::max<UnixMs>(shard_.log_time() - lock.time, 0));
}

bool LockRecovery::may_give_up(const SlotLock& lock) const {
  const Shard* home = shard_.placement().topology().current()->find_shard(lock.claim.home);
  if (shard_.is_durable() || home == nullptr || home->is_durable()) return false;
  const auto confirmed = confirmed_at_.find(lock.claim.attempt);
  const MonoTime heard_at = confirmed != confirmed_at_.end() ? confirmed->second : granted_at(lock);
  return world_.clock.turn_time() - heard_at > shard_.locks().deadline();
}

void LockRecovery::ask_coordinator(const SlotLock& lock) {
  const LockClaim& claim = lock.claim;
  const auto done =
      guard_.wrap([this, attempt = claim.attempt, since = granted_at(lock)](const StepAnswer& answer) {
        if (answer.verdict != StepVerdict::kUnknown) return void(queried_attempts_.erase(attempt));
        shard_.locks().end_long_work(attempt);
        step_sender_.retry_later(guard_.wrap([this, attempt] { queried_attempts_.erase(attempt); }), since);
      });
  const auto answered = [this, attempt = claim.attempt, home = claim.home, done](const StepAnswer& answer) {
    if (answer.verdict == StepVerdict::kTaken) confirmed_at_[attempt] = world_.clock.turn_time();
    const SlotLocks::Locks& locks = shard_.state().locks().locks();
    const bool is_given_up =
        answer.verdict == StepVerdict::kUnknown && locks.contains(attempt) && may_give_up(*locks.at(attempt));
    if (answer.verdict != StepVerdict::kDone && !is_given_up) return done(answer);
    // A failed leader may also leave a waiting LOCK behind, which would hold the slot for kLockAskAfter.
    participant_.return_waiting_locks(home);
    step_sender_.send(shard_.served_shard(), StepKind::kUnlock, encode_step(UnlockStep{.attempt = attempt}),
                      done);
  };
  step_sender_.send(step_sender_.shard_or_successor(claim.home, claim.home_slot), StepKind::kAsk,
                    encode_step(AskStep{claim.attempt}), guard_.wrap(answered));
}

void LockRecovery::report_waits(WaitReport& waits) const {
  const SlotLocks::Locks& locks = shard_.state().locks().locks();
  if (locks.empty() || !shard_.leads()) return;
  const SlotLock& oldest =
      *std::ranges::min_element(locks, {}, [](const auto& one) { return one.second->time; })->second;
  waits.add(WaitName("slot-lock"), granted_at(oldest), "slot {} is locked by a transaction of shard '{}'",
            oldest.claim.slots.front().value, step_sender_.name_of(oldest.claim.home));
}

}  // namespace ringhold
