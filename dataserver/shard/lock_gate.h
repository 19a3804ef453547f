// LockGate: keeps commands out of the slots that transactions across shards have locked. A slot is closed
// from when a LOCK is submitted until its UNLOCK is applied; commands wait here meanwhile, in front of the
// log.
//
// A command that waits holds up the later ones of its sender, and later LOCKs of its slots. So order is kept,
// and nobody starves. One that has waited too long goes on, and is refused where it meets the lock.
//
// Only a leader has waiters. Owned by the LocalShard.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "dataserver/replica/slot_locks.h"
#include "dataserver/shard/call.h"
#include "dataserver/shard/shard_observer.h"

namespace ringhold {

class LocalShard;

class LockGate final : public ShardObserver {
 public:
  // What a waiter counts towards --buffer-memory, in addition to its command.
  static constexpr std::size_t kWaiterBytes = 512;
  using Ticket = std::uint64_t;  // ascending from 1
  struct Waiter {
    std::optional<std::uint64_t> sender;  // nullopt: no client's order binds it, as with a LOCK
    std::vector<Slot> slots;
    bool is_for_all = false;
    bool is_patient = false;     // it also waits for a lock that is stuck
    bool passes_others = false;  // it waits for locks, but not for earlier waiters
    MonoTime until{};            // max: it has been answered with kWaits, and waits only for its own slots
    // Called once, in a later callback, while no script runs. If it `is_late`, a slot is still closed, or
    // this server leads no more.
    std::function<void(bool is_late)> go;

    // LOCKs and blocking commands have their own ways to go on waiting.
    bool may_wait_longer() const { return sender && !is_patient; }
  };

  // `deadline`: --deadline.
  LockGate(const World& world, LocalShard& shard, const SlotLocks& locks, std::chrono::milliseconds deadline)
      : world_(world), shard_(shard), locks_(locks), deadline_(deadline) {}

  // Whether any command may have to wait.
  bool is_active() const { return activity_ != 0 || locks_.any(); }
  bool is_closed(Slot slot) const { return pending_.contains(slot) || locks_.locked_since(slot).has_value(); }
  // Whether the command must wait. Precondition of these two: its keys have been found.
  bool blocks(const Call& call) const;
  // Whether it would meet a lock if it were executed now.
  bool is_locked(const Call& call) const;
  // Whether a LOCK of these slots must wait.
  bool blocks_lock(std::span<const Slot> slots) const;

  std::chrono::milliseconds deadline() const { return deadline_; }
  // Whether the slot has a lock that has outlasted a whole deadline, and not for long work or overload.
  bool is_stuck(Slot slot) const;
  // Until when a command can wait that must be answered by this log time. `extra` is added to --deadline.
  MonoTime patience_until(UnixMs deadline, std::chrono::milliseconds extra = {}) const;
  // The same for a blocking command without a deadline, whose client has waited for `waited_ms`.
  MonoTime first_look_until(const Waiter& waiter, std::uint64_t waited_ms) const;
  // A waiter for the command, without its time and `go`.
  static Waiter waiter_for(const Call& call);
  // A waiter that returns with its `ticket` keeps its place.
  Ticket add(Waiter waiter, Ticket ticket = 0);
  // Lets a LOCK wait only for the locks on these of its slots.
  void narrow(Ticket ticket, const std::vector<Slot>& slots);
  // Drops the waiter without calling it. Ignores one that has gone.
  void remove(Ticket ticket);
  // Makes a command late, with all others of its sender, so that they keep their order.
  void expire(Ticket ticket);

  // Commands wait for this attempt's lock beyond their deadlines, for at most limits::kLongWorkMax.
  void begin_long_work(const Id128& attempt) { long_work_.try_emplace(attempt, world_.clock.turn_time()); }
  void end_long_work(const Id128& attempt) { long_work_.erase(attempt); }
  // Call it at each tick while work that began at `since` goes on. Returns whether that may still be waited
  // for.
  bool report_work(MonoTime since);
  // This shard or another is busy, so steps queue behind other work.
  void record_overload();
  // The time that overload adds to the deadlines of locks, waiting commands and transactions.
  std::chrono::milliseconds overload_grace() const;
  // Whether proxies are to extend the deadlines of the commands that they have sent here.
  bool has_long_work() const { return world_.clock.listening_time() < long_work_until_; }

  // A LOCK of these slots is on its way into the log.
  void begin_lock(std::span<const Slot> slots);
  void end_lock(std::span<const Slot> slots);
  // So is a COMMIT with this home slot.
  void begin_commit(Slot slot) { ++committing_[slot]; }
  void end_commit(Slot slot);
  // A step has ended without a result, and may still be applied.
  void record_doubt();
  // Call it when a step has ended.
  void release_soon();

  // Calls `done`, perhaps at once, when no lock, outcome, step or waiter concerns the slots that are closed
  // for a hand-over (Placement::closed). There is one such call at a time.
  void when_clear(std::function<void()> done);
  // The slots that cannot be handed over for the time being.
  SlotSet stuck_slots() const;

  // Every limits::kHousekeepingInterval.
  void tick();
  void report_waits(WaitReport& waits) const;

  void on_leader_changed() override { release_if_needed(); }
  void on_ownership_changed() override { release_if_needed(); }
  void on_capacity() override {
    if (awaits_script_) release_soon();
  }

 private:
  struct Queued : Waiter {
    MonoTime since{};
  };

  void release_if_needed() {
    if (!waiters_.empty() || on_clear_) release_soon();
  }
  void release();
  bool meets_closed(const Waiter& waiter) const;
  bool is_overdue(const Waiter& waiter) const;
  bool meets_stuck_lock(const Waiter& waiter) const;
  bool is_in_long_work(Slot slot) const;
  void extend_waits();
  bool is_clear() const;
  Waiter take(Ticket ticket);

  World world_;
  LocalShard& shard_;
  const SlotLocks& locks_;
  std::chrono::milliseconds deadline_;
  std::size_t activity_ = 0;  // waiters, and LOCKs on their way
  std::map<Ticket, Queued> waiters_;
  Ticket last_ticket_ = 0;
  std::set<std::uint64_t> expired_senders_;
  // Each of these counts.
  std::map<std::uint64_t, std::size_t> senders_;  // waiters
  std::map<Slot, std::size_t> wanted_;            // waiters
  std::size_t wanting_all_ = 0;                   // waiters
  std::map<Slot, std::size_t> pending_;           // LOCKs
  std::map<Slot, std::size_t> committing_;        // COMMITs
  std::uint64_t doubt_until_ = 0;                 // a log index
  std::map<Id128, MonoTime> long_work_;           // when it began, by attempt
  MonoTime long_work_until_{};                    // by Clock::listening_time
  MonoTime overloaded_until_{};                   // likewise
  std::function<void()> on_clear_;
  bool releases_soon_ = false;
  bool awaits_script_ = false;
  Guard guard_;
};

}  // namespace ringhold
