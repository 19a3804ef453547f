// LockGate keeps commands away from the keys that transactions across shards have locked. A key is closed from
// the moment a LOCK is submitted until its UNLOCK is applied. Meanwhile, commands on the key wait here,
// before they enter the log.
//
// A waiting command holds up the later commands of its sender, which preserves their order. It also holds up
// later LOCKs of its keys, so that it cannot starve. A command that has waited too long is released, and is
// refused if the key is still locked.
//
// Only a leader has waiters. The LocalShard owns the only instance.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "dataserver/replica/lock_counts.h"
#include "dataserver/replica/slot_locks.h"
#include "dataserver/shard/call.h"
#include "dataserver/shard/shard_observer.h"

namespace ringhold {

class LocalShard;

class LockGate final : public ShardObserver {
 public:
  // The number of bytes that a waiter counts towards --buffer-memory, in addition to its command.
  static constexpr std::size_t kWaiterBytes = 512;
  // Identifies a waiter. Tickets start at 1, and ascend in the order of arrival.
  using Ticket = std::uint64_t;
  // A command or a LOCK request that waits for locked slots.
  struct Waiter {
    // The client whose commands must stay in order. Nullopt if the waiter belongs to no client, as for the
    // LOCK of a transaction.
    std::optional<std::uint64_t> sender;
    LockNames names;
    // True if the waiter passes the locks that only read.
    bool is_read = false;
    // True if the waiter needs all slots.
    bool is_for_all = false;
    // True if the waiter keeps waiting even when a lock has been held for longer than --deadline. See
    // is_stuck().
    bool waits_for_stuck_locks = false;
    // True if the waiter waits only for locks, and may overtake earlier waiters.
    bool may_overtake_waiters = false;
    // When the waiter times out. MonoTime::max() marks a blocking command, such as BLPOP, whose sender has
    // already been told that the command is blocked. Such a command waits only for its own slots.
    MonoTime until{};
    // Called once, in a later callback, while no script runs. `is_late` is true if the waiter is released
    // although a slot is still closed, because it has timed out or this server is no longer the leader.
    std::function<void(bool is_late)> go;

    // Returns true if the gate may extend the timeout. LOCKs and blocking commands extend their own waits.
    bool may_wait_longer() const { return sender && !waits_for_stuck_locks; }
  };

  // `deadline` is the value of --deadline.
  LockGate(const World& world, LocalShard& shard, const SlotLocks& locks, std::chrono::milliseconds deadline)
      : world_(world), shard_(shard), locks_(locks), deadline_(deadline) {}

  // Returns true if any command may have to wait.
  bool is_active() const { return waiters_and_pending_locks_ != 0 || locks_.any(); }
  // Returns true if a key of the slot is locked, or if a LOCK for one has been submitted to the log.
  bool is_closed(Slot slot) const {
    return pending_locks_.overlaps(LockName::whole(slot)) ||
           locks_.locked_since(LockName::whole(slot)).has_value();
  }
  // Returns true if the command must wait. Precondition: Dispatcher::find_keys has been called.
  bool blocks(const Call& call) const;
  // Returns true if the command would meet a lock if it were executed now. The precondition is as for
  // blocks().
  bool is_locked(const Call& call) const;
  // Returns true if a LOCK of these names must wait.
  bool blocks_lock(std::span<const LockName> names) const;

  std::chrono::milliseconds deadline() const { return deadline_; }
  // Returns true if the lock is older than --deadline, and neither a long-running transaction nor overload
  // explains the delay.
  bool is_stuck(const SlotLock& lock) const;
  // Returns true if such a lock covers a key under this name.
  bool is_stuck(LockName name) const;
  // Returns the time until which a command may wait if it must be answered by the log time `deadline`. The
  // wait is limited to --deadline plus `extra`.
  MonoTime wait_limit_for(UnixMs deadline, std::chrono::milliseconds extra = {}) const;
  // Returns the time until which a blocking command without a deadline may wait for locks before it has
  // checked its keys for the first time. Its client has already waited for `waited_ms`.
  MonoTime first_look_until(const Waiter& waiter, std::uint64_t waited_ms) const;
  // Returns a waiter for the command. The caller must still set `until` and `go`.
  Waiter waiter_for(const Call& call) const;
  // Adds a waiter. A waiter that is added again with its previous `ticket` keeps its place in the queue.
  Ticket add(Waiter waiter, Ticket ticket = 0);
  // Makes a waiting LOCK of a transaction wait only for the locks on `names`, which are a subset of those that it wants.
  void narrow(Ticket ticket, LockNames names);
  // Removes the waiter without calling it. Does nothing if the waiter has already left.
  void remove(Ticket ticket);
  // Makes a command time out now. All other commands of its sender time out, too, so that they keep their
  // order.
  void expire(Ticket ticket);

  // Marks a transaction across shards as long-running. `attempt` is the id of its current try. Commands wait
  // for the transaction's locks beyond their deadlines, for at most limits::kLongWorkMax.
  void begin_long_work(const Id128& attempt) {
    long_work_started_at_.try_emplace(attempt, world_.clock.turn_time());
  }
  void end_long_work(const Id128& attempt) { long_work_started_at_.erase(attempt); }
  // Must be called at each tick while a transaction's slow work continues, such as copying large keys. The
  // work began at `since`. Returns true if commands may still wait for the work.
  bool report_work(MonoTime since);
  // Records that this shard or another shard is so busy that transactions across shards are delayed.
  void record_overload();
  // Returns the time that overload currently adds to the deadlines of locks, waiting commands and
  // transactions.
  std::chrono::milliseconds overload_grace() const;
  // Returns true if proxies should extend the deadlines of the commands that they have sent to this server.
  bool has_long_work() const { return world_.clock.listening_time() < long_work_until_; }

  // Records that a LOCK of these names has been submitted to the log. end_lock() must follow.
  void begin_lock(std::span<const LockName> names);
  void end_lock(std::span<const LockName> names);
  // Records that the COMMIT of a transaction has been submitted to the log. `slot` is the slot that stores
  // the transaction's outcome. end_commit() must follow.
  void begin_commit(Slot slot) { ++pending_commits_[slot]; }
  void end_commit(Slot slot);
  // Records that a command of a transaction was submitted to the log with an unknown outcome, and so may
  // still be applied.
  void record_unknown_outcome();
  // Schedules a check of all waiters. Must be called when a LOCK, COMMIT or other command of a transaction
  // has ended.
  void release_soon();

  // Calls `done` when the slots in Placement::closed can be handed over to another shard, which may be
  // immediately. The slots must have no locks, no stored transaction outcomes, no pending transaction
  // commands and no waiters. Only one call may be pending at a time.
  void when_clear(std::function<void()> done);
  // Returns the slots that cannot be handed over to another shard, because they have an old lock or an old
  // stored outcome of a transaction.
  SlotSet stuck_slots() const;

  // Must be called every limits::kHousekeepingInterval.
  void tick();
  void report_waits(WaitReport& waits) const;

  void on_leader_changed() override { release_if_needed(); }
  void on_ownership_changed() override { release_if_needed(); }
  void on_capacity() override {
    if (awaits_script_) release_soon();
  }

 private:
  struct QueuedWaiter : Waiter {
    MonoTime since{};
  };

  LockScope scope_of(const Call& call) const;
  // Schedules a check of the queue if anything is waiting.
  void release_if_needed() {
    if (!waiters_.empty() || on_ready_for_hand_over_) release_soon();
  }
  void release_ready_waiters();
  // Returns true if one of the waiter's slots is locked or about to be locked.
  bool needs_closed_slot(const Waiter& waiter) const;
  // Returns true if the waiter must stop waiting, although its slots may still be locked.
  bool is_overdue(const Waiter& waiter) const;
  // Returns true if one of the waiter's slots has been locked for too long. See is_stuck().
  bool needs_stuck_slot(const Waiter& waiter) const;
  bool is_locked_by_long_transaction(std::span<const LockName> names) const;
  // Returns the time before which a lock must have been taken to count as stuck.
  UnixMs stuck_before() const;
  // Extends the timeouts of the commands that wait for a long-running transaction.
  void extend_waits();
  bool is_ready_for_hand_over() const;
  Waiter extract_waiter(Ticket ticket);

  World world_;
  LocalShard& shard_;
  const SlotLocks& locks_;
  std::chrono::milliseconds deadline_;
  std::size_t waiters_and_pending_locks_ = 0;  // The number of waiters plus the number of submitted LOCKs.
  std::map<Ticket, QueuedWaiter> waiters_;
  Ticket last_ticket_ = 0;
  // The clients whose waiting commands must all time out now. See expire().
  std::set<std::uint64_t> expired_senders_;
  // The number of waiters of each sender.
  std::map<std::uint64_t, std::size_t> waiters_by_sender_;
  // The names of all waiters.
  LockCounts awaited_;
  // The number of waiters that need all slots.
  std::size_t waiters_for_all_slots_ = 0;
  // The names of the submitted LOCKs.
  LockCounts pending_locks_;
  // The number of submitted COMMITs, by the slot that stores the transaction's outcome.
  std::map<Slot, std::size_t> pending_commits_;
  // Until this log index is applied, a transaction command with an unknown outcome may still take effect.
  std::uint64_t unknown_outcome_index_ = 0;
  // When each long-running transaction was marked by begin_long_work(), by the id of its current try.
  std::map<Id128, MonoTime> long_work_started_at_;
  // has_long_work() is true until this time, measured by Clock::listening_time.
  MonoTime long_work_until_{};
  // The shard counts as overloaded until this time, measured by Clock::listening_time.
  MonoTime overloaded_until_{};
  std::function<void()> on_ready_for_hand_over_;
  bool is_release_scheduled_ = false;
  // True if releasing the waiters was put off because a script is running.
  bool awaits_script_ = false;
  Guard guard_;
};

}  // namespace ringhold
